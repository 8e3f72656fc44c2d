import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import {
  type JobDefinition,
  type JobOptions,
  Sched,
  type ScheduleOptions,
  type SubmitOptions,
  type UniqueOptions,
} from "schedclient";
import { connect, eventually, type Json, work } from "./support.js";

type Complete<T> = { [Name in keyof T]-?: NonNullable<T[Name]> };
type Context = Awaited<ReturnType<typeof connect>> & { t: TestContext };
type Path = (context: Context, job: JobDefinition<Json, unknown>, options: JobOptions) => Promise<Json>;

const FUTURE = "2040-01-01T00:00:00.000Z";
const PAYLOAD = { name: "héllo" };
const other = (type: string) => new Sched().job(type, { queue: "other" });

// Every option, with a value that is not the default, and the fields that the cluster must store for it.
const OPTIONS: Complete<Omit<JobOptions, "retryDelays">> = {
  queue: "mail",
  key: "tenant",
  priority: 0,
  contentType: "application/vnd.shop+json",
  headers: { h: "a=b" },
  labels: { l: "1" },
  maxAttempts: 3,
  retryBackoff: 1_500,
  retryBackoffMax: "3h",
  retryMaxAge: "2d",
  delivery: "AT_LEAST_ONCE",
  startDeadline: "4h",
  runTimeout: "5h",
  onSuccess: other("next"),
  onDead: other("alert"),
  runbook: "wiki/job",
};
const STORED = {
  type: "t",
  payload: PAYLOAD,
  queue: "mail",
  key: "tenant",
  priority: 0,
  content_type: "application/vnd.shop+json",
  headers: { h: "a=b" },
  labels: { l: "1" },
  retry: { max_attempts: 3, backoff: "1.5s", backoff_max: "3h", max_age: "2d" },
  start_deadline: "4h",
  run_timeout: "5h",
  on_success: { type: "next", queue: "other", delivery: "AT_LEAST_ONCE", priority: 3 },
  on_dead: { type: "alert", queue: "other", delivery: "AT_LEAST_ONCE", priority: 3 },
  runbook: "wiki/job",
};

// These values exclude others in OPTIONS. The default queue must not be replaced by a predecessor's queue.
const CASES: [JobOptions, Json][] = [
  [OPTIONS, STORED],
  [{ retryDelays: ["2h", 3_600_000] }, { queue: "default", retry: { delays: ["2h", "1h"] } }],
  [{ delivery: "AT_MOST_ONCE" }, { delivery: "AT_MOST_ONCE" }],
];

async function readOnlyJob({ read, list }: Context): Promise<Json> {
  const { id } = await eventually(async () => (await list("type=t"))[0]);
  return read(`jobs/${encodeURIComponent(id)}`);
}

function afterJob(option: "onSuccess" | "onDead"): Path {
  return async (context, job, options) => {
    const handler = () => assert.equal(option, "onSuccess");
    const first = context.sched.job("first", { queue: "firsts", maxAttempts: 1 }, handler);
    await first.submit(undefined, { [option]: job.prepare(PAYLOAD, options) });
    work(context.t, context.sched);
    return readOnlyJob(context);
  };
}

function afterBatch(option: "onSuccess" | "onFinish"): Path {
  return async (context, job, options) => {
    const batch = await context.sched.openBatch("b", { [option]: job.prepare(PAYLOAD, options) });
    await context.sched.job("member", { queue: "members" }, () => {}).submit(undefined, { batch, id: "1" });
    await batch.close();
    work(context.t, context.sched);
    return readOnlyJob(context);
  };
}

function direct(submit: (job: JobDefinition<Json, unknown>, options: JobOptions, sched: Sched) => Promise<unknown>) {
  return (async (context, job, options) => {
    await submit(job, options, context.sched);
    return readOnlyJob(context);
  }) satisfies Path;
}

