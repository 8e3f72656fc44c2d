- name: schedctl commands
  href: cli.md
- name: Scripting with schedctl
  href: scripting.md
- name: Configuration
  href: configuration.md
- name: Limits and defaults
  href: limits.md
- name: Errors
  href: errors.md
- name: Alerts
  href: alerts.md
- name: Metrics
  href: metrics.md
- name: Client features
  href: clients.md
- name: HTTP API
  href: http-api.md
- name: HTTP routes and roles
  href: http-routes.md
- name: Schedule syntax
  href: schedule-syntax.md
- name: State machine
  href: state-machine.md
- name: Glossary
  href: glossary.md
- name: Compatibility policy
  href: compatibility.md
