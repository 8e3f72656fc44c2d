// Wherever a duration is accepted, it can be milliseconds or text.
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  type Duration,
  RateLimited,
  Sched,
  type SchedOptions,
  type ScheduleOptions,
  Snooze,
  type SubmitOptions,
  type WorkerOptions,
} from "schedclient";
import { connect, eventually, type Json, proxy, runJob, work } from "./support.js";

// The compiler reports a duration option that is missing in an object of this type.
type Durations<T> = {
  [Name in keyof T as "1s" extends T[Name] ? (1 extends T[Name] ? Name : never) : never]-?: Duration;
};

const job = (d: Duration): Durations<SubmitOptions> => ({
  delay: d,
  startDeadline: d,
  runTimeout: d,
  retryBackoff: d,
  retryBackoffMax: d,
  retryMaxAge: d,
});
const schedule = (d: Duration): Durations<ScheduleOptions> => ({
  every: d,
  fixedDelay: d,
  misfireThreshold: d,
  catchupWindow: d,
  missedInterval: d,
  jitter: d,
  lateAfter: d,
});
const worker = (d: Duration): Durations<WorkerOptions> => ({
  shutdownTimeout: d,
  stopGrace: d,
  sessionTtl: d,
  heartbeatInterval: d,
});
const client = (d: Duration): Durations<SchedOptions> => ({ timeout: d });

const minutesFromNow = (time: Date | undefined) => Math.round((Number(time) - Date.now()) / 60_000);

it("an invalid duration is rejected with the name of its option", async () => {
  const sched = new Sched({ endpoints: "http://127.0.0.1:1", name: "app", timeout: 0 });
  const each = (options: object, call: (option: Json) => unknown) =>
    Object.keys(options).map((name): [string, (value: Json) => unknown] => [name, (value) => call({ [name]: value })]);
  const places: [string, (value: Json) => unknown][] = [
    ...each(job(0), (option) => sched.submit("t", 1, option)),
    ...each(job(0), (option) => sched.prepare("t", 1, option)),
    ...each(schedule(0), (option) => sched.schedule("s", "t", option)),
    ...each(worker(0), (option) => sched.startWorker(option)),
    ...each(client(0), (option) => new Sched(option)),
    ["retryDelays", (value) => sched.job("t", { retryDelays: ["1s", value] })],
    ["period", (period) => sched.queue("q", { keyRate: { count: 1, period } })],
    ["period", (period) => sched.keys.setOverride("q", "k", { rate: { count: 1, period } })],
    ["duration", (duration) => sched.keys.pause("q", "k", { duration })],
    ["delay", (delay) => sched.reschedule("id", { delay })],
    ["timeout", (timeout) => sched.wait("id", { timeout })],
    ["timeout", (timeout) => sched.result("id", { timeout })],
    ["Snooze", (value) => new Snooze(value)],
    ["RateLimited", (value) => new RateLimited(value)],
  ];

  for (const [name, call] of places) {
    for (const value of [true, Number.NaN, Infinity, -1, "-5s", "30", "soon", null]) {
      await assert.rejects(async () => call(value), { name: "TypeError", message: new RegExp(`${name} must be`) });
    }
  }
});