const PATHS: Record<string, Path> = {
  submit: direct((job, options) => job.submit(PAYLOAD, options)),
  "sched.submit": direct((job, options, sched) => sched.submit(job.type, PAYLOAD, options)),
  "submit with middleware": direct((job, options, sched) => {
    sched.onSubmit((request) => request);
    return job.submit(PAYLOAD, options);
  }),
  submitMany: direct((job, options) => job.submitMany([PAYLOAD], options)),
  "submitMany with a function": direct((job, options) => job.submitMany([PAYLOAD], () => options)),
  set: direct((job, options) => job.setByUniqueKey("k", PAYLOAD, options)),
  batch: direct(async (job, options, sched) =>
    job.submit(PAYLOAD, { ...options, batch: await sched.openBatch("b"), id: "1" }),
  ),
  "a job's onSuccess": afterJob("onSuccess"),
  "a job's onDead": afterJob("onDead"),
  "a batch's onSuccess": afterBatch("onSuccess"),
  "a batch's onFinish": afterBatch("onFinish"),
  schedule: async (context, job, options) => {
    context.sched.schedule("s", job.prepare(PAYLOAD, options), { cron: "@yearly" });
    work(context.t, context.sched, { queues: ["idle"] });
    await eventually(async () => (await context.read("schedules")).schedules[0]);
    await context.sched.call("POST", "/v1/schedules/s:trigger", { operation_id: "1" });
    return readOnlyJob(context);
  },
};

function assertStored(actual: Json, expected: Json): void {
  const headers = Object.entries(actual.headers ?? {}).filter(([name]) => !name.startsWith("sched-"));
  const stored = { ...actual, headers: Object.fromEntries(headers) };
  assert.deepEqual(Object.fromEntries(Object.keys(expected).map((name) => [name, stored[name]])), expected);
}

