apiVersion: v2
name: baton
description: A replicated lock service that gives each firing of a job to exactly one node
type: application
version: 1.3.0
appVersion: "1.3.0"
kubeVersion: ">=1.27.0-0"
keywords: [lock, lease, scheduler, cron, raft]
annotations:
  artifacthub.io/license: Apache-2.0
