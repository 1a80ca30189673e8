apiVersion: v2
name: vlot
description: A strongly consistent, Redis-compatible server
type: application
version: 0.20.0
appVersion: "0.20.0"
# The first version in which a StatefulSet always has minReadySeconds.
kubeVersion: ">=1.25.0-0"
keywords: [redis, raft, database]
