// The test mode. Only the comparison with a real node needs a server.
import assert from "node:assert/strict";
import { Socket } from "node:net";
import { it, type TestContext } from "node:test";
import {
  ChildFailed,
  type ChildOptions,
  Fail,
  type JobContext,
  JobFailedError,
  RateLimited,
  ResultError,
  Sched,
  SchedError,
  Snooze,
  SubmitManyError,
  type SubmitOptions,
} from "schedclient";
import { PENDING, type RunOptions, SchedTest, SchedTestError } from "schedclient/testing";

const logger = { info() {}, warn() {}, error() {} };
const sched = new Sched({ name: "shop", logger });
sched.queue("mail", { ordering: "BLOCK" });
const sendInvoice = sched.job("send-invoice", { queue: "mail" }, (invoice: { orderId: number; to: string }) => ({
  ...invoice,
  sentAt: new Date(0),
}));
const square = sched.job("square", {}, (number: number) => {
  if (number < 0) throw new RangeError(`${number}`);
  return number * number;
});
const addOne = sched.job("add-one", {}, (_: undefined, job) => job.predecessorResult(square) + 1);
const ocr = sched.job<{ page: number }, number>("ocr");
const INVOICE = { orderId: 7, to: "anna" };
let handlers = 0;

function start(t: TestContext): SchedTest {
  const connect = t.mock.method(Socket.prototype, "connect");
  const test = SchedTest.start();
  t.after(() => {
    test.stop();
    assert.equal(connect.mock.callCount(), 0);
  });
  return test;
}

function define(handler: (job: JobContext) => unknown) {
  return sched.job(`handler-${++handlers}`, {}, (_: undefined, job) => handler(job));
}

function run(test: SchedTest, handler: (job: JobContext) => unknown, options: RunOptions = {}): Promise<unknown> {
  return test.run(define(handler), undefined, options);
}

it("every kind of submission is recorded, also with fake timers", async (t) => {
  const test = start(t);
  t.mock.method(globalThis, "setImmediate", () => {});

  await sendInvoice.submit(INVOICE, { delay: "1h", key: "acme", onSuccess: addOne.prepare(undefined) });
  await square.submitMany([1, 2]);
  await square.setByUniqueKey("unique", 3);
  await sched.openBatch("batch", { onFinish: square.prepare(6) });
  await square.submit(4, { batch: "batch", id: "a", key: "acme" });
  await (await sched.batch("batch")).close();
  await new Sched().job<object>("ocr-page").submit({ pageNumber: 7 });

  const job = test.assertSubmitted(sendInvoice, { orderId: 7 });
  assert.deepEqual([job.payload, job.queue, job.key, job.delay], [INVOICE, "mail", "acme", 3_600_000]);
  assert.deepEqual([job.onSuccess?.type, job.onSuccess?.key], ["add-one", "acme"]);
  assert.deepEqual(
    test.submitted(square).map(({ payload }) => payload),
    [1, 2, 3, 4],
  );
  assert.equal(test.assertSubmitted(square, ({ uniqueKey }) => uniqueKey === "unique").payload, 3);
  const { jobs, closed, onFinish } = test.batch("batch");
  assert.deepEqual([jobs.map(({ id }) => id), closed, onFinish?.key], [["batch/a"], true, "acme"]);
  assert.equal(await test.run(onFinish ?? assert.fail()), 36);
  test.assertSubmitted("ocr-page", { pageNumber: 7 });
  test.assertNotSubmitted("ocr-page", { pageNumber: 8 });
});

it("a failed assertion lists the submitted jobs", async (t) => {
  const test = start(t);
  await square.submitMany([123, 123]);

  for (const failing of [
    () => test.assertSubmitted(square, 5),
    () => test.assertSubmitted(square),
    () => test.assertSubmitted(sendInvoice),
    () => test.assertNotSubmitted(square, 123),
  ]) {
    assert.throws(failing, { name: "SchedTestError", message: /square 123/ });
  }

  // @ts-expect-error The payload has no such property.
  test.assertNotSubmitted(sendInvoice, { orderID: 7 });
});

it("a negative assertion finds a job by a partial object or a Date", async (t) => {
  const test = start(t);
  const ship = sched.job<{ at: string; to: { zip: string; city: string }; items: { id: number; n: number }[] }>("ship");
  await ship.submit({ at: "2031-07-01T14:00:00+02:00", to: { zip: "1", city: "x" }, items: [{ id: 1, n: 2 }] });

  for (const [same, other] of [
    [{ to: { zip: "1" } }, { to: { zip: "2" } }],
    [{ at: new Date("2031-07-01T12:00:00Z") }, { at: new Date(0) }],
    [{ items: [{ id: 1 }] }, { items: [{ id: 1 }, { id: 2 }] }],
    [{}, { to: {} }],
  ]) {
    assert.throws(() => test.assertNotSubmitted(ship, same), { message: /found 1/ });
    test.assertNotSubmitted(ship, other);
  }
});

