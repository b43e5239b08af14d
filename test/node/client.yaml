# Not an add-on: a client Pod that resolves a name twice a second, and logs each failure.
apiVersion: v1
kind: Pod
metadata: { name: client, namespace: default }
spec:
  terminationGracePeriodSeconds: 0
  containers:
    - name: client
      image: localhost/keelson:VERSION
      command:
        - /usr/bin/node
        - -e
        - |
          const { lookup } = require("node:dns").promises;
          let answered = 0;
          setInterval(() => {
            lookup("web.default.svc.cluster.local").then(
              () => console.log(`answered ${(answered += 1)}`),
              (error) => console.log(`missing ${error.code}`),
            );
          }, 500);
