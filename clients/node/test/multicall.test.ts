// Concurrent calls share requests, and each still behaves as if it were alone.
import assert from "node:assert/strict";
import { once } from "node:events";
import { it, type TestContext } from "node:test";
import type { Sched } from "schedclient";
import { connect, deferred, type Exchange, type Json, nginx, requestProxy, work } from "./support.js";

const NGINX = await nginx();
const MULTICALL = "/v1/multicall";
const range = (count: number) => Array.from({ length: count }, (_, i) => i);

// Returns a client behind a proxy, in a namespace with the waiting jobs "a" and "b".
async function start(t: TestContext, handle: (exchange: Exchange) => unknown = ({ pass }) => pass(), timeout = 60_000) {
  const { sched: direct, client } = await connect();
  await Promise.all(["a", "b"].map((id) => direct.submit("t", undefined, { id, delay: "1d" })));
  const exchanges: Exchange[] = [];
  const url = await requestProxy(t, (exchange) => exchanges.push(exchange) && handle(exchange));
  const paths = () => exchanges.map(({ path }) => path);
  return { sched: client({ endpoints: [url], timeout }), direct, exchanges, paths };
}

const outcomes = async (calls: Promise<Json>[]) =>
  (await Promise.allSettled(calls)).map((each) =>
    each.status === "fulfilled" ? (each.value?.id ?? each.value) : each.reason.reason || each.reason.code,
  );

it("concurrent calls share one request, and each has its own outcome", async (t) => {
  const { sched, paths } = await start(t);

  const results = await outcomes([sched.get("a"), sched.get("missing"), sched.cancel("b"), sched.cancel("\n")]);

  assert.deepEqual(results, ["a", "JOB_NOT_FOUND", "CANCELLED", "INVALID_FIELD"]);
  assert.deepEqual(paths(), [MULTICALL]);
});

it("a lone call, a long poll, a large call and a call that is not idempotent take their own routes", async (t) => {
  const { sched, direct, paths } = await start(t);
  await direct.cancel("b");

  const large = sched.signal("a", "large", "x".repeat(20_000));
  await Promise.all([sched.get("a"), sched.wait("b"), large, sched.reschedule("a", { delay: "2d" })]);

  assert.deepEqual(paths().sort(), ["/v1/jobs/a", "/v1/jobs/a:signal", "/v1/jobs/b", "/v1/jobs:reschedule"]);
});

for (const status of [403, 404, 413]) {
  it(`after HTTP ${status} for a multicall, its calls and later calls are sent alone`, async (t) => {
    const { sched, paths } = await start(t, ({ path, response, pass }) =>
      path === MULTICALL ? response.writeHead(status).end("<html>") : pass(),
    );

    assert.deepEqual(await outcomes([sched.get("a"), sched.cancel("b")]), ["a", "CANCELLED"]);
    assert.deepEqual(await outcomes([sched.get("a"), sched.get("b")]), ["a", "b"]);

    assert.deepEqual([paths().length, paths().lastIndexOf(MULTICALL)], [5, 0]);
  });
}

for (const [loss, lose] of Object.entries({
  "is reset": ({ response }: Exchange) => response.destroy(),
  "ends early": ({ response }: Exchange) => response.end(),
})) {
  it(`if a multicall's response ${loss}, its calls are repeated with their numbers`, async (t) => {
    const { sched, exchanges } = await start(t, async (exchange) => {
      if (exchanges.length > 1) return exchange.pass();
      await (await exchange.upstream()).toArray();
      return lose(exchange);
    });

    assert.deepEqual(await outcomes([sched.cancel("a"), sched.cancel("b")]), ["CANCELLED", "CANCELLED"]);

    const [first, ...retries] = exchanges.map(
      ({ body, request }) => body.calls?.map((call: Json) => call.number) ?? [request.headers["sched-call"]],
    );
    assert.deepEqual(retries.flat().sort(), first.sort());
  });
}

it("a call with a transient error is retried without the other calls", async (t) => {
  const results = [
    { error: { code: 8, reason: "OVERLOADED", message: "Later." } },
    { index: 1, response: { id: "x" } },
  ];
  const { sched, paths } = await start(t, ({ path, response, pass }) =>
    path === MULTICALL ? response.end(`data: ${JSON.stringify({ results })}\n\n`) : pass(),
  );

  assert.deepEqual(await outcomes([sched.get("a"), sched.get("b")]), ["a", "x"]);
  assert.deepEqual(paths(), [MULTICALL, "/v1/jobs/a"]);
});

it("stalled requests delay no later call, and end when all their calls have timed out", async (t) => {
  const closed: Promise<unknown>[] = [];
  let arrived = deferred();
  const stall = ({ path, response, pass }: Exchange) => {
    if (path !== MULTICALL) return pass();
    closed.push(once(response, "close"));
    return arrived.resolve();
  };
  const { sched } = await start(t, stall, 8_000);
  const stalled: Promise<unknown[]>[] = [];
  for (const _ of range(3)) {
    arrived = deferred();
    stalled.push(outcomes([sched.get("b"), sched.get("b")]));
    await arrived.promise;
  }

  assert.equal(await Promise.race([sched.get("a").then(({ id }) => id), ...stalled]), "a");

  assert.deepEqual((await Promise.all(stalled)).flat(), Array(6).fill(14));
  await Promise.all(closed);
});

it("an unusable API token fails shared calls at once", async () => {
  const { sched } = await connect({ token: "not a token" });

  await Promise.all(["a", "b"].map((id) => assert.rejects(sched.get(id), /visible ASCII/)));
});

for (const location of ["", "/prefix", "/413", "/reset", "/403"]) {
  it(`a burst of calls with any names and values succeeds behind nginx${location}`, async (t) => {
    const { sched }: { sched: Sched } = await connect({ endpoints: [NGINX + location] });
    const value = (n: number) => `${n} é\n"${"x".repeat(5_000)}`;
    const job = sched.job("t", (n: number, { step }) => step("s", () => value(n)));
    const jobs = await Promise.all(range(100).map((n) => job.submit(n, { id: `a/${n}:%2F` })));
    const read = await Promise.all(range(600).map((n) => sched.get(`a/${n % 100}:%2F`)));

    work(t, sched, { slots: 100, heartbeatInterval: "5s" });

    assert.deepEqual(
      read.map(({ id }) => id),
      range(600).map((n) => `a/${n % 100}:%2F`),
    );
    assert.deepEqual(await Promise.all(jobs.map((each) => each.result())), range(100).map(value));
  });
}