it("an assertion that could never match fails, and so does a misspelt stub", async (t) => {
  const test = start(t);
  await sched.submit("ship-order", { orderId: 7, to: { zip: "1" }, tags: ["a"] });

  for (const [type, match, message] of [
    ["ship_order", undefined, /'ship-order'/],
    ["ship-odrer", undefined, /'ship-order'/],
    ["ship-order", { order_id: 7 }, /payload.order_id/],
    ["ship-order", { orderId: "7" }, /payload.orderId/],
    ["ship-order", { to: { code: null } }, /payload.to.code/],
    ["ship-order", { tags: new Set(["a"]) }, /payload.tags/],
  ] as const) {
    assert.throws(() => test.assertNotSubmitted(type, match), { name: "SchedTestError", message });
  }

  test.assertNotSubmitted("ship-parcel", { order: 7 });
  test.assertNotSubmitted(sched.job("ship-orders"));
  test.stub("Square", 1);
  await assert.rejects(
    run(test, (job) => job.runChildren("g", square, [2])),
    { message: /'square'/ },
  );
});

it("a child that a node would reject fails its parent", async (t) => {
  const test = start(t);
  const parent = (options: ChildOptions) =>
    test.run(
      define((job) => job.runChildren("g", square, [2], () => options)),
      undefined,
      { queue: "mail", key: "acme" },
    );

  await assert.rejects(parent({}), /DEPENDENCY_CYCLE/);
  await assert.rejects(parent({ key: "" }), /DEPENDENCY_CYCLE/);
  await assert.rejects(parent({ key: "other", uniqueKey: "u", onConflict: "RETURN_EXISTING" }), /INVALID_FIELD/);
  assert.deepEqual([await parent({ key: "other" }), await parent({ queue: "other" })], [[4], [4]]);
});

it("handlers run through serialization and middleware", async (t) => {
  const [test, client, seen] = [start(t), new Sched(), [] as unknown[]];
  client.onSubmit((job) => ({ ...job, key: "acme" }));
  client.onRun((job, next) => {
    seen.push([job.key, job.attempt]);
    return next();
  });
  const echo = client.job("echo", {}, async (payload: object, job) => {
    job.print("Hello");
    job.progress(50);
    await square.submit(3);
    return payload;
  });

  const handle = await echo.submit({ omitted: undefined, url: new URL("http://a/") });

  assert.deepEqual(await test.run(handle, { attempt: 3 }), { url: "http://a/" });
  assert.deepEqual(await handle.result(), { url: "http://a/" });
  assert.equal(await test.run(test.assertSubmitted(square)), 9);
  await test.run(echo, {}, { key: "other" });
  assert.deepEqual(seen, [
    ["acme", 3],
    ["other", 1],
  ]);
  const sentAt: string = (await test.run(sendInvoice, INVOICE)).sentAt;
  assert.equal(sentAt, "1970-01-01T00:00:00.000Z");
});

it("run throws the error of the handler", async (t) => {
  const test = start(t);
  for (const error of [new Fail("No."), new Snooze("1m"), new RateLimited("30s"), new TypeError()]) {
    await assert.rejects(
      run(test, () => Promise.reject(error)),
      (thrown) => thrown === error,
    );
  }

  await assert.rejects(
    run(test, (job) => void job.step("forgotten", () => 1)),
    Fail,
  );
});

it("a result or saved state that does not fit fails the test", async (t) => {
  const test = start(t);

  for (const result of [new Set([1]), "x".repeat(262_143)])
    await assert.rejects(
      run(test, () => result),
      ResultError,
    );
  await assert.rejects(
    run(test, (job) => job.step("large", () => "x".repeat(262_144))),
    Fail,
  );
  assert.equal(await run(test, () => "x".repeat(262_142)), "x".repeat(262_142));
});

it("the handler starts again after each step and cursor", async (t) => {
  const [test, events] = [start(t), [] as unknown[]];
  const handler = async (job: JobContext) => {
    events.push("start");
    const local: number[] = [];
    await job.step("first", () => local.push(1));
    await job.step("copy", async () => {
      for (let page = Number(job.cursor ?? 0); page < 2; page++) {
        events.push(page);
        await job.saveCursor(page + 1);
      }
    });
    return local;
  };

  assert.deepEqual(await run(test, handler), []);
  assert.deepEqual(events, ["start", "start", 0, "start", 1, "start", "start"]);
  assert.deepEqual(await run(test, handler, { resume: false }), [1]);
});

