import assert from "node:assert/strict";
import { Socket } from "node:net";
import { it } from "node:test";
import { Sched, SchedError } from "schedclient";
import { Transport } from "../dist/transport.js";
import { connect, deferred, type Json, NODE_URL, proxy, work } from "./support.js";

// Well below the 15 s that one attempt may take, and generous for a slow machine.
const BOUND = { timeout: 12_000 };

it("all attempts of a call have one call ID, and the next call has another", async (t) => {
  const ids: unknown[] = [];
  const url = await proxy(t, ({ request, response }) =>
    ids.push(request.headers["sched-call"]) === 1 ? response.destroy() : response.end("{}"),
  );
  const sched = new Sched({ endpoints: [url] });

  await sched.call("POST", "/v1/schedules", {});
  await sched.call("POST", "/v1/schedules", {});

  assert.deepEqual([ids.length, ids[0] === ids[1], ids[1] === ids[2]], [3, true, false]);
  assert.ok(ids.every((id) => BigInt(`${id}`) > 0n && BigInt(`${id}`) < 2n ** 63n));
});

it("a retried put does not recreate a schedule that was deleted between its attempts", async (t) => {
  const { client, read } = await connect();
  let requests = 0;
  const url = await proxy(t, async ({ response, upstream, pass }) => {
    if (++requests > 1) return pass();
    await (await upstream()).toArray();
    await client().call("POST", "/v1/schedules:delete", { names: ["s"] });
    return response.destroy();
  });
  const schedules = [{ schedule: { name: "s", cron: ["0 0 1 1 *"], job: { type: "t" } }, etag: "none" }];

  const { results } = await client({ endpoints: [url] }).call<Json>("POST", "/v1/schedules", { schedules });

  assert.deepEqual([requests, results[0].changed.created], [2, true]);
  await assert.rejects(read("schedules/s"), { reason: "SCHEDULE_NOT_FOUND" });
});

for (const stage of ["headers", "body"]) {
  it(`the timeout bounds calls to a single node that freezes before the response's ${stage}`, BOUND, async (t) => {
    const url = await proxy(t, ({ response }) => stage === "body" && response.write("{"));
    const sched = new Sched({ endpoints: [url], timeout: 300 });
    const job = sched.job<number>("t", { key: "k" });

    // These are more requests than are sent concurrently.
    const submissions = Array.from({ length: 6_000 }, (_, number) => job.submit(number));
    const ordered = job.submitMany([1, 2]).catch((error) => Promise.reject(error.errors[1]));

    const calls = [sched.get("a"), ordered, ...submissions];
    await Promise.all(calls.map((call) => assert.rejects(call, { name: "SchedError", code: 14 })));
  });
}

for (const stage of ["headers", "body"]) {
  it(`a connection that stalls before the response's ${stage} is abandoned for the retry`, BOUND, async (t) => {
    // The client's socket timeout would take 15 s, so the test shortens it.
    const { setTimeout: setSocketTimeout } = Socket.prototype;
    t.mock.method(Socket.prototype, "setTimeout", function (this: Socket, ms: number, callback?: () => void) {
      return setSocketTimeout.call(this, ms === 15_000 ? 500 : ms, callback);
    });
    const sockets: Socket[] = [];
    const url = await proxy(t, ({ request, response }) =>
      sockets.push(request.socket) > 1 ? response.end("{}") : stage === "body" && response.write("{"),
    );

    assert.deepEqual(await new Sched({ endpoints: [url] }).call("GET", "/v1/queues"), {});

    assert.notEqual(sockets[0], sockets.at(-1));
  });
}

it("a call that is rejected until its timeout reports the rejection", BOUND, async (t) => {
  const error = { code: 8, reason: "OVERLOADED", message: "Full." };
  const url = await proxy(t, ({ body, response }) =>
    body.jobs
      ? response.end(JSON.stringify({ results: body.jobs.map((_: Json) => ({ error })) }))
      : response.writeHead(429).end(JSON.stringify(error)),
  );
  const sched = new Sched({ endpoints: [url], timeout: "5s" });

  const calls = [sched.get("a"), sched.job("t").submit()];

  await Promise.all(calls.map((call) => assert.rejects(call, { reason: "OVERLOADED" })));
});

