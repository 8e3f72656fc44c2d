// Suggests the right name for an option in another casing, or for a name from BullMQ, Celery or Hangfire.

// Each option, with the names that other job queues use for it.
const OPTIONS: Record<string, string> = {
  endpoints: "url endpoint host hosts nodes servers address baseUrl broker brokerUrl connection",
  slots: "concurrency maxConcurrency workerCount workers threads",
  queues: "queue",
  shutdownTimeout: "stopTimeout timeout",
  sessionTtl: "ttl lockDuration visibilityTimeout",
  id: "jobId taskId idempotencyKey",
  queue: "queueName routingKey",
  key: "fairnessKey tenant group",
  due: "eta at runAt startAt scheduledAt dueAt enqueueAt when",
  delay: "countdown runIn enqueueIn after",
  uniqueKey: "unique deduplication debounce",
  maxAttempts: "attempts tries retry retries maxRetries",
  retryDelays: "retryDelay defaultRetryDelay",
  retryBackoff: "backoff",
  runTimeout: "timeout timeLimit softTimeLimit jobTimeout",
  startDeadline: "expires ttl deadline",
  onSuccess: "then link",
  onDead: "onFailure onError linkError",
  after: "dependsOn dependencies",
  labels: "tags",
  namePrefix: "prefix",
  operationId: "idempotencyKey id",
  cron: "pattern crontab repeat schedule",
  every: "interval",
  timeZone: "tz zone",
  maxConcurrency: "concurrency",
  rate: "rateLimit limiter",
  force: "terminate",
};

const NOTES: Record<string, string> = {
  maxAttempts: " It includes the first attempt. For the delays, set 'retryDelays' or 'retryBackoff'.",
};

// What to do instead of setting an option that belongs to another call.
const ELSEWHERE = Object.entries({
  "cron every repeat schedule": "Declare a schedule: sched.schedule(name, job, { cron }).",
  "concurrency maxConcurrency slots": "Set the worker's 'slots', or sched.queue(name, { maxConcurrency }).",
  "rate rateLimit limiter": "Declare the queue's limit: sched.queue(name, { rate }).",
  "payload data job queue key priority maxAttempts runTimeout":
    "A job's payload and options are arguments of its definition's submit() or prepare().",
  "id delay due uniqueKey batch after": "This call does not take it, but submit() does.",
});

/** Returns a sentence with the fix for an option that is not among the known ones. */
export function suggestOption(name: string, known: readonly string[]): string {
  const option = known.find((each) => isAmong(name, `${each} ${OPTIONS[each] ?? ""}`));
  if (option) return `Use '${option}'.${NOTES[option] ?? ""}`;
  return ELSEWHERE.find(([names]) => isAmong(name, names))?.[1] ?? `Its fields are ${known.join(", ")}.`;
}

/** Makes a call of another job queue's method throw with its fix. The compiler still rejects such calls. */
export function suggestMethods(prototype: object, fixes: Record<string, string>): void {
  for (const [names, fix] of Object.entries(fixes)) {
    for (const name of names.split(" ")) {
      const value = () => {
        throw new TypeError(`${prototype.constructor.name} has no method '${name}'. ${fix}`);
      };
      Object.defineProperty(prototype, name, { value, writable: true, configurable: true });
    }
  }
}

function isAmong(name: string, names: string): boolean {
  return names.toLowerCase().split(" ").includes(name.replaceAll("_", "").toLowerCase());
}
