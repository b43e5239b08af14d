import { type Disruption, followsChange, forEach, untilMet, untilPruned } from "./disruption.ts";

/** Matches the API collection paths of the objects that the programs manage. */
const KEPT = /\/(configmaps|network-attachment-definitions)$/;
const OLD = { metadata: { resourceVersion: "1" } };
const END_OF_LIST = { "k8s.io/initial-events-end": "true" };

/** Faults of the network and of the certificates between a program and the API server. */
export const networkDisruptions: readonly Disruption[] = [
  {
    kind: "network",
    what: "every connection is cut, and none can be made",
    begin: forEach(async (subject) => {
      const { proxy } = subject;
      proxy.dropAll();
      await untilMet(subject, () => proxy.attempts);
      return async () => proxy.restore();
    }),
  },
  {
    kind: "network",
    what: "nothing that is sent arrives",
    begin: forEach(async (subject) => {
      const { proxy } = subject;
      const silence = proxy.addFault({}, { kind: "hang", when: "before" });
      await untilMet(subject, () => silence.hits);
      return async () => {
        // Cut the old connections, as a restarted server would.
        proxy.dropAll();
        proxy.restore();
      };
    }),
  },
  {
    kind: "network",
    what: "one of two API servers behind a balancer is broken",
    begin: forEach(async (subject) => {
      const { proxy } = subject;
      const broken = proxy.addFault({ connection: (number) => number % 2 === 0 }, { kind: "respond", status: 500 });
      await untilMet(subject, () => broken.hits);
      await followsChange(subject);
      return async () => proxy.restore();
    }),
  },
  {
    kind: "network",
    what: "IPv4 is gone, and IPv6 alone is left",
    begin: forEach(async (subject) => {
      await subject.proxy.moveTo("::1");
      await followsChange(subject);
      return () => subject.proxy.moveTo("127.0.0.1");
    }),
  },
  {
    kind: "API server",
    what: "it serves lists from a very stale cache",
    begin: forEach(async (subject) => {
      const { proxy } = subject;
      const bookmark = { type: "BOOKMARK", object: { metadata: { ...OLD.metadata, annotations: END_OF_LIST } } };
      const answers = [
        // Respond that the watch's resourceVersion has expired, which forces a relist.
        proxy.addFault({ path: KEPT, query: /watch=true&.*resourceVersion=\d/ }, { kind: "respond", status: 410 }),
        proxy.addFault(
          { path: KEPT, query: /sendInitialEvents=true/ },
          { kind: "respond", status: 200, body: `${JSON.stringify(bookmark)}\n` },
        ),
        proxy.addFault({ method: "GET", path: KEPT }, { kind: "respond", status: 200, body: { ...OLD, items: [] } }),
      ];
      await untilMet(subject, () => answers.slice(1).reduce((sum, { hits }) => sum + hits, 0));
      return async () => {
        await proxy.restore();
        // An object whose prune was pending has seemed to be gone, and so has left the inventory.
        await untilPruned(subject);
      };
    }),
  },
  {
    kind: "credentials",
    what: "they are rejected",
    begin: forEach(async (subject) => {
      const { proxy } = subject;
      const refusal = proxy.addFault({}, { kind: "respond", status: 401 });
      await untilMet(subject, () => refusal.hits);
      return async () => proxy.restore();
    }),
  },
  {
    kind: "certificates",
    what: "the certificate authority is replaced, and the kubeconfig later",
    begin: forEach(async (subject, { plane }) => {
      const { proxy } = subject;
      proxy.renewCertificate();
      await untilMet(subject, () => proxy.attempts);
      return async () => void plane.kubeconfigThrough(proxy, "keelson");
    }),
  },
];