describe("job options", { concurrency: 4 }, () => {
  for (const [name, path] of Object.entries(PATHS)) {
    for (const place of ["definition", "call"]) {
      it(`of the ${place} are stored by ${name}`, async (t) => {
        for (const [options, expected] of CASES) {
          const context = { ...(await connect({ name: name === "schedule" ? "app" : undefined })), t };
          const job = context.sched.job<Json>("t", place === "definition" ? options : {});
          assertStored(await path(context, job, place === "call" ? options : {}), expected);
        }
      });
    }

    it(`that are unknown are rejected by ${name}`, async (t) => {
      for (const options of [{ dealy: "5m" }, { retry: { attempts: 3 } }]) {
        const context = { ...(await connect({ name: "app" })), t };
        await assert.rejects(path(context, context.sched.job<Json>("t"), options as Json), TypeError);
      }
    });
  }

  it("that identify or delay one job are stored", async () => {
    const { sched, read } = await connect();
    const job = sched.job<null>("t");
    const unique: Complete<UniqueOptions> = {
      uniqueKey: "u",
      uniqueScope: "WHILE_PENDING",
      onConflict: "RETURN_EXISTING",
    };
    await sched.openBatch("b");

    await job.submit(null, { id: "1", batch: "b", due: new Date(FUTURE), ...unique });
    await job.submit(null, { id: "2", uniqueKey: "v", due: "2040-01-01T09:00:00+09:00" });
    await job.setByUniqueKey("w", null, { id: "3", due: FUTURE });
    await job.submit(null, { id: "4", delay: "2h", onSuccess: job.prepare(null, { delay: 60_000, uniqueKey: "x" }) });

    assertStored(await read("jobs/b%2F1"), {
      batch_name: "b",
      due: FUTURE,
      unique: { key: "u", scope: "WHILE_PENDING", on_conflict: "RETURN_EXISTING" },
    });
    const [second, third, fourth] = await Promise.all(["2", "3", "4"].map((id) => read(`jobs/${id}`)));
    assert.deepEqual([second.due, second.unique.key], [FUTURE, "v"]);
    assert.deepEqual([third.due, third.unique.key, third.unique.on_conflict], [FUTURE, "w", "LATEST"]);
    assert.equal(Math.round((Date.parse(fourth.due) - Date.parse(fourth.submitted_at)) / 60_000), 120);
    assert.deepEqual([fourth.on_success.delay, fourth.on_success.unique.key], ["1m", "x"]);
  });

  for (const hasMiddleware of [false, true])
    it(`of a call add to those of the definition (middleware: ${hasMiddleware})`, async () => {
      const { sched, read } = await connect();
      if (hasMiddleware) sched.onSubmit((request) => request);
      const job = sched.job("t", OPTIONS);
      const options = {
        queue: undefined,
        priority: 7,
        headers: { i: "2" },
        labels: { l: "2" },
        retryDelays: [1e3],
      };

      const { id } = await job.submit(undefined, options);

      assertStored(await read(`jobs/${id}`), {
        queue: "mail",
        priority: 7,
        headers: { h: "a=b", i: "2" },
        labels: { l: "2" },
        retry: { max_attempts: 3, delays: ["1s"], max_age: "2d" },
      });
    });

  it("that would be dropped or changed are rejected", async () => {
    const { sched, list } = await connect();
    const job = sched.job("t", {}, () => {});
    const wrong: Json[] = [5000, new Date(), { type: "other" }, { payload: 1 }, { priority: Number.NaN }];
    wrong.push({ headers: new Map([["a", "b"]]) }, { headers: { h: ["a", "b"] } }, { id: () => "1" }, { id: "" });
    wrong.push({ delivery: "ONCE" }, { retryDelays: [] }, { contentType: "" });
    wrong.push(
      { onSuccess: job.prepare(undefined, { id: "1" }) },
      { onDead: job.prepare(undefined, { after: ["1"] }) },
    );
    wrong.push({ due: new Date("soon") }, { delay: -1 }, { onDead: { type: "t" } }, { batch: "without-id" });
    wrong.push({ onConflict: "REPLACE" }, { uniqueScope: "WHILE_PENDING" }, { onDependencyFailure: "RUN" });
    wrong.push({ after: "first" }, { after: [5] }, { after: { job: "a" } });
    for (const options of wrong) await assert.rejects(job.submit(undefined, options), TypeError);
    for (const name of ["id", "delay", "due", "uniqueKey", "batch", "payload", "after"]) {
      assert.throws(() => sched.job("u", { [name]: "1s" }), TypeError);
    }

    assert.throws(() => job.prepare(undefined, { due: new Date("soon") }), TypeError);
    assert.throws(() => new Sched({ url: "http://node:7073" } as Json), TypeError);
    assert.throws(() => new Sched(["http://node:7073"] as Json), TypeError);
    assert.throws(() => new Sched({ endpoints: ["node:7073"] }), TypeError);
    assert.throws(() => sched.startWorker({ concurrency: 1 } as Json), TypeError);
    assert.throws(() => sched.startWorker({ slots: 0 }), TypeError);
    assert.throws(() => sched.job("t", {}, () => {}));
    await assert.rejects(job.submitMany([undefined], { id: "1" } as Json), TypeError);
    await assert.rejects(job.setByUniqueKey("k", undefined, { uniqueKey: "u" } as Json), TypeError);

    const invalid: SubmitOptions[] = [
      { maxAttempts: 0 },
      { due: FUTURE, delay: "2h" },
      { retryDelays: ["1h"], retryBackoff: "2h" },
    ];
    for (const options of invalid) await assert.rejects(job.submit(undefined, options), { reason: "INVALID_FIELD" });
    assert.deepEqual(await list(), []);
  });
});

type TestedAlone = "fixedDelay" | "manual" | "calendar" | "nonBusinessDay" | "businessDay";

const SCHEDULE: Complete<Omit<ScheduleOptions, TestedAlone>> = {
  cron: ["@yearly", "@monthly"],
  every: "90h",
  phase: new Date(FUTURE),
  everyDays: { days: 2, at: ["09:00"], anchor: "2030-01-02" },
  rrule: "FREQ=DAILY;BYHOUR=7",
  at: "2040-06-01T10:00:30",
  exclude: "2040-12-24",
  timeZone: "Asia/Tokyo",
  dstGap: "SKIP",
  dstRepeat: "LAST",
  start: FUTURE,
  end: "2045-01-01T00:00:00.000Z",
  overlap: "BUFFER_ONE",
  maxConcurrency: 2,
  misfire: "ALL",
  misfireThreshold: "1h",
  catchupWindow: "2h",
  maxMissed: 3,
  missedInterval: "1m",
  jitter: "3h",
  maxRuns: 4,
  pauseAfterFailures: 5,
  catchUp: true,
  lateAfter: "4h",
  paused: true,
  labels: { team: "7" },
  runbook: "wiki",
};

