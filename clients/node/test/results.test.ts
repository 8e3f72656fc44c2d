import assert from "node:assert/strict";
import { once } from "node:events";
import { describe, it } from "node:test";
import { Fail, JobFailedError, ResultError } from "schedclient";
import { connect, deferred, eventually, type Json, proxy, work } from "./support.js";

describe("results", { concurrency: 4 }, () => {
  it("every JSON value survives as payload and as result", async (t) => {
    const { sched, read } = await connect();
    const echo = sched.job("echo", {}, (payload: unknown) => payload);
    const values = ["text", "5", "", '{"a":1}', "\x7f\ud800", 5, false, null, [1], { a: { b: "я" } }, undefined];
    work(t, sched);

    const handles = await echo.submitMany(values);

    assert.deepEqual(await Promise.all(handles.map((handle) => handle.result())), values);
    const stored = await read(`jobs/${handles[0]?.id}`);
    assert.deepEqual([stored.payload, stored.content_type, stored.result], ['"text"', "application/json", '"text"']);
  });

  it("text, bytes and payloads without a content type reach the handler", async (t) => {
    const { sched } = await connect();
    const job = sched.job("t", {}, (payload: unknown) => (Buffer.isBuffer(payload) ? [...payload] : payload));
    work(t, sched);
    await sched.call("POST", "/v1/jobs", { id: "raw", type: "t", payload: { a: 1 } });

    assert.equal(await (await job.submit("a,b", { contentType: "text/csv" })).result(), "a,b");
    assert.deepEqual(await (await job.submit(Uint8Array.of(0, 255))).result(), [0, 255]);
    assert.deepEqual(await (await job.submit(Uint8Array.of(65))).result(), [65]);
    assert.deepEqual(await job.result("raw"), { a: 1 });
  });

  it("text and bytes that look like JSON reach the handler unchanged", async (t) => {
    const { sched } = await connect();
    const job = sched.job("t", { headers: { payload: "}" } }, (payload: unknown) => `${payload}`);
    const texts = ['{ "payload": [1.0, "]\\"\\\\"], "id": 12345678901234567890 }', "payload", "[ ]", ' {"a": 1}\n'];
    const asBytes = await job.submitMany(texts.map((text) => Buffer.from(text)));
    const asText = await job.submitMany(texts, { contentType: "text/plain" });
    work(t, sched, { slots: 8 });

    const results = await Promise.all([...asBytes, ...asText].map((handle) => handle.result()));

    assert.deepEqual(results, [...texts, ...texts]);
  });

  it("payloads and results are UTF-8 without escapes", async (t) => {
    const { sched } = await connect();
    const cut = sched.job("cut", {}, (name: string) => ({ name: name.slice(0, 2_000) }));
    work(t, sched);

    assert.deepEqual(await (await cut.submit("я".repeat(20_000))).result(), { name: "я".repeat(2_000) });
  });

  it("a job succeeds once even if its result is too large or not JSON", async (t) => {
    const { sched } = await connect();
    const cycle: Json = {};
    cycle.cycle = cycle;
    const values = [
      12n,
      cycle,
      new Map(),
      { at: new Date(Number.NaN) },
      { error: new Error("e") },
      "x".repeat(300_000),
      "x".repeat(10_000_000),
    ];
    const job = sched.job("t", {}, (index: number) => values[index]);
    work(t, sched);

    for (const handle of await job.submitMany(values.keys())) {
      const { state, attempts } = await handle.wait();
      assert.deepEqual([state, attempts], ["SUCCEEDED", 1]);
      await assert.rejects(handle.result(), ResultError);
    }
  });

  it("a signal ends only the wait, and a cancelled job has no result", async () => {
    const handle = await (await connect()).sched.job("t").submit();
    const signal = AbortSignal.timeout(50);

    await assert.rejects(handle.result({ signal }), { name: "TimeoutError" });
    await assert.rejects(handle.watch({ signal }).next(), { name: "TimeoutError" });
    assert.equal((await handle.get()).state, "READY");

    await handle.cancel();
    await assert.rejects(handle.result(), { name: "JobFailedError", state: "CANCELLED" });
  });

  it("watch reports progress and the final state, and resumes a broken stream", async (t) => {
    let streams = 0;
    const url = await proxy(t, async ({ path, response, upstream, pass }) => {
      if (!path.endsWith(":watch") || ++streams > 1) return pass();
      const received = await upstream();
      response.write((await once(received, "data"))[0], () => response.destroy());
      received.destroy();
    });
    const { sched, client } = await connect();
    const seen = deferred();
    const job = sched.job("t", {}, async (_, job) => {
      job.progress(40.5, "rows");
      await seen.promise;
    });
    const handle = await client({ endpoints: [url] }).submit(job.type);

    const updates = [];
    for await (const update of handle.watch()) {
      if (updates.push(update) === 1) work(t, sched);
      if (update.progress) seen.resolve();
    }

    const running = updates.find(({ progress }) => progress);
    assert.deepEqual([running?.progress, running?.attempts], [{ percent: 40, note: "rows" }, 1]);
    assert.deepEqual([updates[0]?.state, updates.at(-1)?.state, handle.state], ["READY", "SUCCEEDED", "SUCCEEDED"]);
    assert.ok(streams >= 2);
  });

  it("a wait outlasts an outage that is longer than the client's timeout", async (t) => {
    let failures = 0;
    const url = await proxy(t, ({ request, response, pass }) =>
      request.url?.includes("wait=") && ++failures < 4 ? response.destroy() : pass(),
    );
    const { sched, client } = await connect();
    const { id } = await sched.job("t", {}, () => 7).submit();
    work(t, sched);

    assert.equal(await client({ endpoints: [url], timeout: 0 }).result(id), 7);
  });

  it("a follow-up reads the result or the failure of its predecessor", async (t) => {
    const { sched } = await connect();
    const [afterSuccess, afterFailure] = [deferred<string>(), deferred<unknown>()];
    const first = sched.job("first", {}, (fails: boolean) => {
      if (fails) throw new Fail("no stock");
      return { long: "x".repeat(3_000) };
    });
    const next = sched.job("next", {}, (_, job) => {
      try {
        afterSuccess.resolve(job.predecessorResult(first).long);
      } catch (error) {
        afterFailure.resolve(error);
      }
    });
    work(t, sched);

    await first.submitMany([false, true], { onSuccess: next.prepare(), onDead: next.prepare() });

    assert.equal(await afterSuccess.promise, "x".repeat(3_000));
    const failure = await afterFailure.promise;
    assert.ok(failure instanceof JobFailedError);
    assert.deepEqual([failure.state, failure.error], ["DEAD", "no stock"]);
  });

  it("a batch finishes with the jobs that its jobs add, and can be filled again", async (t) => {
    const { sched, list } = await connect();
    const leaf = sched.job("leaf", {}, () => {});
    const root = sched.job("root", {}, async (name: string, job) => {
      await leaf.submit(undefined, { batch: job.batch, id: `${name}-leaf` });
    });
    const fill = async () => {
      const batch = await sched.openBatch("a b?", { onSuccess: sched.job("report", { queue: "idle" }).prepare() });
      return (await root.submitMany(["x", "y"], (id) => ({ batch, id }))).map(({ duplicate }) => duplicate);
    };
    assert.deepEqual([...(await fill()), ...(await fill())], [false, false, true, true]);
    const batch = await sched.batch("a b?");
    await batch.close();

    const states = [];
    for await (const { state } of batch.watch()) if (states.push(state) === 1) work(t, sched);

    assert.deepEqual([states[0], states.at(-1)], ["CLOSED", "DONE"]);
    const counts = { jobs: 4, unfinished: 0, finished: true, counts: { SUCCEEDED: 4 } };
    const expected = { name: "a b?", state: "DONE", ...counts, failed: false, awaitedBy: [] };
    assert.deepEqual(await batch.wait(), expected);
    await eventually(async () => (await list("type=report"))[0]);
  });

  it("cancelling a batch cancels its jobs", async () => {
    const { sched } = await connect();
    const batch = await sched.openBatch("b");
    const handle = await sched.job("t").submit(undefined, { batch, id: "1" });

    await batch.cancel();

    assert.deepEqual([(await batch.wait()).state, (await handle.wait()).state], ["BATCH_CANCELLED", "CANCELLED"]);
  });
});
