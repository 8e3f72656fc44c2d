// The rules of steps. See docs/reference/state-machine.md#steps.
import assert from "node:assert/strict";
import { json } from "node:stream/consumers";
import { describe, it } from "node:test";
import type { JobAbortedError, JobContext, SchedError, StopReason } from "schedclient";
import {
  connect,
  deferred,
  FAST_RETRY,
  ignore,
  type Json,
  nginx,
  observe,
  proxy,
  runJob,
  SILENT,
  savedSteps,
  work,
} from "./support.js";

const fails = () => assert.fail("Not now.");

describe("steps", { concurrency: 6 }, () => {
  it("a finished step returns its stored value without running", async (t) => {
    const { sched, saves } = await observe(t);
    const received: unknown[] = [];
    let runs = 0;

    const { state } = await runJob(t, sched, async (job) => {
      const value = await job.step("value", async () => ({ é: ++runs, at: new Date(0) }));
      received.push([{ ...value }, await job.step("null", () => null), await job.step("none", () => void ++runs)]);
      value.é = 9;
      if (received.length === 1) fails();
    });

    assert.deepEqual([state, runs], ["SUCCEEDED", 2]);
    assert.deepEqual(received, Array(2).fill([{ é: 1, at: "1970-01-01T00:00:00.000Z" }, null, undefined]));
    const value = 'value finished {"é":1,"at":"1970-01-01T00:00:00.000Z"}';
    assert.deepEqual(savedSteps(saves), [value, "null finished null", "none finished"]);
  });

  it("each attempt receives the last cursor, and progress renews the attempts", async (t) => {
    const { sched, saves } = await observe(t, async ({ path, response, upstream, pass }) => {
      if (!path.endsWith("/steps") || saves.length > 1) return pass();
      (await upstream()).resume();
      response.destroy();
    });
    const cursors = ["7", { é: [1.5, null] }, 0, null, "\x7f"];
    const received: unknown[] = [];

    const { state } = await runJob(t, sched, (job) =>
      job.step("load", async () => {
        if (received.push(job.cursor) > cursors.length) return;
        await Promise.all([job.saveCursor("replaced"), job.saveCursor(cursors[received.length - 1])]);
        fails();
      }),
    );

    assert.deepEqual([state, received], ["SUCCEEDED", [undefined, ...cursors]]);
    const sent = saves.slice(0, 5).map((save) => `${save.number} ${"step" in save}`);
    assert.deepEqual(sent, ["1 false", "1 false", "2 true", "3 true", "1 true"]);
  });

  it("a redelivered lease continues its save numbers", async (t) => {
    const { sched: direct, client } = await connect();
    let isRedelivery = false;
    const url = await proxy(t, async ({ path, response, upstream, pass }) => {
      if (!path.endsWith(":poll") || isRedelivery) return pass();
      const { jobs } = (await json(await upstream())) as Json;
      await direct.call("POST", `/v1/leases/${jobs[0].lease}/steps`, {
        number: 5,
        step: { name: "a", state: "STEP_FINISHED", value: "1" },
      });
      isRedelivery = true;
      response.destroy();
    });
    const sched = client({ endpoints: [url] });
    const job = sched.job("t", FAST_RETRY, async (_, job) => {
      const values = [await job.step("a", () => 0), await job.step("b", () => 2)];
      return [values, (await direct.get(job.id)).steps.map(({ name, state }) => `${name} ${state}`)];
    });
    const handle = await job.submit();
    work(t, sched);

    assert.equal((await handle.result()).join(), "1,2,a FINISHED,b FINISHED");
  });

  it("a step that throws can be tried again under its name, and the context can be copied", async (t) => {
    const { sched } = await connect();

    const { state, attempts } = await runJob(t, sched, async (job) => {
      await assert.rejects(job.step("a", fails));
      assert.deepEqual([await job.step("a", () => 1), await { ...job }.step("b", () => 2)], [1, 2]);
    });

    assert.deepEqual([state, attempts], ["SUCCEEDED", 1]);
  });

  it("a job of 1.0.0-rc.2 continues, and a new step before its stored steps warns", async (t) => {
    const warnings: string[] = [];
    const logger = { ...SILENT, warn: (line: string) => void warnings.push(line) };
    const { sched, saves } = await observe(t, undefined, { logger });
    const unknown = '["gone","done",{"n":[1.10,12345678901234567890],"1":"]\\",:"}]';
    const cursors: unknown[] = [];
    const handler = async (job: JobContext) => {
      for (const name of ["inserted", "also", "b"]) await job.step(name, () => void cursors.push(job.cursor));
    };

    await runJob(t, sched, handler, { state: `{"steps":[${unknown},["b","started",0]]}` });

    assert.deepEqual(cursors, [undefined, undefined, 0]);
    assert.deepEqual(savedSteps(saves), ["inserted finished", "also finished", "b finished"]);
    assert.equal(warnings.length, 1);
    assert.match(`${warnings}`, /'inserted'.*'gone', 'b'/);
  });

  for (const [saved, cursor] of [
    ['{"done":["a"],"step":"b","cursor":{"n":7},"waiting":false}', { n: 7 }],
    ['{"done":["a"],"step":"b","cursor":0}', 0],
    ['{"done":["a"],"step":"b","cursor":null}', undefined],
  ] as const) {
    it(`a job of 1.0.0-rc.1 keeps its finished steps and its cursor: ${saved}`, async (t) => {
      const { sched, saves } = await observe(t);
      const ran: unknown[] = [];
      const handler = async (job: JobContext) => {
        for (const name of ["a", "b"]) await job.step(name, () => void ran.push([name, job.cursor]));
      };

      await runJob(t, sched, handler, { state: saved });

      assert.deepEqual(ran, [["b", cursor]]);
      assert.deepEqual(savedSteps(saves), ["b finished"]);
    });
  }

  for (const saved of ['{"done":[5],"step":"a"}', '{"steps":[5]}', "5", "text"]) {
    it(`a state without steps waits for another build: ${saved}`, async (t) => {
      const { sched, read } = await connect();
      const handler = (job: JobContext) => job.step("new", fails).catch(fails);

      const { attempts } = await runJob(t, sched, handler, { state: saved, until: "SCHEDULED" });

      const [{ outcome, error }] = (await read("jobs/j")).history;
      assert.deepEqual([attempts, outcome], [0, "UNSUPPORTED"]);
      assert.ok(error.includes("schedctl job requeue j --start-over"), error);
    });
  }

  const mistakes: [string, (job: JobContext, definition: Json) => unknown][] = [
    ["'twice'", (job) => job.step("twice", ignore).then(() => job.step("twice", ignore))],
    ["'shared'", (job, child) => job.step("shared", ignore).then(() => job.runChildren("shared", child, []))],
    ["'outer'", (job) => job.step("outer", () => job.step("inner", ignore))],
    ["'group'", (job, child) => job.step("outer", () => job.runChildren("group", child, []))],
    ["'second'", (job) => Promise.all([job.step("first", ignore), job.step("second", ignore)])],
    ["'threw'", (job) => job.step("threw", fails).catch(() => job.step("next", ignore))],
    ["''", (job) => job.step("", ignore)],
    ["128", (job) => job.step("x".repeat(129), ignore)],
    ["cursor", (job) => job.cursor],
    ["saveCursor()", (job) => job.step("a", ignore).then(() => job.saveCursor(1))],
    ["waitFor()", (job) => job.waitFor({ jobs: ["x"] })],
    ["262144", (job) => job.step("a", () => job.saveCursor("x".repeat(300_000)))],
    ["'nap'", (job) => job.step("a", () => job.sleep("nap", "1s"))],
    ["not inside a step", (job) => job.step("a", () => job.waitForSignal("go"))],
    ["NaN", (job) => job.step("a", () => job.saveCursor(Number.NaN))],
    ["'called'", (job) => job.step("called", Promise.resolve() as Json)],
    ["'forgetful'", (job) => job.step("forgetful", () => void job.waitFor({ jobs: ["x"] }))],
    ["twice", (job) => job.step("a", () => Promise.all(["x", "y"].map((id) => job.waitFor({ jobs: [id] }))))],
  ];
  for (const [mentioned, mistake] of mistakes) {
    it(`a mistake fails the job permanently even if it is caught: ${mentioned}`, async (t) => {
      const { sched } = await connect();
      let runs = 0;

      const { state, attempts, error } = await runJob(t, sched, async (job) => {
        await (async () => mistake(job, sched.job("child")))().catch(ignore);
        await job.step("later", () => ++runs).catch(ignore);
      });

      assert.deepEqual([state, attempts, runs], ["DEAD", 1, 0]);
      assert.ok(error?.includes(mentioned), error);
    });
  }

  for (const when of ["is running", "has thrown", "is a group"]) {
    it(`a call that is not awaited fails the job permanently: it ${when}`, async (t) => {
      const { sched } = await connect();
      const ran = deferred();
      const action = () => {
        setImmediate(ran.resolve);
        return when === "is running" ? new Promise(ignore) : fails();
      };

      const { state, attempts, error } = await runJob(t, sched, async (job) => {
        if (when === "is a group") return void job.runChildren("a", sched.job("child"), []);
        void job.step("a", action);
        await ran.promise;
      });

      assert.deepEqual([state, attempts], ["DEAD", 1]);
      assert.ok(error?.includes("'a'"), error);
    });
  }

  const lost = { large: "é".repeat(131_072), NaN: [Number.NaN], Map: new Map(), function: { fails }, bigint: 1n };
  for (const [kind, value] of Object.entries({ ...lost, Buffer: Buffer.of(1), "invalid Date": new Date("soon") })) {
    it(`a value that cannot be stored fails the job, and a requeue repeats only its step: ${kind}`, async (t) => {
      const { sched } = await connect();
      const ran: string[] = [];

      const job = await runJob(t, sched, async (job) => {
        await job.step("before", () => ran.push("before"));
        await job.step("a", () => (ran.push("a") === 2 ? value : "fixed"));
      });

      assert.deepEqual([job.state, job.attempts, job.steps], ["DEAD", 1, [{ name: "before", state: "FINISHED" }]]);
      assert.match(`${job.error}`, kind === "large" ? /'a'.*262146.*requeue j`/ : /'a'.*requeue j`/);
      await sched.requeue("j");
      assert.deepEqual([(await sched.wait("j")).state, ran], ["SUCCEEDED", ["before", "a", "a"]]);
    });
  }

  it("values of 256 KiB pass nginx, and are read in pages until they fill 4 MiB", async (t) => {
    const { sched } = await connect({ endpoints: [await nginx()] });
    const value = '"'.repeat((256 << 10) / 2 - 1);
    let runs = 0;

    const { state, steps, error } = await runJob(t, sched, async (job) => {
      for (let i = 0; i < 17; i++) {
        if (i === 15 && job.attempt === 1) fails();
        assert.ok((await job.step(`s${i}`, () => ++runs && value)) === value);
      }
    });

    assert.deepEqual([state, runs - steps.length, steps.length >= 15], ["DEAD", 1, true]);
    assert.match(`${error}`, /STEPS_TOO_LARGE/);
  });

  it("a worker asks before each step and after each cursor while space is short", async (t) => {
    const { sched, saves } = await observe(t, ({ path, response, pass }) =>
      path.endsWith("/steps") ? response.end('{"short_of_space":true}') : pass(),
    );

    await runJob(t, sched, (job) => job.step("a", () => job.saveCursor(1)).then(() => job.step("b", ignore)));

    assert.equal(saves.map(({ step }) => step?.name ?? "ask").join(), "ask,a,ask,a,ask,b");
  });

  it("a job with one attempt fails before its first step", async (t) => {
    const { sched } = await connect();
    let runs = 0;

    const job = await runJob(t, sched, (job) => job.step("a", () => ++runs).catch(ignore), { maxAttempts: 1 });

    assert.deepEqual([job.state, runs], ["DEAD", 0]);
    assert.ok(job.error?.includes("max_attempts"), job.error);
  });

  it("a rejected save fails the attempt without running its catch block", async (t) => {
    const { sched, saves } = await observe(t, ({ path, response, pass }) => {
      if (!path.endsWith("/steps") || saves.length > 1) return pass();
      return response.writeHead(400).end(JSON.stringify({ code: 7, reason: "PERMISSION_DENIED", message: "No." }));
    });
    const events: string[] = [];

    const { state } = await runJob(t, sched, async (job) => {
      events.push(await job.step("a", () => `attempt ${job.attempt}`).catch((error: SchedError) => error.reason));
    });

    assert.deepEqual([state, events], ["SUCCEEDED", ["attempt 2"]]);
  });

  it("a job that waits for capacity runs no step and sends no ack", async (t) => {
    // The cluster has not ended the lease, so the next poll delivers it again.
    const { sched, saves, requests } = await observe(t, ({ path, response, pass }) =>
      path.endsWith("/steps") && saves.length === 1 ? response.end('{"suspended":true}') : pass(),
    );
    const events: string[] = [];

    const { state, attempts } = await runJob(t, sched, (job) =>
      job.step("a", () => events.push("ran")).catch((error: Error) => events.push(error.name)),
    );

    assert.deepEqual([state, attempts, events], ["SUCCEEDED", 1, ["ran"]]);
    const acks = requests.flatMap((body) => body.acks ?? [body]);
    assert.equal(acks.filter((ack) => "success" in ack || "release" in ack).length, 1);
  });

  for (const force of [false, true]) {
    it(`a step that is stopped at its cursor is not finished (force: ${force})`, async (t) => {
      const { sched, saves } = await observe(t);
      const stopped = deferred<StopReason>();
      const job = sched.job("t", {}, async (_, job) => {
        job.onAttemptEnd(() => stopped.resolve((job.signal.reason as JobAbortedError).reason));
        await job.step("a", () => sched.cancel(job.id, { force }).then(() => job.saveCursor(1)));
      });
      work(t, sched, { heartbeatInterval: "5s" });

      const handle = await job.submit();

      assert.equal(await stopped.promise, force ? "LEASE_LOST" : "CANCELLED");
      assert.equal((await handle.wait()).state, "CANCELLED");
      assert.deepEqual(savedSteps(saves), ["a started 1"]);
    });
  }

  const points = { step: [], children: [], cursor: ["a started 5"], value: ["a started 5", "a finished 7"] };
  for (const [point, record] of Object.entries(points)) {
    it(`a stopping worker releases a job at its next step, save or call: ${point}`, async (t) => {
      const { sched, saves } = await observe(t);
      const stopAt = (...points: string[]) => points.includes(point) && void worker.stop();
      const job = sched.job("t", {}, async (_, job) => {
        const load = async () => {
          stopAt("cursor");
          await job.saveCursor(5);
          stopAt("value");
          return 7;
        };
        stopAt("step", "children");
        await (point === "children" ? job.runChildren("a", sched.job("c"), []) : job.step("a", load)).catch(ignore);
      });
      const worker = work(t, sched, { shutdownTimeout: "1h" });
      const handle = await job.submit();

      await worker.done;

      const { state, attempts } = await handle.get();
      assert.deepEqual([state, attempts, savedSteps(saves)], ["READY", 0, record]);
    });
  }
});
