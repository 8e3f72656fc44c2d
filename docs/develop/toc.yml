- name: Jobs
  expanded: true
  items:
    - name: Delay, inspect and cancel jobs
      href: delayed-jobs.md
    - name: Retries, timeouts and dead jobs
      href: retries.md
    - name: Concurrency, rate limits and priorities
      href: concurrency.md
    - name: Per-tenant plans and pauses
      href: tenant-plans.md
    - name: Unique jobs and idempotency
      href: unique-jobs.md
    - name: Results and waiting
      href: results.md
    - name: Steps and resumable jobs
      href: resumable-jobs.md
    - name: Sleep and signals
      href: signals.md
    - name: Encryption
      href: encryption.md
    - name: Children
      href: children.md
    - name: Batches
      href: batches.md
    - name: Continuations and dependencies
      href: combining-jobs.md
    - name: Fencing tokens
      href: fencing.md
    - name: Test jobs
      href: testing-jobs.md
- name: Schedules
  expanded: true
  items:
    - name: Recurring jobs
      href: recurring-jobs.md
    - name: A schedule per customer
      href: customer-schedules.md
    - name: Time zones, DST and holidays
      href: time-zones.md
    - name: Schedules as code
      href: schedules-as-code.md
- name: Workers
  expanded: true
  items:
    - name: Shell workers
      href: shell-workers.md
    - name: HTTP workers and pings
      href: http-workers.md
    - name: Graceful shutdown
      href: graceful-shutdown.md
- name: .NET
  expanded: true
  items:
    - name: Sched.Hosting
      href: dotnet-hosting.md
    - name: Sched.Sdk
      href: dotnet-sdk.md
    - name: Transactional outbox
      href: outbox.md
    - name: Recipes
      href: recipes.md
    - name: Windows, macOS and Aspire
      href: platforms.md
- name: Python
  href: python.md
- name: Django and SQLAlchemy
  href: django.md
- name: Node.js
  href: nodejs.md
- name: Prisma and Drizzle transactions
  href: nodejs-transactions.md
- name: Jobs across languages
  href: multiple-languages.md
- name: Migrate
  expanded: true
  items:
    - name: From Hangfire or Quartz.NET
      href: migrate-from-hangfire.md
    - name: From cron or Kubernetes CronJobs
      href: migrate-from-cron.md
