- name: Deploy
  expanded: true
  items:
    - name: Install
      href: install.md
    - name: systemd
      href: systemd.md
    - name: Docker and Podman
      href: containers.md
    - name: Kubernetes
      href: kubernetes.md
    - name: Run Kubernetes Jobs
      href: kubernetes-jobs.md
    - name: Production checklist
      href: production-checklist.md
    - name: Capacity planning
      href: capacity-planning.md
- name: Secure
  expanded: true
  items:
    - name: Authentication and roles
      href: authentication.md
    - name: TLS
      href: tls.md
    - name: Namespaces and quotas
      href: namespaces.md
    - name: Erase a customer's data
      href: erasure.md
- name: Observe
  expanded: true
  items:
    - name: Monitoring
      href: monitoring.md
    - name: Traces, logs and gRPC tools
      href: telemetry.md
    - name: Alert notifications
      href: notifications.md
    - name: Dashboard and single sign-on
      href: dashboard.md
    - name: Export finished jobs
      href: export.md
    - name: Throttling
      href: throttling.md
    - name: Troubleshooting
      href: troubleshooting.md
- name: Maintain
  expanded: true
  items:
    - name: High availability
      href: high-availability.md
    - name: Cancel many jobs, and undo it
      href: bulk-cancel.md
    - name: Backup and restore
      href: backup.md
    - name: Continuous backup
      href: continuous-backup.md
    - name: Upgrade and roll back
      href: upgrade.md
    - name: Disaster recovery
      href: disaster-recovery.md
