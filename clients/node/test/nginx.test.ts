// Behind a real nginx, a job that would succeed alone also succeeds in a shared request.
import assert from "node:assert/strict";
import { it } from "node:test";
import { SchedError, SubmitManyError } from "schedclient";
import { connect, eventually, FAST_RETRY, type Json, nginx, observe, work } from "./support.js";

const NGINX = await nginx();
const PAYLOAD = "x".repeat(1_500);
const LARGE = "x".repeat(40_000);
const range = (start: number, end: number) => Array.from({ length: end - start }, (_, i) => start + i);

for (const location of ["", "/413", "/reset", "/403"]) {
  it(`a burst of submissions is stored behind nginx${location}`, async () => {
    const { sched, list } = await connect({ endpoints: [NGINX + location] });
    const job = sched.job<string>("t");

    await Promise.all(range(0, 1_000).map(() => job.submit(PAYLOAD)));
    await job.submitMany(Array(1_000).fill(PAYLOAD));

    assert.equal((await list("page_size=1000")).length, 2_000);
  });
}

it("a shared request stays within 512 KiB", async (t) => {
  const { sched, requests } = await observe(t);
  const job = sched.job<string>("t");

  await Promise.all(range(0, 1_000).map(() => job.submit(PAYLOAD)));

  const largest = Math.max(...requests.map((body) => JSON.stringify(body).length));
  assert.ok(largest > 500 << 10 && largest <= 512 << 10, `${largest}`);
});

it("only the job that exceeds the proxy's limit alone fails", async () => {
  const { sched } = await connect({ endpoints: [`${NGINX}/413`] });
  const job = sched.job<string>("t", { contentType: "text/plain" });

  // JSON escapes a control character with six bytes.
  const payloads = ["small", "\x01".repeat(60_000), "small"];
  const error = await job.submitMany(payloads).catch((error: unknown) => error);

  assert.ok(error instanceof SubmitManyError);
  const reasons = error.results.map((each) => (each instanceof SchedError ? each.reason : ""));
  assert.deepEqual(reasons, ["", "MESSAGE_TOO_LARGE", ""]);
});

for (const location of ["", "/413", "/reset"]) {
  it(`large children are submitted behind nginx${location}`, async (t) => {
    const { sched } = await connect({ endpoints: [NGINX + location] });
    const measure = sched.job("measure", {}, (text: string) => text.length);
    const children = Array(30).fill(LARGE);
    const parent = sched.job("parent", FAST_RETRY, (_, job) => job.runChildren("all", measure, children));
    work(t, sched);

    assert.deepEqual(await (await parent.submit()).result(), Array(30).fill(LARGE.length));
  });

  it(`a large schedule set pauses only undeclared schedules behind nginx${location}`, async (t) => {
    const url = NGINX + location;
    const { client, read } = await connect();
    const byName = (a: Json, b: Json) => a.name.localeCompare(b.name);
    const list = async (): Promise<Json[]> => (await read("schedules")).schedules.sort(byName);
    const states = async () => (await list()).map(({ state }) => state).join();
    const deploy = async (numbers: number[], expected: string[]) => {
      const sched = client({ endpoints: [url], name: "shop" });
      const job = sched.job<string>("t");
      for (const number of numbers) sched.schedule(`s${100 + number}`, job.prepare(LARGE), { cron: "@yearly" });
      work(t, sched);
      await eventually(async () => (await states()) === expected.join());
    };

    await deploy(range(0, 30), Array(30).fill("ACTIVE"));
    await deploy(range(1, 31), ["PAUSED", ...Array(30).fill("ACTIVE")]);
  });
}

it("nginx does not buffer a watch", async () => {
  const { sched } = await connect({ endpoints: [NGINX] });
  const handle = await sched.job("t").submit();

  const states = [];
  for await (const { state } of handle.watch()) {
    states.push(state);
    if (state === "READY") await handle.cancel();
  }

  assert.deepEqual(states, ["READY", "CANCELLED"]);
});