it("a recorded job continues from its saved state after a failure", async (t) => {
  const test = start(t);
  let numbers = 0;
  const handle = await define(async (job) => {
    const number = await job.step("number", () => ++numbers);
    await square.submit(number, { id: "once" });
    if (job.attempt === 1) throw new RangeError();
    return number;
  }).submit(undefined);

  await assert.rejects(test.run(handle), RangeError);

  assert.equal(await test.run(handle, { attempt: 2 }), 1);
  test.assertSubmitted(square);
});

it("a step that ignores its cursor fails the test", async (t) => {
  const handler = (job: JobContext) =>
    job.step("copy", async () => {
      for (const page of [1, 2]) await job.saveCursor(page);
    });

  await assert.rejects(run(start(t), handler), SchedTestError);
});

it("children run their handlers unless they are stubbed", async (t) => {
  const test = start(t);
  const pages = Array.from({ length: 1_001 }, (_, page) => ({ page }));
  const sumPages = async (job: JobContext) => (await job.runChildren("pages", ocr, pages)).reduce((a, b) => a + b);
  const parent = define(async (job) => [
    ...(await job.runChildren("none", square, [])),
    ...(await job.runChildren("squares", square, [2, 3])),
  ]);
  let numbers = 0;

  assert.deepEqual(await test.run(parent, undefined, { key: "acme" }), [4, 9]);
  const child = test.assertSubmitted(square, 2);
  assert.deepEqual([child.parent?.type, child.key], [parent.type, "acme"]);
  await assert.rejects(
    run(test, (job) => job.runChildren("squares", square, [2, -1])),
    (error) => error instanceof ChildFailed && error.failures[0]?.index === 1,
  );
  await assert.rejects(
    run(test, (job) => job.runChildren("changed", square, [++numbers])),
    /CHILDREN_CHANGED/,
  );
  await assert.rejects(run(test, sumPages), SchedTestError);
  test.stub(ocr, ({ payload }) => payload.page);
  assert.equal(await run(test, sumPages), 500_500);
});

it("a wait gets real or given outcomes", async (t) => {
  const test = start(t);
  const [target, batch] = [await square.submit(3), await sched.openBatch("batch")];
  await square.submit(-1, { batch, id: "a" });
  await batch.close();
  const handler = (job: JobContext) =>
    job.step("wait", async () => {
      const { timedOut, targets } = await job.waitFor({ jobs: [target, "other"], batches: ["batch"] });
      return [timedOut, targets[0]?.result(), ...targets.map(({ status }) => status)];
    });

  const timedOut = await run(test, handler, { outcomes: { other: PENDING } });
  const given = await run(test, handler, { outcomes: { [target.id]: 1, other: new Error(), batch: null } });

  assert.deepEqual(timedOut, [true, 9, "SUCCEEDED", "PENDING", "FAILED"]);
  assert.deepEqual(given, [false, 1, "SUCCEEDED", "FAILED", "SUCCEEDED"]);
  await assert.rejects(run(test, handler), SchedTestError);
});

it("dependents and follow-ups get real or given results", async (t) => {
  const test = start(t);
  const results = define(async (job) => (await job.dependencies()).map((each) => each.result()));
  const after = [await square.submit(2), "old"];

  assert.deepEqual(await test.run(results, undefined, { after, outcomes: { old: 10 } }), [4, 10]);
  assert.equal(await test.run(addOne, undefined, { predecessorResult: 4 }), 5);

  const first = await square.submit(3, { onSuccess: addOne.prepare(undefined), onDead: sendInvoice.prepare(INVOICE) });
  test.assertNotSubmitted(addOne);
  await test.run(first);
  assert.equal(await test.run(test.assertSubmitted(addOne)), 10);
  test.assertNotSubmitted(sendInvoice);

  test.stub(square, new Error("No."));
  const dead = await square.submit(4, { onDead: addOne.prepare(undefined) });
  await assert.rejects(test.run(test.assertSubmitted(square, 4).onDead ?? assert.fail()), JobFailedError);
  await assert.rejects(dead.result(), JobFailedError);
});

it("a call that needs a scheduler fails at once", async (t) => {
  const test = start(t);
  const [handle, batch, worker] = [await square.submit(1), await sched.openBatch("batch"), sched.startWorker()];

  for (const call of [
    () => handle.result(),
    () => handle.cancel(),
    () => handle.watch().next(),
    () => batch.wait(),
    () => sched.previewSchedule({ cron: "@daily" }),
    () => sched.findByUniqueKey("key"),
    () => sched.keys.pause("mail", "acme"),
    () => run(test, () => handle.cancel().catch(() => {})),
  ]) {
    await assert.rejects(call, SchedTestError);
  }

  await worker.stop();
  assert.throws(() => SchedTest.start());
});

