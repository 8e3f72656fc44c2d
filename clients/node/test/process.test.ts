import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import type { WorkerOptions } from "schedclient";
import { connect, eventually, type Json, Program, proxy } from "./support.js";

const CLI = [process.execPath, "dist/cli.js", "build/app.js"];

async function start(t: TestContext, command: string[]) {
  const context = await connect();
  return { ...context, worker: new Program(t, command, { SCHED_NAMESPACE: context.namespace }) };
}

function script(method: "runWorker" | "startWorker", options: WorkerOptions): string[] {
  const code = `(await import("./build/app.js")).sched.${method}(${JSON.stringify(options)});`;
  return [process.execPath, "--input-type=module", "-e", code];
}

/** Returns a path that blocks every thread that opens it. */
function createFifo(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), "sched-node-"));
  t.after(() => rmSync(directory, { recursive: true }));
  execFileSync("mkfifo", [join(directory, "fifo")]);
  return join(directory, "fifo");
}

describe("worker process", { concurrency: true }, () => {
  it("a handler that blocks the event loop beyond the session TTL runs once", async (t) => {
    const { sched, worker } = await start(t, script("runWorker", { sessionTtl: "10s" }));

    const handle = await sched.job<number>("block", { delivery: "AT_MOST_ONCE" }).submit(14_000);

    const { state, attempts } = await handle.wait();
    assert.deepEqual([state, attempts], ["SUCCEEDED", 1]);
    await worker.prints(handle.id);
  });

  it("a blocked worker is listed with each queue's slots, and a suspended worker loses its sessions", async (t) => {
    const options = { sessionTtl: "10s", slots: 3, queues: ["default", "idle"] } as const;
    const { sched, read, worker } = await start(t, script("runWorker", options));
    const workers = async (): Promise<Json[]> => (await read("workers")).workers;
    await eventually(async () => (await workers()).length === 2);
    await sched.job<number>("block").submit(600_000);

    // The thread prints this after half a TTL at most, when the last poll has ended.
    await worker.prints("The event loop is blocked");
    const listed = (await workers()).map((each) => [each.queues[0], each.slots, each.running, each.unresponsive_since]);
    assert.deepEqual(listed.sort(), [
      ["default", 3, 1, undefined],
      ["idle", 3, undefined, undefined],
    ]);

    worker.process.kill("SIGSTOP");
    await eventually(async () => (await workers()).length === 0);
  });

  it("keep-alives and heartbeats fail over to an unused host name while handlers fill the thread pool", async (t) => {
    let isDown = false;
    const received = new Set<string>();
    const first = await proxy(t, ({ response, pass }) => (isDown ? response.destroy() : pass()));
    const second = await proxy(t, ({ path, body, pass }) => {
      if (isDown) received.add(body.heartbeat ? "heartbeat" : (path.split(":")[1] ?? ""));
      return pass();
    });
    const { sched, namespace } = await connect();
    const worker = new Program(t, script("runWorker", { sessionTtl: "10s", heartbeatInterval: 100 }), {
      SCHED_NAMESPACE: namespace,
      SCHED_ENDPOINTS: `${first},${second.replace("127.0.0.1", "localhost")}`,
      UV_THREADPOOL_SIZE: "4",
    });
    await sched.job<string>("fill-pool").submit(createFifo(t));
    await worker.prints("filled");

    isDown = true;

    await eventually(() => received.has("renew") && received.has("heartbeat"));
  });

  it("an event loop that stays blocked after a run timeout kills the process", async (t) => {
    const { sched, worker } = await start(t, script("runWorker", { sessionTtl: "10s" }));

    await sched.job<number>("block", { runTimeout: "3s", maxAttempts: 1_000, retryDelays: [1] }).submit(600_000);

    assert.equal(await worker.exit, "SIGKILL");
  });

  it("a job whose ack is in transit does not get a blocked process killed", async (t) => {
    const url = await proxy(t, ({ path, upstream, pass }) =>
      path === "/v1/leases:ack" ? upstream().then((response) => response.resume()) : pass(),
    );
    const { sched, namespace } = await connect();
    const env = { SCHED_NAMESPACE: namespace, SCHED_ENDPOINTS: url };
    const worker = new Program(t, script("runWorker", { sessionTtl: "10s" }), env);
    await (await sched.job<number>("block").submit(0)).result();

    const blocking = await sched.job<number>("block").submit(20_000);

    assert.equal(await Promise.race([worker.exit, blocking.wait().then(({ state }) => state)]), "SUCCEEDED");
  });

  for (const method of ["runWorker", "startWorker"] as const) {
    it(`with ${method}, blocked threads count as lost slots and do not prevent the exit`, async (t) => {
      const { sched, namespace } = await connect();
      const env = { SCHED_NAMESPACE: namespace, UV_THREADPOOL_SIZE: "4" };
      const worker = new Program(t, script(method, { stopGrace: 100, maxLostSlots: 1, shutdownTimeout: 0 }), env);
      const options = { runTimeout: "1s", maxAttempts: 1_000, retryDelays: [1] } as const;

      await sched.job<string>("abandon-threads", options).submit(createFifo(t));

      assert.equal(await worker.exit, "SIGKILL");
    });

    const code = method === "runWorker" ? 70 : 1;
    it(`with ${method}, the limit of lost slots exits with code ${code}`, async (t) => {
      const { sched, worker } = await start(
        t,
        script(method, { stopGrace: 10, maxLostSlots: 1, heartbeatInterval: 100 }),
      );

      const handle = await sched.job("hang").submit();
      await worker.prints("hanging");
      await handle.cancel();

      assert.deepEqual([await worker.exit, (await handle.get()).state], [code, "CANCELLED"]);
    });
  }

  for (const signal of ["SIGTERM", "SIGINT"] as const) {
    it(`${signal} finishes the running job, and an unhandled rejection does not end the process`, async (t) => {
      const { sched, worker } = await start(t, CLI);
      await (await sched.job("forget").submit()).result();
      const handle = await sched.job<string>("until-signal").submit(signal);
      await worker.prints("waiting");

      worker.process.kill(signal);

      assert.deepEqual([await worker.exit, (await handle.get()).state], [0, "SUCCEEDED"]);
    });
  }

  it("a job whose handler ignores the shutdown is released when the process exits", async (t) => {
    const options = { slots: 1, shutdownTimeout: 0, stopGrace: 10 };
    const { sched, worker } = await start(t, script("runWorker", options));
    const handle = await sched.job("hang").submit();
    await worker.prints("hanging");

    worker.process.kill("SIGTERM");

    assert.deepEqual([await worker.exit, (await handle.get()).state], [0, "READY"]);
  });

  for (const method of ["runWorker", "startWorker"] as const) {
    it(`an exception in a callback fails only its own attempt: ${method}`, async (t) => {
      const { sched } = await start(t, script(method, { slots: 1, stopGrace: 10, maxLostSlots: 1 }));
      await (await sched.job("forget").submit()).result();

      for (const how of ["timer", "listener", "microtask", "timer"]) {
        const handle = await sched.job<string>("throw-later").submit(how, { maxAttempts: 1 });
        await assert.rejects(handle.result(), /Uncaught exception in a callback: Error: stray/);
      }
    });
  }

  it("an exception without a context does not end a worker process", async (t) => {
    const { sched, worker } = await start(t, CLI);

    await (await sched.job<string>("throw-later").submit("shared")).result();

    await worker.prints("Error: stray");
  });

  it("the application's own exception still ends a process with a background worker", async (t) => {
    const { sched, worker } = await start(t, script("startWorker", {}));
    await (await sched.job("forget").submit()).result();

    worker.process.kill("SIGUSR2");

    assert.equal(await worker.exit, 1);
  });

  it("a second signal exits immediately", async (t) => {
    const { sched, worker } = await start(t, [...CLI, "--shutdown-timeout", "1h", "--slots", "1"]);
    await sched.job("hang").submit();
    await worker.prints("hanging");

    worker.process.kill("SIGTERM");
    worker.process.kill("SIGINT");

    assert.ok([130, 143].includes((await worker.exit) as number));
  });

  it("a signal that npx forwards does not count as a second signal", async (t) => {
    const { sched, worker } = await start(t, CLI);

    const handle = await sched.job("interrupt-twice").submit();

    assert.deepEqual([await worker.exit, (await handle.get()).state], [0, "SUCCEEDED"]);
  });

  it("the file can be CommonJS, with its own copy of the package", async (t) => {
    const directory = mkdtempSync(join(tmpdir(), "sched-node-"));
    t.after(() => rmSync(directory, { recursive: true }));
    writeFileSync(join(directory, "app.cjs"), "Object.assign(exports, { app: { runWorker: () => process.exit(7) } });");

    assert.equal(await new Program(t, [process.execPath, "dist/cli.js", join(directory, "app.cjs")]).exit, 7);
  });

  it("invalid arguments exit with code 2", async (t) => {
    assert.equal(await new Program(t, [...CLI, "--slots", "many"]).exit, 2);
  });
});
