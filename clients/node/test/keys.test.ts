import assert from "node:assert/strict";
import { it } from "node:test";
import { type Duration, type Keys, RateLimited } from "schedclient";
import { connect, eventually, proxy, SILENT, work } from "./support.js";

async function listed(keys: Keys): Promise<string[]> {
  const names = [];
  for await (const { key } of keys.list("q")) names.push(key);
  return names;
}

it("an override replaces the previous override until it is removed", async () => {
  const { keys } = (await connect()).sched;
  const key = "a/b é&+";
  const rate = { count: 5, period: "1m", burst: 2 } as const;

  const first = await keys.setOverride("q", key, { maxConcurrency: 2, rate });
  await keys.setOverride("q", key, { weight: 3 });

  const { effectiveLimits } = await keys.get("q", key);
  assert.deepEqual(first.override, { maxConcurrency: 2, rate, weight: undefined });
  assert.deepEqual(effectiveLimits, { maxConcurrency: undefined, rate: undefined, weight: 3 });
  assert.equal((await keys.removeOverride("q", key)).override, undefined);
  assert.deepEqual(await listed(keys), []);
});

it("a list reads all pages", async (t) => {
  const { sched, client } = await connect();
  await Promise.all(["a", "b", "c"].map((key) => sched.keys.pause("q", key)));
  const url = await proxy(t, ({ request, pass }) => {
    request.url = request.url?.replace(/page_size=\d+/, "page_size=2");
    return pass();
  });

  assert.deepEqual(await listed(client({ urls: [url] }).keys), ["a", "b", "c"]);
});

it("a job shows its pauses, and a resume ends only the pause of the application", async () => {
  const { sched } = await connect();
  const until = new Date(Date.now() + 86_400_000);
  const job = await sched.job("t", { queue: "q", key: "acme" }).submit();

  await sched.keys.pause("q", "acme", { until, note: "unpaid" });
  assert.deepEqual((await job.get()).pauses, [{ source: "APPLICATION", until, note: "unpaid", key: "acme" }]);

  await sched.call("POST", "/v1/queues/q/keys:pause", { key: "acme", source: "OPERATOR" });
  const { pauses } = await sched.keys.resume("q", "acme");
  assert.deepEqual(pauses, [{ source: "OPERATOR", until: undefined, note: "", key: "acme" }]);
});

it("a rate limit can pause the whole queue", async (t) => {
  const { sched, read } = await connect();
  const limit = new RateLimited(new Date(Date.now() + 1_800_000), { wholeQueue: true, reason: "429" });
  const handle = await sched.job("t", { key: "acme" }, () => Promise.reject(limit)).submit();

  work(t, sched);

  const pause = await eventually(async () => (await handle.get()).pauses[0]);
  const { state, attempts = 0, history } = await read(`jobs/${handle.id}`);
  assert.deepEqual([pause.source, pause.key, state, attempts], ["HANDLER", undefined, "READY", 0]);
  assert.deepEqual([history[0].outcome, history[0].error], ["RATE_LIMITED", "429"]);
});

for (const [reason, code] of Object.entries({ INVALID_FIELD: 3, FEATURE_NOT_ENABLED: 9 })) {
  it(`a rate limit that is rejected with ${reason} becomes a clamped snooze, with one warning`, async (t) => {
    const { client, read } = await connect();
    const snoozes: string[] = [];
    const url = await proxy(t, ({ body, response, pass }) => {
      if (body.rate_limited) return response.writeHead(400).end(JSON.stringify({ code, reason, message: "Too old." }));
      if (body.snooze) snoozes.push(body.snooze);
      return pass();
    });
    const warnings: string[] = [];
    const sched = client({ urls: [url], logger: { ...SILENT, warn: (line: string) => warnings.push(line) } });
    const job = sched.job("t", { key: "acme" }, (delay: Duration) => Promise.reject(new RateLimited(delay)));
    work(t, sched);

    for (const delay of ["10m", "2d"] as const) {
      const { id } = await job.submit(delay);
      assert.equal(await eventually(async () => (await read(`jobs/${id}`)).history?.[0]?.outcome), "SNOOZED");
    }

    assert.deepEqual(snoozes, ["600000ms", "3600000ms"]);
    assert.equal(warnings.filter((line) => line.includes("Too old.")).length, 1);
  });
}

it("a rate limit needs a unit or a valid date, and is never negative", () => {
  assert.equal(new RateLimited("1m30s").retryAfterMs, 90_000);
  assert.equal(new RateLimited(new Date(0)).retryAfterMs, 0);
  assert.throws(() => new RateLimited("30" as Duration), TypeError);
  assert.throws(() => new RateLimited(new Date(Number.NaN)), TypeError);
});
