apiVersion: v2
name: upstream
description: Stands in for a release of the upstream operator. Nothing runs its Deployment.
version: 0.0.0
