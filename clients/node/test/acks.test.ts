import assert from "node:assert/strict";
import { json } from "node:stream/consumers";
import { describe, it, type TestContext } from "node:test";
import type { Sched } from "schedclient";
import { connect, deferred, type Exchange, eventually, freePort, type Json, proxy, work } from "./support.js";

/** Runs jobs that all finish at the same time, and returns how often each ran and what each stored. */
async function runTogether(t: TestContext, sched: Sched, count: number, result = (number: number): unknown => number) {
  const [runs, allStarted] = [new Array<number>(count).fill(0), deferred()];
  const job = sched.job("t", { delivery: "AT_MOST_ONCE" }, async (number: number) => {
    runs[number] = (runs[number] ?? 0) + 1;
    if (!runs.includes(0)) allStarted.resolve();
    await allStarted.promise;
    return result(number);
  });
  const handles = await job.submitMany([...runs.keys()]);
  work(t, sched, { slots: count, heartbeatInterval: "5s" });
  const results = await Promise.all(handles.map((handle) => handle.result()));
  assert.deepEqual(results, [...runs.keys()].map(result));
  assert.deepEqual(new Set(runs), new Set([1]));
}

describe("shared ack requests", { concurrency: true }, () => {
  it("jobs that finish together share one request while a poll is waiting", async (t) => {
    const [sizes, acked] = [[] as number[], deferred()];
    const url = await proxy(t, ({ path, body, pass }) => {
      if (path.startsWith("/v1/leases") && !body.heartbeat) sizes.push(body.acks?.length);

      // The worker does not hold the jobs of a stale response, and must be able to poll for them again.
      return body.held_leases?.length === 20 ? acked.promise.then(pass) : pass();
    });
    const { sched } = await connect({ endpoints: [url] });
    const job = sched.job("t", {}, () => {});
    const handles = await job.submitMany(new Array(20));
    work(t, sched, { slots: 40 });

    await Promise.all(handles.map((handle) => handle.result()));
    acked.resolve();

    assert.deepEqual(sizes, [20]);
  });

  it("large results are split into requests of at most 512 KiB", async (t) => {
    const sizes: number[] = [];
    const url = await proxy(t, ({ path, request, pass }) => {
      if (path === "/v1/leases:ack") sizes.push(Number(request.headers["content-length"]));
      return pass();
    });

    await runTogether(t, (await connect({ endpoints: [url] })).sched, 150, (number) => `${number}`.padEnd(4_000, "x"));

    assert.ok(sizes.length > 1 && sizes.every((size) => size <= 513 << 10), `${sizes}`);
  });

  const FAULTS: Record<string, (exchange: Exchange) => unknown> = {
    "is reset": ({ response }) => response.destroy(),
    "loses its response": ({ response, upstream }) =>
      upstream()
        .then(json)
        .then(() => response.destroy()),
    "is too large for a proxy": ({ response }) => response.writeHead(413).end("<html>"),
    "reaches an older node": ({ response }) => response.writeHead(404).end('{"code":12,"message":"Unknown."}'),
    "has too few results": ({ response }) => response.end('{"results":[]}'),
  };
  for (const [name, fault] of Object.entries(FAULTS)) {
    it(`each job runs once and keeps its result if every shared request ${name}`, async (t) => {
      let faults = 0;
      const url = await proxy(t, (exchange) =>
        exchange.path === "/v1/leases:ack" && ++faults ? fault(exchange) : exchange.pass(),
      );

      await runTogether(t, (await connect({ endpoints: [url] })).sched, 5);

      assert.ok(faults > 0);
    });
  }

  it("only a rejected ack is sent again", async (t) => {
    const alone: string[] = [];
    const url = await proxy(t, async ({ path, body, response, pass }) => {
      if ("success" in body) alone.push(body.success);
      if (path !== "/v1/leases:ack") return pass();
      const acks = body.acks.map((ack: Json) => (ack.success === "1" ? { ...ack, lease: "malformed" } : ack));
      return response.end(JSON.stringify(await client().call("POST", path, { acks })));
    });
    const { sched, client } = await connect({ endpoints: [url] });

    await runTogether(t, sched, 3);

    assert.deepEqual(alone, ["1"]);
  });
});

