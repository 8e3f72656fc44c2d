import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { it } from "node:test";
import { Fail, Sched, SchedError, SubmitManyError } from "schedclient";
import { connect, eventually, freePort, type Json, NODE_URL, proxy, work } from "./support.js";

it("a repeated ID or unique key returns a duplicate handle", async () => {
  const job = (await connect()).sched.job<number>("t");
  const unique = { uniqueKey: "k", onConflict: "RETURN_EXISTING" } as const;

  const first = await job.submit(1, { id: "a/b", delay: "1h", ...unique });
  const repeated = await job.submit(1, { id: "a/b", delay: "1h", ...unique });
  const existing = await job.submit(2, unique);

  assert.deepEqual(first.toJSON(), { id: "a/b", duplicate: false, state: "SCHEDULED" });
  for (const handle of [repeated, existing]) assert.deepEqual(handle.toJSON(), { ...first.toJSON(), duplicate: true });
  await assert.rejects(job.submit(3, { id: "a/b" }), { reason: "JOB_ID_REUSED", metadata: { id: "a/b" } });
});

it("concurrent submissions share requests within the size limits", async (t) => {
  const sizes: number[] = [];
  const url = await proxy(t, ({ body, pass }) => {
    if (body.jobs) sizes.push(body.jobs.length);
    return pass();
  });
  const job = (await connect({ endpoints: [url] })).sched.job<Json>("t");

  const handles = await Promise.all(Array.from({ length: 1_200 }, (_, number) => job.submit(number)));
  assert.deepEqual(new Set(sizes.splice(0)), new Set([1_000, 200]));
  await job.submitMany(Array(70).fill("я".repeat(32_000)));

  assert.equal(new Set(handles.map(({ id }) => id)).size, 1_200);
  assert.match(handles[0]?.id ?? "", /^[\da-f]{8}-[\da-f]{4}-7[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
  assert.deepEqual(new Set(sizes), new Set([8, 6]));
});

it("an invalid job does not fail the others in its request", async () => {
  const { sched, list } = await connect();
  const payloads = ["a", "x".repeat(300_000), "b", "unparsable", "c"];

  const error = await sched
    .job<string>("t")
    .submitMany(payloads, (payload) => ({ due: payload === "unparsable" ? "soon" : undefined }))
    .catch((error) => error);

  assert.ok(error instanceof SubmitManyError);
  assert.deepEqual(
    error.results.map((result) => (result instanceof SchedError ? result.reason : "submitted")),
    ["submitted", "PAYLOAD_TOO_LARGE", "submitted", "INVALID_FIELD", "submitted"],
  );
  assert.equal((await list()).length, 3);
});

it("a lost response or an unknown commit creates no second job", async (t) => {
  let requests = 0;
  const url = await proxy(t, async ({ path, response, upstream, pass }) => {
    if (path !== "/v1/jobs:submit" || ++requests > 2) return pass();
    const { results } = (await json(await upstream())) as Json;
    if (requests === 1) return response.destroy();
    const error = { code: 14, reason: "COMMIT_UNKNOWN", message: "The leader changed." };
    return response.end(JSON.stringify({ results: [results[0], { error }] }));
  });
  const { sched, list } = await connect({ endpoints: [url] });

  const handles = await sched.job<number>("t").submitMany([1, 2]);

  assert.ok(requests >= 3 && handles.every(({ duplicate }) => !duplicate));
  assert.deepEqual(new Set((await list()).map(({ id }: Json) => id)), new Set(handles.map(({ id }) => id)));
});

for (const order of ["key", "unique"]) {
  it(`submitMany keeps the order of a ${order} across requests and retries`, async (t) => {
    const accepted: number[] = [];
    let requests = 0;
    const url = await proxy(t, ({ body, response }) => {
      const capacity = ++requests === 1 ? 400 : Infinity;
      const results = body.jobs.map(({ id }: Json, index: number) => {
        if (index >= capacity) return { error: { code: 8, reason: "OVERLOADED", message: "Busy." } };
        accepted.push(Number(id));
        return { submitted: { id, state: "READY" } };
      });
      response.end(JSON.stringify({ results }));
    });
    const numbers = Array.from({ length: 2_500 }, (_, number) => number);
    const shared = order === "key" ? { key: "k" } : { uniqueKey: "k" };

    await new Sched({ endpoints: [url] })
      .job<number>("t")
      .submitMany(numbers, (number) => ({ id: `${number}`, ...shared }));

    assert.deepEqual(accepted, numbers);
  });
}

it("submitMany sends no further request after a transient failure", async (t) => {
  const url = await proxy(t, ({ body, response, pass }) =>
    body.jobs?.[0].id === "0" ? response.writeHead(503).end() : pass(),
  );
  const { sched, list } = await connect({ endpoints: [url], timeout: 0 });
  const keys = [...Array(1_001).fill("a"), "b", undefined];

  const error = await sched
    .job<string>("t")
    .submitMany(keys, (key, index) => ({ key, id: `${index}` }))
    .catch((error) => error);

  assert.deepEqual(new Set(error.results.map(({ code }: SchedError) => code)), new Set([14]));
  assert.deepEqual(await list(), []);
});

it("each request of submitMany has the default timeout of 30 s", async (t) => {
  const now = performance.now.bind(performance);
  let [skippedMs, requests] = [0, 0];
  t.mock.method(performance, "now", () => now() + skippedMs);

  // Each request is rejected after 20 s, and its retry succeeds.
  const url = await proxy(t, ({ body, response }) => {
    if (++requests % 2 === 1) {
      skippedMs += 20_000;
      return response.writeHead(503).end();
    }

    const results = body.jobs.map(({ id }: Json) => ({ submitted: { id, state: "READY" } }));
    return response.end(JSON.stringify({ results }));
  });

  const handles = await new Sched({ endpoints: [url] }).job<number>("t").submitMany(Array(1_001).keys(), { key: "k" });

  assert.deepEqual([handles.length, requests], [1_001, 4]);
});

it("jobs that wait for their retry do not hold up other jobs", async (t) => {
  const rejected = new Set<string>();
  let isFull = true;
  const url = await proxy(t, ({ body, response }) => {
    const results = body.jobs.map(({ id, queue }: Json) => {
      if (queue !== "full" || !isFull) return { submitted: { id, state: "READY" } };
      rejected.add(id);
      return { error: { code: 8, reason: "OVERLOADED", message: "Busy." } };
    });
    response.end(JSON.stringify({ results }));
  });
  const sched = new Sched({ endpoints: [url], timeout: "1h" });
  const waiting: Promise<unknown>[] = [];
  while (waiting.length < 5) {
    waiting.push(sched.job("t", { queue: "full" }).submit());
    await eventually(() => rejected.size === waiting.length);
  }

  await sched.job("t").submit();

  isFull = false;
  await Promise.all(waiting);
});

it("requests fail over from nodes that are down, unavailable or frozen", async (t) => {
  const down = `http://127.0.0.1:${await freePort()}`;
  const unavailable = await proxy(t, ({ response }) => response.writeHead(503).end());

  // Interim responses prevent the request's own timeout, so only the health check can end it.
  const frozen = await proxy(t, ({ response }) => {
    const timer = setInterval(() => response.writeProcessing(), 500);
    response.on("close", () => clearInterval(timer));
  });
  const { sched, client } = await connect({ endpoints: [down, unavailable, frozen, NODE_URL], timeout: "3m" });

  await sched.job("t").submit();

  const unreachable = client({ endpoints: [down], timeout: 0 }).job("t");
  await assert.rejects(unreachable.submit(), { name: "SchedError", code: 14 });
});

it("the token file is read for each request, and redirects are not followed", async (t) => {
  const directory = mkdtempSync(join(tmpdir(), "sched-node-"));
  const tokens: unknown[] = [];
  const url = await proxy(t, ({ request, response }) => {
    tokens.push(request.headers.authorization);
    response.writeHead(307, { location: `${NODE_URL}/v1/queues` }).end();
  });
  const sched = new Sched({ endpoints: [url] });
  process.env.SCHED_TOKEN_FILE = join(directory, "token");
  t.after(() => {
    delete process.env.SCHED_TOKEN_FILE;
    rmSync(directory, { recursive: true });
  });

  for (const token of ["old", "new"]) {
    writeFileSync(process.env.SCHED_TOKEN_FILE, `${token}\n`);
    await assert.rejects(sched.call("GET", "/v1/queues"), SchedError);
  }

  await assert.rejects(new Sched({ endpoints: [url], token: "given\n" }).call("GET", "/v1/queues"), SchedError);
  assert.deepEqual(tokens, ["Bearer old", "Bearer new", "Bearer given"]);
});

it("a payload that JSON would change is rejected", async () => {
  const { sched, list } = await connect();
  const job = sched.job<unknown>("t");

  class Money {
    readonly #cents = 5;

    get cents() {
      return this.#cents;
    }
  }

  const builtIns = [
    new Date(),
    new Map(),
    new Set(),
    new Error("e"),
    /a/,
    new Headers(),
    new ArrayBuffer(1),
    new Money(),
  ];
  for (const value of [...builtIns, 12n, Number.NaN, Symbol(), () => 1, Promise.resolve(), [Buffer.of(1)]]) {
    await assert.rejects(job.submit({ value }), TypeError);
    await assert.rejects(job.submitMany([1, value]), TypeError);
  }

  assert.deepEqual(await list(), []);
});

it("the waiting job of a unique key can be replaced and cancelled", async () => {
  const { sched } = await connect();
  const job = sched.job<number>("t");

  const first = await job.setByUniqueKey("user/1", 1, { delay: "1h" });
  const second = await job.setByUniqueKey("user/1", 2, { delay: "1h" });
  assert.equal((await first.get()).state, "CANCELLED");

  const cancelled = await sched.cancelByUniqueKey("user/1");
  assert.deepEqual([cancelled, (await second.get()).state], [[second.id], "CANCELLED"]);
  assert.deepEqual(await sched.cancelByUniqueKey("user/1"), []);
  assert.equal((await job.setByUniqueKey("user/1", 3, { delay: "1h" })).state, "SCHEDULED");
});

it("a job is read, rescheduled and cancelled through its handle", async () => {
  const { sched } = await connect();
  const due = new Date("2040-01-01T00:00:00Z");

  const handle = await sched.job("t").submit(undefined, { id: "a/b?", delay: "1h" });
  await handle.reschedule({ due });
  assert.deepEqual((await handle.get()).dueAt, due);
  await handle.cancel();

  assert.equal(handle.state, "CANCELLED");
  await assert.rejects(handle.reschedule(), { reason: "ALREADY_FINISHED" });
});

it("a job is read, rescheduled and cancelled by its ID", async () => {
  const { sched } = await connect();
  const [id, due] = ["a/b?", new Date("2040-01-01T00:00:00Z")];
  const handle = await sched.submit("t", undefined, { id, delay: "1h" });

  assert.equal(await sched.reschedule(id, { due }), "SCHEDULED");
  assert.deepEqual((await sched.get(id)).dueAt, due);
  assert.equal(await sched.cancel(handle), "CANCELLED");

  assert.equal((await sched.wait(id)).finished, true);
  assert.equal((await sched.watch(id).next()).value?.state, "CANCELLED");
  await assert.rejects(sched.result(id), { name: "JobFailedError" });
  for (const call of ["get", "wait", "result", "cancel", "requeue", "reschedule"] as const) {
    await assert.rejects(sched[call]("none"), { reason: "JOB_NOT_FOUND" });
    await assert.rejects(sched[call](7 as Json), TypeError);
  }
});

for (const startOver of [false, true]) {
  it(`a dead job is requeued by its ID (startOver: ${startOver})`, async (t) => {
    const { sched } = await connect();
    let [steps, runs] = [0, 0];
    const flaky = sched.job("t", async (_, job) => {
      await job.step("count", () => ++steps);
      if (++runs === 1) throw new Fail();
      return steps;
    });
    work(t, sched);
    const { id, state } = await (await flaky.submit()).wait();

    assert.deepEqual([state, (await sched.requeue(id, { startOver })) === "DEAD"], ["DEAD", false]);

    assert.equal(await sched.result(id), startOver ? 2 : 1);
  });
}

it("reschedule is not repeated after a lost response", async (t) => {
  let requests = 0;
  const url = await proxy(t, ({ path, response, pass }) =>
    path.endsWith(":reschedule") && ++requests === 1 ? response.destroy() : pass(),
  );
  const handle = await (await connect({ endpoints: [url] })).sched.job("t").submit();

  await assert.rejects(handle.reschedule({ delay: "1h" }), { code: 14 });

  assert.equal(requests, 1);
});

it("a cancel by unique key whose response is lost does not cancel the key's next job", async (t) => {
  const methods: unknown[] = [];
  const url = await proxy(t, async ({ request, path, response, upstream, pass }) => {
    const isCancel = path.startsWith("/v1/unique-keys") && request.method !== "GET";
    if (!isCancel || methods.push(request.method) > 1) return pass();
    await json(await upstream());
    await sched.submit("t", undefined, { id: "next", uniqueKey: "k", delay: "1h" });
    return response.destroy();
  });
  const { sched } = await connect({ endpoints: [url] });
  const first = await sched.submit("t", undefined, { uniqueKey: "k", delay: "1h" });

  await assert.rejects(sched.cancelByUniqueKey("k"), { code: 14 });

  assert.deepEqual([(await first.get()).state, (await sched.get("next")).state], ["CANCELLED", "SCHEDULED"]);
  assert.deepEqual(methods, ["POST"]);
});

it("a job is found by its unique key until it finishes", async () => {
  const { sched } = await connect();
  const handle = await sched.job<number>("t").setByUniqueKey("user/1", 1, { delay: "1h" });

  assert.deepEqual(await sched.findByUniqueKey("user/1"), await handle.get());
  await handle.cancel();

  assert.equal(await sched.findByUniqueKey("user/1"), undefined);
});

it("the client submits prepared jobs of several types, through its middleware", async () => {
  const { sched, read } = await connect();
  const [mail, batch, payload] = [sched.job<{ to: string }>("mail", { queue: "mail" }), "b", { to: "anna" }];
  await sched.openBatch(batch);
  const repeated = mail.prepare(payload, { labels: { l: "1" } });
  payload.to = "bert";

  const [first, second] = await sched.submitMany([repeated, repeated]);
  sched.onSubmit((job) => ({ ...job, key: `${job.type}-key` }));
  const handles = await sched.submitMany([
    repeated,
    mail.prepare(payload, { batch, id: "1" }),
    sched.prepare("report", 7, { after: ["b/1"] }),
  ]);

  const jobs = await Promise.all(handles.map(({ id }) => read(`jobs/${encodeURIComponent(id)}`)));
  assert.notEqual(first?.id, second?.id);
  assert.deepEqual(
    jobs.map(({ queue, key, payload, labels, batch_name, after }) => [
      queue,
      key,
      payload,
      labels ?? batch_name ?? after.jobs,
    ]),
    [
      ["mail", "mail-key", { to: "anna" }, { l: "1" }],
      ["mail", "mail-key", { to: "bert" }, "b"],
      ["default", "report-key", "7", ["b/1"]],
    ],
  );
  await assert.rejects(sched.submitMany([repeated, mail.prepare(payload, { priority: 8 })]), SubmitManyError);
  await assert.rejects(sched.submitMany([repeated, mail.prepare(payload, { batch })]), TypeError);
  await assert.rejects(sched.submitMany([payload as never]), TypeError);
});