for (const duration of [120_000, "2m"] as const) {
  describe(`the duration ${duration}`, { concurrency: true }, () => {
    it("is stored for a job", async () => {
      const { sched, read } = await connect();
      const onSuccess = sched.prepare("t", 1, { retryDelays: [duration] });

      const handle = await sched.submit("t", 1, { ...job(duration), onSuccess });

      const { start_deadline, run_timeout, retry, on_success } = await read(`jobs/${handle.id}`);
      const stored = [start_deadline, run_timeout, retry.backoff, retry.backoff_max, retry.max_age];
      assert.deepEqual([...stored, ...on_success.retry.delays], Array(6).fill("2m"));
      assert.equal(minutesFromNow((await handle.get()).dueAt), 2);
    });

    it("is stored for a schedule, a queue and a worker", async (t) => {
      const polls: Json[] = [];
      const url = await proxy(t, ({ path, body, pass }) => {
        if (path.endsWith(":poll")) polls.push(body);
        return pass();
      });
      const { sched, read } = await connect({ name: "app", endpoints: url, ...client(duration) });
      const { fixedDelay, ...options } = schedule(duration);
      sched.schedule("a", "t", { ...options, misfire: "ALL", paused: true });
      sched.schedule("b", "t", { fixedDelay, paused: true });
      sched.queue("q", { rate: { count: 1, period: duration } });

      work(t, sched, worker(duration));

      await eventually(async () => polls.length > 0);
      const [a, b, { queues }] = await Promise.all(["schedules/a", "schedules/b", "queues?contains=q"].map(read));
      const policy = [a.misfire_threshold, a.catchup_window, a.missed_interval, a.jitter, a.late_after];
      assert.deepEqual([...policy, queues[0].limits.rate.period], Array(6).fill("2m"));
      const text = duration === "2m" ? "2m" : "120000ms";
      assert.deepEqual([a.every[0], b.fixed_delay, polls[0].session_ttl], [text, text, "120000ms"]);
    });

    it("reschedules a job, and pauses and limits a key", async () => {
      const { sched } = await connect();
      const handle = await sched.submit("t");

      await sched.reschedule(handle.id, { delay: duration });
      await sched.keys.pause("default", "k", { duration });
      const key = await sched.keys.setOverride("default", "k", { rate: { count: 1, period: duration } });

      assert.deepEqual([(await handle.get()).dueAt, key.pauses[0]?.until].map(minutesFromNow), [2, 2]);
      assert.equal(key.effectiveLimits.rate?.period, "2m");
    });

    it("postpones a job from its handler without using an attempt", async (t) => {
      const { sched } = await connect();
      const target = await sched.submit("target", 1, { delay: "1h" });
      const postpone = sched.job("t", { retryDelays: ["1h"] }, async (kind: string, job) => {
        if (kind === "wait") await job.step("wait", () => job.waitFor({ jobs: [target], timeout: duration }));
        throw kind === "snooze" ? new Snooze(duration) : new RateLimited(duration);
      });
      const handles = await postpone.submitMany(["snooze", "limit", "wait"]);

      work(t, sched);

      for (const handle of handles) {
        await eventually(async () => (await handle.get()).state === "SCHEDULED");
        assert.equal(minutesFromNow((await handle.get()).dueAt), 2);
      }
    });
  });
}

it("a snooze of under a second lasts a second, which the cluster accepts", () => {
  assert.deepEqual([new Snooze(90).delay, new Snooze("30d").delay], ["1000ms", "604800000ms"]);
});

it("a handler's wait rejects an invalid timeout", async (t) => {
  const { sched } = await connect();

  const { error } = await runJob(t, sched, (job) => job.step("wait", () => job.waitFor({ jobs: ["a"], timeout: -1 })));

  assert.match(error ?? "", /timeout must be/);
});

for (const timeout of [10, "10ms"] as const) {
  it(`a wait ends after the timeout ${timeout}, or at its signal`, async () => {
    const { sched } = await connect();
    const handle = await sched.submit("t", 1, { delay: "1h" });
    const batch = await sched.openBatch("b");
    const options = { timeout, signal: new AbortController().signal };

    const waits = [handle.wait(options), handle.result(options), batch.wait(options), sched.wait(handle, { timeout })];

    const message = new RegExp(`^(Job '${handle.id}'|Batch 'b') has not finished within 10 ms`);
    await Promise.all(waits.map((wait) => assert.rejects(wait, { name: "TimeoutError", message })));
    await assert.rejects(handle.wait({ timeout: "1h", signal: AbortSignal.abort() }), { name: "AbortError" });
  });
}
