// A suspension or a stop ends an attempt without running the handler's error handling.
import assert from "node:assert/strict";
import { once } from "node:events";
import { describe, it } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Fail } from "schedclient";
import { connect, eventually, ignore, type Json, runJob, SILENT, work } from "./support.js";

class Pool {
  free = 2;
  readonly #waiting: (() => void)[] = [];

  async acquire(): Promise<void> {
    if (this.free-- <= 0) await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  release(): void {
    this.free++;
    this.#waiting.shift()?.();
  }
}

describe("interruptions", { concurrency: 6 }, () => {
  it("a suspension skips catch and finally, runs the cleanups in reverse, and settles the middleware", async (t) => {
    const { sched, read } = await connect();
    const events: string[] = [];
    const child = sched.job("child", {}, ignore);
    sched.onRun((job, next) => next().catch((error) => job.type === "handler" && events.push(error.name)));

    const { state } = await runJob(t, sched, async (job) => {
      job.onAttemptEnd(() => events.push(`first ${job.signal.aborted}`));
      job.onAttemptEnd(() => Promise.resolve().then(() => events.push("second")));
      await job
        .runChildren("g", child, [undefined])
        .catch(() => events.push("refund"))
        .finally(() => events.push("finally"));
    });

    assert.equal(state, "SUCCEEDED");
    assert.deepEqual(events, ["second", "first true", "Suspended", "finally", "second", "first false"]);
    assert.equal((await read("jobs/j")).history[0].error, undefined);
  });

  it("a pool of two connections lasts through 100 suspensions", async (t) => {
    const { sched } = await connect();
    const pool = new Pool();
    const child = sched.job("child", {}, ignore);
    let starts = 0;
    const parent = sched.job("parent", {}, async (_: number, job) => {
      await pool.acquire();
      job.onAttemptEnd(() => pool.release());
      starts++;
      await job.runChildren("g", child, [undefined]);
    });
    work(t, sched, { slots: 10 });

    const handles = await parent.submitMany([...Array(100).keys()]);
    for (const handle of handles) await handle.result();

    assert.deepEqual([starts, pool.free], [200, 2]);
  });

  it("a stop that makes a step throw does not reach the handler", async (t) => {
    const { sched } = await connect();
    const events: string[] = [];
    const checkout = sched.job("checkout", {}, async (_, job) => {
      job.onAttemptEnd(() => events.push("cleanup"));
      const charge = async () => {
        void worker.stop();
        await once(job.signal, "abort");
        throw new Error("The connection was closed.");
      };
      await job.step("charge", charge).catch(() => events.push("refund"));
    });
    const worker = work(t, sched);
    const handle = await checkout.submit();

    await worker.done;

    const { state, attempts } = await handle.get();
    assert.deepEqual([state, attempts, events], ["READY", 0, ["cleanup"]]);
  });

  it("a step that returns after a stop is not finished, and is recorded on its job", async (t) => {
    const { sched, read } = await connect();
    const checkout = sched.job("checkout", {}, (_, job) =>
      job.step("charge", () => {
        void worker.stop();
        return sleep(3_600_000, undefined, { signal: job.signal }).catch(() => "refunded");
      }),
    );
    const worker = work(t, sched);
    const { id } = await checkout.submit();

    await worker.done;

    const { state, steps = [], history } = await read(`jobs/${id}`);
    assert.deepEqual([state, steps], ["READY", []]);
    assert.match(history[0].error, /went on/);
  });

  it("a cleanup that throws is logged, and changes neither the outcome nor the other cleanups", async (t) => {
    const events: string[] = [];
    const { sched } = await connect({ logger: { ...SILENT, error: (line) => void events.push(line) } });

    const { state } = await runJob(t, sched, (job) => {
      job.onAttemptEnd(() => events.push("other"));
      job.onAttemptEnd(() => assert.fail("broken"));
    });

    assert.equal(state, "SUCCEEDED");
    assert.match(events.join(), /broken.*,other$/s);
  });

  it("a handler that goes on from a race is recorded on its job", async (t) => {
    const { sched, read } = await connect();
    const child = sched.job("child", {}, ignore);

    await runJob(t, sched, async (job) => {
      const timeout = sleep(3_600_000, undefined, { signal: job.signal, ref: false });
      await Promise.race([job.runChildren("g", child, [undefined]), timeout]).catch(() => {
        throw new Fail("Refunded.");
      });
    });

    await eventually(async () => (await read("jobs/j")).history.some(({ error }: Json) => /went on/.test(error)));
  });
});
