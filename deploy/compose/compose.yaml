services:
  sched:
    image: localhost/sched:1.0.0-rc.3
    command: [--dev, --data-dir, /data]
    # A development node has no authentication, so publish its ports on loopback only.
    ports: ["127.0.0.1:7070:7070", "127.0.0.1:7073:7073"]
    volumes: ["data:/data"]
    read_only: true
    tmpfs: [/tmp]
    healthcheck:
      test: [CMD, schedctl, cluster, status]
      interval: 5s
      start_period: 1m

  worker:
    build: .
    environment:
      SCHED_ENDPOINTS: http://sched:7070
    depends_on:
      sched: {condition: service_healthy}
    # Longer than the worker's --stop-timeout and --grace together.
    stop_grace_period: 30s

volumes:
  data:
