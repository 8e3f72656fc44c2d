apiVersion: v2
name: sched
description: A distributed job scheduler, replicated with Raft.
type: application
version: 1.0.0-rc.3
appVersion: 1.0.0-rc.3
kubeVersion: ">=1.28.0-0"
keywords: [scheduler, jobs, queue, cron]
