import assert from "node:assert/strict";
import { json } from "node:stream/consumers";
import { describe, it } from "node:test";
import { Fail, type JobAbortedError, type SchedError, type StepContext, type StopReason } from "schedclient";
import { connect, deferred, eventually, type Json, proxy, SILENT, work } from "./support.js";

describe("resumable jobs", { concurrency: 6 }, () => {
  it("each attempt receives the last save unchanged", async (t) => {
    const { client } = await connect();
    const numbers: number[] = [];
    const url = await proxy(t, async ({ path, body, response, upstream, pass }) => {
      if (!path.endsWith("/state") || numbers.push(body.number) > 1) return pass();
      (await upstream()).resume();
      response.destroy();
    });
    const sched = client({ urls: [url] });
    const states = ["7", { é: [1.5, null] }, 0, null, "\x7f"];
    const received: unknown[] = [];
    const job = sched.job("t", { retry: { delays: [1] } }, async (_, job) => {
      if (received.push(job.savedState) > states.length) return;
      await Promise.all([job.save("replaced"), job.save(states[job.attempt - 1])]);
      throw new Error("Not now.");
    });
    work(t, sched);

    await (await job.submit()).result();

    assert.deepEqual(received, [undefined, ...states]);
    assert.deepEqual(numbers.slice(0, 4), [1, 1, 2, 1]);
  });

  it("a redelivered lease continues its save numbers", async (t) => {
    const { sched: direct, client } = await connect();
    let isRedelivery = false;
    const url = await proxy(t, async ({ path, response, upstream, pass }) => {
      if (!path.endsWith(":poll") || isRedelivery) return pass();
      const { jobs } = (await json(await upstream())) as Json;
      await direct.call("POST", `/v1/leases/${jobs[0].lease}/state`, { number: 5, state: "1" });
      isRedelivery = true;
      response.destroy();
    });
    const sched = client({ urls: [url] });
    const job = sched.job("t", { retry: { maxAttempts: 2, delays: [1] } }, async (_, job) => {
      await job.save(2);
      return [job.savedState, (await (await direct.handle(job.id)).get()).savedState];
    });
    const handle = await job.submit();
    work(t, sched);

    assert.deepEqual(await handle.result(), [1, 2]);
  });

  for (const force of [false, true]) {
    it(`a save stops the handler of a cancelled job (force: ${force})`, async (t) => {
      const { sched } = await connect();
      const stopped = deferred<StopReason>();
      const job = sched.job("t", {}, async (_, job) => {
        await (await sched.handle(job.id)).cancel({ force });
        await job.save(1).catch((error: JobAbortedError) => stopped.resolve(error.reason));
      });
      work(t, sched, { heartbeatInterval: "5s" });

      await job.submit();

      assert.equal(await stopped.promise, force ? "LEASE_LOST" : "CANCELLED");
    });
  }

  it("a stopping worker releases a job at its next save", async (t) => {
    const { sched } = await connect();
    const [started, stopping] = [deferred(), deferred()];
    const job = sched.job("t", {}, async (_, job) => {
      started.resolve();
      await stopping.promise;
      await job.save({ row: 5 }, { step: "load" });
    });
    const worker = work(t, sched, { shutdownTimeout: "1h" });
    const handle = await job.submit();
    await started.promise;

    await Promise.all([worker.stop(), stopping.resolve()]);

    const { state, attempts, savedState, step } = await handle.get();
    assert.deepEqual([state, attempts, savedState, step], ["READY", 0, { row: 5 }, "load"]);
  });

  it("a rejected save throws the cluster's error", async (t) => {
    const { sched } = await connect();
    const job = sched.job("t", { retry: { maxAttempts: 1 } }, async (_, job) => {
      await assert.rejects(job.save(1), { reason: "INVALID_STATE" });
    });
    work(t, sched);

    assert.equal((await (await job.submit()).wait()).state, "SUCCEEDED");
  });

  it("a suspended job frees its slot, and its handler's outcome is ignored", async (t) => {
    const warnings: string[] = [];
    const { sched } = await connect({ logger: { ...SILENT, warn: (line: string) => void warnings.push(line) } });
    const child = sched.job("child", {}, (fails: boolean) => (fails ? Promise.reject(new Fail("no")) : 7));
    const parent = sched.job("parent", {}, async (_, job) => {
      const jobs = await child.submitMany([false, true], (fails) => ({ child: { of: job, name: `${fails}` } }));
      if (!job.savedState) await job.suspend(true, { jobs }).catch(() => assert.fail("This error is ignored."));
      const [good, bad] = (await job.waitOutcome()).targets;
      assert.throws(() => bad?.result());
      return [good?.result(child), bad?.status, bad?.error, job.attempt, jobs[0]?.duplicate];
    });
    work(t, sched, { concurrency: 1 });

    assert.deepEqual(await (await parent.submit()).result(), [7, "FAILED", "no", 1, true]);
    assert.deepEqual(warnings, []);
  });

  it("a wait ends at its timeout, and cannot be repeated without a save", async (t) => {
    const { sched } = await connect();
    const slow = await sched.job("slow").submit(undefined, { delay: "1h" });
    const seen: unknown[] = [];
    const run = async (step: StepContext) => {
      if (step.cursor === undefined) await step.save("submitted");
      const { timedOut, targets } = await step.waitFor({ jobs: [slow], timeout: "1h" });
      await assert.rejects(step.waitFor({ jobs: [slow] }), { name: "Error" });
      seen.push(step.cursor, timedOut, targets[0]?.status);
    };
    const handle = await sched.job("t", {}, (_, job) => job.runSteps([{ name: "wait", run }])).submit();
    work(t, sched);

    await eventually(async () => (await handle.get()).suspended);
    assert.deepEqual((await handle.get()).waitsFor, [{ job: slow.id, batch: undefined, status: "PENDING" }]);
    assert.deepEqual((await slow.get()).awaitedBy, [handle.id]);
    await handle.reschedule();
    await handle.result();

    assert.deepEqual(seen, ["submitted", true, "PENDING"]);
  });

  it("a step that swallows its suspension is asked to stop, and is not finished", async (t) => {
    const { sched } = await connect();
    const slow = await sched.job("slow").submit(undefined, { delay: "1h" });
    const stopped = deferred<StopReason>();
    const run = (step: StepContext) => step.waitFor({ jobs: [slow] }).catch(() => {});
    const job = sched.job("t", {}, async (_, job) => {
      await job.runSteps([{ name: "a", run }]).catch((error: JobAbortedError) => stopped.resolve(error.reason));
    });
    work(t, sched);

    await job.submit();

    assert.equal(await stopped.promise, "SUSPENDED");
  });

  it("a step with a cursor continues before an inserted step, and cannot save after it has returned", async (t) => {
    const { sched } = await connect();
    const job = sched.job("t", { retry: { maxAttempts: 2, delays: [1] } }, async (_, job) => {
      if (job.attempt === 1) await job.save({ done: [], step: "b", cursor: 0 }).then(() => assert.fail("Not now."));
      const ran: StepContext[] = [];
      await job.runSteps(["a", "b"].map((name) => ({ name, run: (step: StepContext) => ran.push(step) })));
      for (const step of ran) await assert.rejects(step.save(1), { name: "Error" });
      return ran.map(({ name, cursor }) => `${name} ${cursor}`);
    });
    work(t, sched);

    assert.deepEqual(await (await job.submit()).result(), ["b 0", "a undefined"]);
  });

  it("a resumed wait survives a save, follows its targets, and is discarded if its step fails", async (t) => {
    const { sched } = await connect();
    const slow = sched.job("slow");
    for (const id of ["x", "y"]) await (await slow.submit(undefined, { id, delay: "1h" })).cancel();
    const targets = [["x"], ["x", "y"], ["y", "x"]];
    const run = async (step: StepContext) => {
      await step.save(1);
      const outcome = await step.waitFor({ jobs: targets.shift() ?? [] });
      throw new Fail(outcome.targets.map(({ job }) => job).join());
    };
    const handle = await sched.job("t", {}, (_, job) => job.runSteps([{ name: "a", run }])).submit();
    work(t, sched);

    assert.equal((await handle.wait()).error, "y,x");
    assert.deepEqual((await handle.get()).savedState, { done: [], step: "a", cursor: 1, waiting: false });
  });

  it("a state without a matching step fails the attempt", async (t) => {
    const { sched } = await connect();
    const job = sched.job("t", { retry: { maxAttempts: 2, delays: [1] } }, async (state: unknown, job) => {
      if (job.attempt === 2) return job.runSteps([{ name: "new", run: () => {} }]);
      await job.save(state);
      throw new Error("Not now.");
    });
    work(t, sched);

    for (const handle of await job.submitMany([{ done: [], step: "removed" }, 5])) {
      const { state, error } = await handle.wait();
      assert.equal(state, "DEAD");
      assert.ok(error?.includes(`schedctl job requeue ${handle.id} --start-over`), error);
    }
  });

  it("a dependent reads the outcomes of its jobs and batches", async (t) => {
    const { sched } = await connect();
    const last = sched.job("last", {}, async (_, job) => {
      const parents = await job.parents();
      return parents.map((each) => `${each.job ?? each.batch} ${each.status}`);
    });
    const first = await sched.job("first").submit(undefined, { id: "a", delay: "1h" });
    await (await sched.openBatch("b")).close();

    const handle = await last.submit(undefined, { after: { jobs: [first], batches: ["b"], onFailure: "RUN" } });
    assert.equal(handle.state, "SCHEDULED");
    await first.cancel();
    work(t, sched);

    assert.deepEqual(await handle.result(), ["a CANCELLED", "b SUCCEEDED"]);
  });

  it("the result of a deleted parent cannot be read", async (t) => {
    const { sched } = await connect();
    await sched.job("first", {}, () => 7).submit(undefined, { id: "a" });
    const last = sched.job("last", { retry: { maxAttempts: 1 } }, async (_, job) => {
      await sched.call("POST", "/v1/jobs:delete", { ids: ["a"] });
      const [parent] = await job.parents();
      assert.throws(() => parent?.result(), { name: "ResultError" });
    });
    work(t, sched);

    assert.equal((await (await last.submit(undefined, { after: ["a"] })).wait()).state, "SUCCEEDED");
  });

  it("the dependent of a rejected job is not sent in a later request", async () => {
    const { sched } = await connect();
    await sched.job("old").submit(undefined, { id: "a" });

    // The invalid job fails the request, which is then sent in halves.
    const options = [{ id: "a" }, { id: "x", due: "soon" }, { id: "b", after: ["a"] }, { after: ["b"] }];
    const { results } = await sched
      .job<number>("t")
      .submitMany([0, 1, 2, 3], (_, index) => options[index] as Json)
      .catch((error: Json) => error);

    const reasons = results.map(({ reason }: SchedError) => reason);
    assert.deepEqual(reasons, ["JOB_ID_REUSED", "INVALID_FIELD", "JOB_NOT_FOUND", "JOB_NOT_FOUND"]);
  });
});
