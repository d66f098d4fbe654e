apiVersion: v2
name: predastore
description: An object store that speaks the S3 API, as one node or as a cluster.
version: 0.7.0
appVersion: 0.7.0
# Needs pod ordinals that start at 1, and the pod index label.
kubeVersion: ">=1.28.0-0"
annotations:
  licenses: Apache-2.0
