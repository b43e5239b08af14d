kind: Deployment
# Merged into the workload's spec.
spec: {}
# A shell script, and the tag of the image that runs it. Only v1 exists.
script: sleep 3600
tag: v1
# The script of a pre-upgrade hook.
hook: ""
