apiVersion: v2
name: sched
description: A distributed job scheduler, replicated with Raft.
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: ">=1.28.0-0"
keywords: [scheduler, jobs, queue, cron]
