# Adds an outbox relay to compose.yaml: docker compose -f compose.yaml -f outbox.yaml up. See docs/develop/outbox.md.
services:
  outbox-install:
    image: localhost/sched:1.0.0-rc.3
    entrypoint: [schedctl, outbox, install]
    environment:
      SCHED_OUTBOX_DATABASE: ${DATABASE_URL:?Set it to the URL of the application's PostgreSQL database}
    # The database may still be starting.
    restart: on-failure:10

  outbox-relay:
    image: localhost/sched:1.0.0-rc.3
    entrypoint: [schedctl, outbox, relay]
    environment:
      SCHED_ENDPOINTS: http://sched:7070
      SCHED_OUTBOX_DATABASE: ${DATABASE_URL}
    depends_on:
      outbox-install: {condition: service_completed_successfully}
    read_only: true
    restart: unless-stopped
