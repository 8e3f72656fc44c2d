// Signals, sleep, and large payloads and results.
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { ResultError } from "schedclient";
import { connect, eventually, FAST_RETRY, nginx, observe, runJob, SILENT, work } from "./support.js";

describe("signals", { concurrency: 6 }, () => {
  it("a job waits for a signal without a slot or an attempt", async (t) => {
    const { sched } = await connect();
    const review = sched.job("review", {}, async (_, job) => (await job.waitForSignal<{ by: string }>("approval")).by);
    work(t, sched, { slots: 1 });
    const [first, second] = [await review.submit(), await review.submit()];

    await eventually(async () => (await second.get()).suspended);
    const { waitsForSignal, dueAt, attempts } = await second.get();
    await second.signal("approval", { by: "anna" });
    await sched.signal(first.id, "approval", { by: "bert" });

    assert.deepEqual([waitsForSignal, dueAt, attempts], ["approval", undefined, 0]);
    assert.deepEqual([await first.result(), await second.result()], ["bert", "anna"]);
  });

  it("early signals keep their values, and the first for a name wins", async (t) => {
    const { sched, read } = await connect();
    const values = { text: "42", number: 42, false: false, zero: 0, empty: "", large: "é".repeat(131_071) };
    const expected = { ...values, default: true, bare: "yes" };
    const collect = sched.job("collect", FAST_RETRY, async (_, job) => {
      for (const [name, value] of Object.entries(expected)) assert.ok((await job.waitForSignal(name)) === value, name);
    });
    const handle = await collect.submit();

    for (const [name, value] of Object.entries(values)) await handle.signal(name, value);
    await handle.signal("text", "42");
    await handle.signal("default");
    await sched.call("POST", `/v1/jobs/${handle.id}:signal`, { name: "bare", value: "yes" });
    await assert.rejects(handle.signal("text", 42), { reason: "SIGNAL_TOO_LATE" });
    await assert.rejects(handle.signal("null", null), TypeError);
    await assert.rejects(sched.signal(handle.id, "missing", undefined), TypeError);
    assert.deepEqual((await handle.get()).signals, Object.keys(expected));
    work(t, sched);

    await handle.result();
    assert.deepEqual((await read(`jobs/${handle.id}`)).history, []);
  });

  it("no step runs after a wait that was never awaited", async (t) => {
    const { sched } = await connect();
    let isPublished = false;
    const publish = sched.job("publish", FAST_RETRY, async (_, job) => {
      // Unlike `await`, this lets the call end without using its promise.
      await new Promise((ended) => Promise.prototype.then.call(job.waitForSignal("approval"), ended));
      await job.step("publish", () => (isPublished = true));
    });
    const handle = await publish.submit();
    await handle.signal("approval", false);
    work(t, sched);

    await assert.rejects(handle.result(), /'approval' was never awaited/);
    assert.equal(isPublished, false);
  });

  it("a sleep and a timeout each suspend the job once", async (t) => {
    const { sched } = await connect();
    const events: unknown[] = [];

    const { state, attempts } = await runJob(t, sched, async (job) => {
      events.push("start");
      await job.sleep("cool-off", 1_000);
      events.push(await job.waitForSignal("approval", { timeout: "1s" }));
      events.push(await sched.signal("j", "approval").catch((error) => error.metadata.cause));
    });

    assert.deepEqual([state, attempts, events], ["SUCCEEDED", 1, ["start", "start", "start", undefined, "timed_out"]]);
  });

  it("a sleep waits for the upgrade of the cluster without an attempt", async (t) => {
    const rejection = JSON.stringify({ code: 9, reason: "FEATURE_NOT_ENABLED", message: "No." });
    const { sched, read } = await observe(t, ({ body, response, pass }) =>
      body.sleep ? response.writeHead(400).end(rejection) : pass(),
    );

    const { attempts } = await runJob(t, sched, (job) => job.sleep("nap", "1h"), { until: "SCHEDULED" });

    assert.deepEqual([attempts, (await read("jobs/j")).history[0].outcome], [0, "UNSUPPORTED"]);
  });

  it("payloads and results of 256 KiB pass nginx, and a larger result warns", async (t) => {
    const warnings: string[] = [];
    const logger = { ...SILENT, warn: (line: string) => void warnings.push(line) };
    const { sched } = await connect({ endpoints: [await nginx()], logger });
    const text = '"'.repeat(131_000);
    const repeat = sched.job("repeat", {}, ([text, times]: [string, number]) => text.repeat(times));
    work(t, sched, { slots: 8 });

    const [large, ...fitting] = await repeat.submitMany([2, 1, 1, 1, 1, 1, 1, 1].map((times) => [text, times]));

    for (const handle of fitting) assert.ok((await handle.result()) === text);
    await assert.rejects(async () => large?.result(), ResultError);
    assert.match(warnings.join("\n"), /^[^\n]*524002[^\n]*262144[^\n]*$/);
  });
});
