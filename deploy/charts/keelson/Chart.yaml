apiVersion: v2
name: keelson
description: Keeps a Kubernetes cluster's add-ons as declared
type: application
version: 0.2.0
appVersion: v0.2.0
kubeVersion: ">=1.22.0-0"