it("submissions are rejected as by a real node", async () => {
  const [client, batch] = [new Sched(), "test-mode"];
  const definition = client.job<unknown>("limits", { queue: "test-mode" });
  const others = [{ queue: "test-mode-2" }, { key: "x" }, { priority: 2 }, { maxAttempts: 2 }, { labels: { a: "1" } }];
  const groups: SubmitOptions[][] = [
    [{ delay: "1h" }, { delay: 3_600_000 }, { delay: "2h" }],
    [{ due: "2040-01-01T02:00:00+02:00" }, { due: new Date("2040-01-01") }, { due: new Date("2041-01-01") }],
    [{}, { delay: 0, priority: 3, key: "", labels: {}, delivery: "AT_LEAST_ONCE" }, ...others],
    [{}, { headers: { traceparent: `00-${"1".repeat(32)}-${"1".repeat(16)}-01` } }, { headers: { a: "1" } }],
    [{ retryDelays: ["1m"] }, { retryDelays: [60_000] }, { retryDelays: ["1m"], onDead: definition.prepare(1) }],
    [{ batch }, { batch, delay: "1h" }, { batch, queue: "test-mode-2" }],
  ];
  await client.openBatch(batch);
  const jobs = [
    [Buffer.alloc(262_144), { id: "test-mode" }],
    [Buffer.alloc(262_144), { id: "test-mode" }],
    ["other", { id: "test-mode" }],
    ["я".repeat(32_768), {}],
    [1, { onSuccess: definition.prepare(Buffer.alloc(65_537)) }],
    [1, { headers: Object.fromEntries(Array.from({ length: 33 }, (_, index) => [`h${index}`, ""])) }],
    [1, { headers: { h: "x".repeat(4_096) } }],
    [1, { due: "tomorrow" }],
    [1, { after: [] }],
    ...groups.flatMap((group, index) => group.map((options) => [1, { ...options, id: `test-mode-${index}` }] as const)),
  ] as const;
  const submit = async () => {
    const payloads = jobs.map(([payload]) => payload);
    const error = await definition.submitMany(payloads, (_, index) => jobs[index]?.[1] ?? {}).catch((each) => each);
    assert.ok(error instanceof SubmitManyError);
    return error.results.map((each) =>
      each instanceof SchedError ? [each.reason, each.code] : "duplicate" in each && each.duplicate,
    );
  };

  const test = SchedTest.start();
  const recorded = await submit().finally(() => test.stop());

  assert.deepEqual(recorded, await submit());
});

it("a signal is sent early or by the test, or times out", async (t) => {
  const test = start(t);
  const review = sched.job("review", {}, async (timeout: "3d" | undefined, job) => {
    await job.sleep("cool-off", "1h");
    return job.waitForSignal("approval", { timeout });
  });
  const [early, waiting, expired] = [await review.submit("3d"), await review.submit("3d"), await review.submit("3d")];
  await early.signal("approval", { by: "anna" });
  await sched.signal("elsewhere", "approval");

  assert.deepEqual(await test.run(early), { by: "anna" });
  assert.equal(await test.run(review, "3d", { signals: { approval: false } }), false);
  assert.equal(await test.run(expired, { signals: { approval: PENDING } }), undefined);
  await assert.rejects(test.run(waiting, { signals: { aproval: 1 } }), SchedTestError);
  await waiting.signal("approval", "42");
  await assert.rejects(waiting.signal("approval", 42), { metadata: { cause: "signalled" } });
  assert.equal(await test.run(waiting), "42");
  await assert.rejects(expired.signal("approval"), { metadata: { cause: "finished" } });
  await assert.rejects(test.run(review, undefined, { signals: { approval: PENDING } }), /without a timeout/);
  assert.deepEqual([test.signals("elsewhere"), test.signals(expired)], [{ approval: true }, {}]);
});

it("the limits of steps fail the job", async (t) => {
  const test = start(t);
  const steps = (count: number, size: number) => async (job: JobContext) => {
    for (let i = 0; i < count; i++) await job.step(`s${i}`, () => "x".repeat(size));
  };

  await assert.rejects(run(test, steps(1_001, 0), { resume: false }), /1000 steps/);
  await assert.rejects(run(test, steps(17, 250_000), { resume: false }), /STEPS_TOO_LARGE/);
});
