import assert from "node:assert/strict";
import { it } from "node:test";
import { Sched } from "schedclient";
import type { Json } from "./support.js";

const sched: Json = new Sched({ name: "app" });
const job = sched.job("t");

const CALLS = {
  client: (options: Json) => new Sched(options),
  definition: (options: Json) => sched.job("u", options),
  submit: (options: Json) => job.submit(1, options),
  schedule: (options: Json) => sched.schedule("s", job, options),
  queue: (options: Json) => sched.queue("q", options),
  worker: (options: Json) => sched.startWorker(options),
  reschedule: (options: Json) => sched.reschedule("id", options),
};

const mentions =
  (...parts: string[]) =>
  (error: Error) =>
    error instanceof TypeError && parts.every((part) => error.message.includes(part));

for (const [call, wrong, fix] of [
  ["client", "url", "Use 'endpoints'"],
  ["client", "connection", "Use 'endpoints'"],
  ["definition", "attempts", "Use 'maxAttempts'"],
  ["definition", "retry", "Use 'maxAttempts'"],
  ["definition", "backoff", "Use 'retryBackoff'"],
  ["definition", "concurrency", "sched.queue("],
  ["definition", "delay", "submit()"],
  ["submit", "jobId", "Use 'id'"],
  ["submit", "unique", "Use 'uniqueKey'"],
  ["submit", "unique_key", "Use 'uniqueKey'"],
  ["submit", "countdown", "Use 'delay'"],
  ["submit", "repeat", "sched.schedule("],
  ["schedule", "pattern", "Use 'cron'"],
  ["schedule", "timezone", "Use 'timeZone'"],
  ["schedule", "queue", "prepare("],
  ["schedule", "payload", "prepare("],
  ["queue", "limiter", "Use 'rate'"],
  ["worker", "concurrency", "Use 'slots'"],
  ["reschedule", "eta", "Use 'due'"],
] as const) {
  it(`the ${call} option '${wrong}' is rejected with the right name`, async () => {
    await assert.rejects(async () => CALLS[call]({ [wrong]: 1 }), mentions(`'${wrong}'`, fix));
  });
}

it("another job queue's method is rejected with the right name", () => {
  assert.throws(() => sched.enqueue("t"), mentions("submit()"));
  assert.throws(() => sched.getJob("id"), mentions("get()"));
  assert.throws(() => sched.listJobs(), mentions("call("));
  assert.throws(() => job.add(1), mentions("submit()"));
  assert.throws(() => job.schedule("s"), mentions("sched.schedule()"));
});