const snakeCase = (name: string) => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);

it("every schedule option is stored", async (t) => {
  const { sched, read } = await connect({ name: "app" });
  sched.schedule(
    "s",
    sched.job("t", {}, () => {}),
    SCHEDULE,
  );

  work(t, sched);

  await eventually(async () => (await read("schedules")).schedules[0]);
  const { paused, ...expected } = Object.fromEntries(
    Object.entries(SCHEDULE).map(([name, value]) => [snakeCase(name), value]),
  );
  for (const name of ["every", "rrule", "at", "exclude"]) expected[name] = [expected[name]] as Json;
  const labels = { team: "7" };
  assertStored(await read("schedules/s"), { ...expected, phase: FUTURE, labels, set: "app", state: "PAUSED" });
});

it("an empty or zero value that would count as absent is rejected", () => {
  const sched = new Sched({ name: "app" });
  for (const options of [{ maxRuns: 0 }, { maxMissed: 0 }, { businessDay: 0 }, { timeZone: "" }, { calendar: "" }]) {
    assert.throws(() => sched.schedule("s", "t", { every: "1h", ...options }), TypeError);
  }

  assert.throws(() => sched.schedule("s", sched.prepare("t", 1, { id: "1" }), { every: "1h" }), TypeError);
  for (const options of [{ namespace: "" }, { endpoints: [] }]) {
    assert.throws(() => new Sched(options), TypeError);
  }
});

it("a fixed delay is stored", async (t) => {
  const { sched, read } = await connect({ name: "app" });
  sched.schedule(
    "s",
    sched.job("t", {}, () => {}),
    { fixedDelay: "90s", manual: false, paused: true },
  );

  work(t, sched);

  await eventually(async () => (await read("schedules")).schedules[0]);
  assertStored(await read("schedules/s"), { fixed_delay: "90s" });
});

it("a manual schedule runs with the stored or the given payload", async (t) => {
  const { sched, read } = await connect({ name: "app" });
  const echo = sched.job("t", {}, (text: string) => text);
  sched.schedule("s", echo.prepare("stored"), { manual: true, maxConcurrency: 5 });
  work(t, sched);
  await eventually(async () => (await read("schedules")).schedules[0]);

  const own = { payload: "own", operationId: "1" };
  const runs = [await sched.trigger("s"), await echo.trigger("s", own)];

  assert.deepEqual(await Promise.all(runs.map((run) => run.result())), ["stored", "own"]);
  assert.equal((await echo.trigger("s", own)).duplicate, true);
  await assert.rejects(sched.job("other", {}).trigger("s"), TypeError);
});

it("every field of the protocol has an option", async () => {
  const { schemas } = (await new Sched().call<Json>("GET", "/v1/openapi.json")).components;
  const missing = (schema: string, options: object, ...others: string[]) =>
    Object.keys(schemas[schema].properties).filter(
      (name) => !Object.keys(options).map(snakeCase).includes(name) && !others.includes(name),
    );
  const perJob = ["id", "type", "payload", "payload_base64", "due", "delay", "unique", "batch", "after"];

  assert.deepEqual(missing("JobSpec", OPTIONS, "retry", ...perJob), []);
  assert.deepEqual(missing("Dependencies", {}, "jobs", "batches", "on_failure"), []);
  assert.deepEqual(missing("RetryPolicy", STORED.retry, "delays"), []);
  const testedAlone = ["fixed_delay", "manual", "calendar", "non_business_day", "business_day"];
  assert.deepEqual(
    missing("ScheduleSpec", SCHEDULE, ...testedAlone, "name", "job", "times", "policy", "set", "build"),
    [],
  );

  // Only an outbox needs versions.
  assert.deepEqual(missing("UniqueKey", {}, "key", "scope", "on_conflict", "version"), []);
});
