# Changing `generation` restarts the DNS Pods.
generation: 1
tag: v1