describe("an ack that does not arrive", { concurrency: true }, () => {
  it("is repeated beyond the session TTL, and still counts", async (t) => {
    let [isDown, runs] = [false, 0];
    const url = await proxy(t, ({ response, pass }) => (isDown ? response.destroy() : pass()));
    const { sched, client } = await connect({ endpoints: [url] });
    const job = sched.job("t", { delivery: "AT_MOST_ONCE" }, () => {
      isDown = true;
      return ++runs;
    });
    const { id } = await client().submit("t", undefined, { delivery: "AT_MOST_ONCE" });
    work(t, sched, { sessionTtl: "10s" });

    assert.equal((await client().wait(id)).state, "UNKNOWN");
    isDown = false;

    await eventually(async () => (await client().get(id)).state === "SUCCEEDED");
    assert.deepEqual([await job.result(id), runs], [1, 1]);
  });

  for (const [rejections, isStored] of [
    [2, true],
    [Infinity, false],
  ] as const) {
    it(`${isStored ? "keeps" : "loses only"} its result after ${rejections} rejections by a firewall`, async (t) => {
      let [rejected, runs] = [0, 0];
      const url = await proxy(t, ({ body, response, pass }) =>
        JSON.stringify(body).includes("<script>") && ++rejected <= rejections ? response.writeHead(403).end() : pass(),
      );
      const { sched } = await connect({ endpoints: [url] });
      const handle = await sched.job("t", () => ++runs && "<script>").submit();
      work(t, sched);

      assert.deepEqual([(await handle.wait()).state, runs], ["SUCCEEDED", 1]);
      assert.equal(await handle.result().catch((error) => error.name), isStored ? "<script>" : "ResultError");
    });
  }
});

describe("a follower's hint", { concurrency: true }, () => {
  // Both proxies lead to the same node. The follower's responses name the leader.
  async function cluster(t: TestContext, onLeader: (exchange: Exchange) => unknown = ({ pass }) => pass()) {
    const paths = { leader: [] as string[], follower: [] as string[] };
    const outage = { isOn: false };
    const hint = { "sched-leader": "", "sched-cluster-id": "" };
    const leader = await proxy(t, (exchange) => paths.leader.push(exchange.path) && onLeader(exchange));
    const follower = await proxy(t, ({ path, response, pass }) => {
      paths.follower.push(path);
      if (outage.isOn) return response.writeHead(502).end();
      for (const [name, value] of Object.entries(hint)) response.setHeader(name, value);
      return pass();
    });
    hint["sched-leader"] = new URL(leader).host;
    hint["sched-cluster-id"] = (await fetch(`${process.env.SCHED_ENDPOINTS}/health/leader`)).headers.get(
      "sched-cluster-id",
    ) as string;
    return { leader, follower, paths, hint, outage };
  }

  async function runUntil(t: TestContext, endpoints: string[], condition: () => boolean): Promise<void> {
    const { sched } = await connect({ endpoints });
    const job = sched.job("t", {}, () => {});
    work(t, sched);
    await eventually(async () => (await job.submit()).result().then(condition));
    await (await job.submit()).result();
  }

  it("moves all requests to a leader that is among the URLs", async (t) => {
    const { leader, follower, paths } = await cluster(t);
    const expected = ["/v1/jobs:submit", "/v1/queues/default:poll", "/v1/leases:ack"];

    await runUntil(t, [follower, leader], () => expected.every((path) => paths.leader.includes(path)));
  });

  it("moves only polls and acks past a load balancer", async (t) => {
    const { follower, paths } = await cluster(t);
    const expected = ["/health/leader", "/v1/queues/default:poll", "/v1/leases:ack"];

    await runUntil(t, [follower], () => expected.every((path) => paths.leader.includes(path)));

    assert.deepEqual(new Set(paths.leader.filter((path) => path !== "/health/live")), new Set(expected));
  });

  it("lets a worker take no more jobs when its load balancer is down", async (t) => {
    const { follower, paths, outage } = await cluster(t);
    await runUntil(t, [follower], () => paths.leader.includes("/v1/queues/default:poll"));

    outage.isOn = true;
    const start = paths.follower.length;

    await eventually(() => paths.follower.slice(start).filter((path) => path.endsWith(":poll")).length >= 5);
  });

  it("is ignored if the address belongs to another cluster", async (t) => {
    const { follower, paths, hint } = await cluster(t);
    hint["sched-cluster-id"] = "another";

    await runUntil(t, [follower], () => paths.leader.length > 0 && paths.follower.length > 30);

    assert.deepEqual(new Set(paths.leader), new Set(["/health/leader"]));
  });

  for (const address of ["unreachable", "not a host"]) {
    it(`is ignored if the address is ${address}`, async (t) => {
      const { follower, paths, hint } = await cluster(t);
      hint["sched-leader"] = address === "unreachable" ? `127.0.0.1:${await freePort()}` : address;

      await runUntil(t, [follower], () => paths.follower.length > 30);
    });
  }

  const FAILURES: Record<string, (exchange: Exchange) => unknown> = {
    crashes: ({ response }) => response.destroy(),
    freezes: () => {},
    "lacks the load balancer's API token": ({ response }) =>
      response.writeHead(401).end('{"code":16,"reason":"TOKEN_REQUIRED","message":"No token."}'),
  };
  for (const [name, fail] of Object.entries(FAILURES)) {
    it(`is given up when the leader ${name}`, async (t) => {
      const { follower, paths } = await cluster(t, (exchange) =>
        exchange.path === "/health/leader" ? exchange.pass() : fail(exchange),
      );

      await runUntil(t, [follower], () => paths.leader.some((path) => path.endsWith(":poll")));
    });
  }
});
