FROM debian:13-slim
COPY --from=localhost/sched:1.0.0-rc.3 /usr/bin/schedctl /usr/bin/
USER nobody
ENTRYPOINT ["schedctl", "worker", "run", "--queue", "mail", "--"]
CMD ["sh", "-c", "echo \"$(cat) from $SCHED_JOB_ID\""]
