// Dependencies, and steps that wait for existing jobs.
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Fail, type JobAbortedError, type JobContext, type Sched, type SchedError, type StopReason } from "schedclient";
import {
  connect,
  deferred,
  eventually,
  ignore,
  type Json,
  observe,
  runJob,
  SILENT,
  savedSteps,
  work,
} from "./support.js";

async function submitCancelled(sched: Sched, ...ids: string[]): Promise<string[]> {
  for (const id of ids) await (await sched.job("slow").submit(undefined, { id, delay: "1h" })).cancel();
  return ids;
}

describe("waits", { concurrency: 6 }, () => {
  it("a suspended job frees its slot, and its handler's outcome is ignored", async (t) => {
    const warnings: string[] = [];
    const { sched } = await connect({ logger: { ...SILENT, warn: (line: string) => void warnings.push(line) } });
    const target = sched.job("target", {}, (fails: boolean) => (fails ? Promise.reject(new Fail("no")) : 7));
    const waiter = sched.job("waiter", {}, async (_, job) => {
      const jobs = await job.step("submit", () => target.submitMany([false, true]));
      return job.step("collect", async () => {
        const [good, bad] = (await job.waitFor({ jobs }).catch(() => assert.fail("This error is ignored."))).targets;
        assert.throws(() => bad?.result());
        return [good?.result(target), bad?.status, bad?.error, job.attempt];
      });
    });
    work(t, sched, { slots: 1 });

    assert.deepEqual(await (await waiter.submit()).result(), [7, "FAILED", "no", 1]);
    assert.deepEqual(warnings, []);
  });

  it("a wait ends at its timeout", async (t) => {
    const { sched } = await connect();
    const slow = await sched.job("slow").submit(undefined, { delay: "1h" });
    const waiter = sched.job("t", {}, (_, job) =>
      job.step("wait", async () => {
        if (job.cursor === undefined) await job.saveCursor("submitted");
        const { timedOut, targets } = await job.waitFor({ jobs: [slow], timeout: "1h" });
        return [job.cursor, timedOut, targets[0]?.status];
      }),
    );
    const handle = await waiter.submit();
    work(t, sched);

    await eventually(async () => (await handle.get()).suspended);
    assert.deepEqual((await handle.get()).waitsFor, [{ job: slow.id, batch: undefined, status: "PENDING" }]);
    assert.deepEqual((await slow.get()).awaitedBy, [handle.id]);
    await handle.reschedule();

    assert.deepEqual(await handle.result(), ["submitted", true, "PENDING"]);
  });

  it("a step that is suspended has its signal aborted, and is not finished", async (t) => {
    const { sched } = await connect();
    const slow = await sched.job("slow").submit(undefined, { delay: "1h" });
    const stopped = deferred<StopReason>();
    const job = sched.job("t", {}, async (_, job) => {
      const wait = () => job.waitFor({ jobs: [slow] }).catch(ignore);
      job.onAttemptEnd(() => stopped.resolve((job.signal.reason as JobAbortedError).reason));
      await job.step("a", wait);
    });
    work(t, sched);

    const handle = await job.submit();

    assert.equal(await stopped.promise, "SUSPENDED");
    assert.deepEqual((await handle.get()).steps, [{ name: "a", state: "WAITING" }]);
  });

  const mistakes: Record<string, (job: JobContext, jobs: string[]) => unknown> = {
    twice: (job, jobs) => job.waitFor({ jobs }).then(() => job.waitFor({ jobs })),
    "runChildren()": (job, jobs) => job.waitFor({ jobs: jobs.splice(0, 1) }).then(ignore),
    WaitOutcome: (job, jobs) => job.waitFor({ jobs }),
  };
  for (const [mentioned, mistake] of Object.entries(mistakes)) {
    it(`a mistake with a wait fails the job permanently: ${mentioned}`, async (t) => {
      const { sched } = await connect();
      const jobs = await submitCancelled(sched, "x", "y");

      const job = await runJob(t, sched, (job) => job.step("a", () => mistake(job, jobs)).catch(ignore));

      assert.deepEqual([job.state, job.attempts], ["DEAD", 1]);
      assert.ok(job.error?.includes(mentioned), job.error);
    });
  }

  it("a save keeps the wait until its outcome was returned in the requested order", async (t) => {
    const { sched, saves } = await observe(t);
    const jobs = await submitCancelled(sched, "x", "y");

    await runJob(t, sched, (job) =>
      job.step("a", async () => {
        await job.saveCursor(1);
        const { targets } = await job.waitFor({ jobs: jobs.reverse() });
        await job.saveCursor(2);
        return targets.map(({ job }) => job).join();
      }),
    );

    assert.equal(savedSteps(saves).join(), 'a started 1,a waiting 1,a waiting 1,a started 2,a finished "x,y"');
  });

  for (const succeeds of [true, false]) {
    it(`a failed step waits again only if a target did not succeed (succeeds: ${succeeds})`, async (t) => {
      const { sched, saves } = await observe(t);
      const jobs = [await sched.job("t", {}, () => succeeds || Promise.reject(new Fail("no"))).submit()];

      const { state, attempts } = await runJob(t, sched, (job) =>
        job.step("a", () => job.waitFor({ jobs }).then(() => assert.fail("Not now."))),
      );

      assert.deepEqual([state, attempts, saves.filter(({ wait }) => wait).length], ["DEAD", 2, succeeds ? 1 : 2]);
    });
  }

  it("a waiting step waits again after an inserted step has waited", async (t) => {
    const { sched } = await connect();
    await submitCancelled(sched, "x", "y");
    const handler = async (job: JobContext) => {
      const wait = (id: string) => async () => [job.cursor, (await job.waitFor({ jobs: [id] })).targets[0]?.job];
      assert.deepEqual(await job.step("new", wait("x")), [null, "x"]);
      assert.deepEqual(await job.step("old", wait("y")), [3, "y"]);
    };

    const { state, error } = await runJob(t, sched, handler, { state: '{"steps":[["old","waiting",3]]}' });

    assert.deepEqual([state, error], ["SUCCEEDED", undefined]);
  });

  it("a waiting step waits again if the cluster has no outcome", async (t) => {
    const { sched } = await connect();
    const jobs = await submitCancelled(sched, "x");
    const handler = (job: JobContext) =>
      job.step("a", async () => assert.equal((await job.waitFor({ jobs })).targets[0]?.status, "CANCELLED"));

    const { state, error } = await runJob(t, sched, handler, { state: '{"steps":[["a","waiting"]]}' });

    assert.deepEqual([state, error], ["SUCCEEDED", undefined]);
  });

  it("a dependent reads the outcomes of its jobs and batches", async (t) => {
    const { sched } = await connect();
    const last = sched.job("last", {}, async (_, job) => {
      const dependencies = await job.dependencies();
      return dependencies.map((each) => `${each.job ?? each.batch} ${each.status}`);
    });
    const first = await sched.job("first").submit(undefined, { id: "a", delay: "1h" });
    await (await sched.openBatch("b")).close();

    const handle = await last.submit(undefined, {
      after: { jobs: [first], batches: ["b"] },
      onDependencyFailure: "RUN",
    });
    assert.equal(handle.state, "SCHEDULED");
    await first.cancel();
    work(t, sched);

    assert.deepEqual(await handle.result(), ["a CANCELLED", "b SUCCEEDED"]);
  });

  it("the result of a deleted dependency cannot be read", async (t) => {
    const { sched } = await connect();
    await sched.job("first", {}, () => 7).submit(undefined, { id: "a" });
    const last = sched.job("last", { maxAttempts: 1 }, async (_, job) => {
      await sched.call("POST", "/v1/jobs:delete", { ids: ["a"] });
      const [dependency] = await job.dependencies();
      assert.throws(() => dependency?.result(), { name: "ResultError" });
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