const CLASSIFIED_ERRORS: [status: number, body: object | undefined, isTransient: boolean][] = [
  [429, { code: 8, reason: "OVERLOADED" }, true],
  [429, { code: 8, reason: "QUOTA_EXCEEDED" }, false],
  [429, { code: 8, reason: "DISK_FULL" }, false],
  [429, { code: 8, reason: "FROM_A_NEWER_NODE" }, false],
  [503, { code: 14, reason: "FROM_A_NEWER_NODE" }, true],
  [429, undefined, true],
  [500, undefined, false],
  [502, undefined, true],
  [502, { code: 502 }, true],
];

for (const [status, body, isTransient] of CLASSIFIED_ERRORS) {
  it(`HTTP ${status} with the body ${JSON.stringify(body)} is ${isTransient ? "" : "not "}retried`, async (t) => {
    let requests = 0;
    const url = await proxy(t, ({ response }) =>
      ++requests > 1
        ? response.end("{}")
        : response.writeHead(status).end(body && JSON.stringify({ ...body, message: "No." })),
    );

    const outcome = await new Sched({ endpoints: [url] }).call("GET", "/v1/queues").catch((error) => error.transient);

    assert.deepEqual([outcome, requests], isTransient ? [{}, 2] : [false, 1]);
  });
}

for (const [reason, expectedRequests] of Object.entries({ NO_LEADER: 2, STOPPING: 1, FROM_A_NEWER_NODE: 1 })) {
  it(`a non-idempotent request is sent ${expectedRequests} times after ${reason}`, async (t) => {
    let requests = 0;
    const url = await proxy(t, ({ response }) =>
      ++requests > 1
        ? response.end("{}")
        : response.writeHead(503).end(JSON.stringify({ code: 14, reason, message: "No." })),
    );

    await Promise.allSettled([new Sched({ endpoints: [url] }).call("POST", "/v1/jobs:requeue", { ids: ["a"] })]);

    assert.equal(requests, expectedRequests);
  });
}

for (const kind of ["call", "watch"]) {
  it(`a ${kind} soon reaches the only node that is up`, { timeout: 30_000 }, async (t) => {
    const { sched, client } = await connect();
    await (await sched.submit("t", null, { id: "j", delay: "1h" })).cancel();

    // A whole delay before each of these nodes would add up to two minutes.
    const far = client({ endpoints: [...Array(100).fill("http://127.0.0.1:1"), NODE_URL] });
    const info = kind === "call" ? await far.get("j") : (await far.watch("j", { signal: t.signal }).next()).value;

    assert.equal(info?.id, "j");
  });
}

it("aborting a watch on the last event of a stream throws, and does not crash the process", async (t) => {
  const url = await proxy(t, ({ response }) => response.end('data: {"spec":{"id":"j"},"state":"READY"}\n\n'));
  const stop = new AbortController();
  const updates = new Sched({ endpoints: [url] }).watch("j", { signal: stop.signal });
  await updates.next();

  stop.abort();

  await assert.rejects(updates.next(), { name: "AbortError" });
});

it("a worker polls again within a second after the cluster was unavailable", async (t) => {
  const { sched } = await connect();
  const [first, { request }] = [deferred<string>(), Transport.prototype];
  let timer: NodeJS.Timeout | undefined;
  t.mock.method(Transport.prototype, "request", function (this: Transport, ...args: Parameters<typeof request>) {
    if (!args[1].endsWith(":poll")) return request.apply(this, args);
    if (timer) first.resolve("poll");
    timer ??= setTimeout(first.resolve, 1_000, "timer");
    return Promise.reject(new SchedError({ code: 14, reason: "NO_LEADER", message: "No." }));
  });
  sched.job("t", {}, () => {});

  work(t, sched);

  assert.equal(await first.promise, "poll");
});
