import assert from "node:assert/strict";
import { it } from "node:test";
import { connect, eventually, type Json, work } from "./support.js";

it("the first job of a client without a worker finds its queue ordered", async () => {
  const { sched, read } = await connect({ name: "app" });
  sched.queue("hooks", { ordering: "BLOCK" });

  await sched.job("t", { queue: "hooks", key: "acme" }).submit();

  assert.equal((await read("queues/hooks/ordering")).ordering, "BLOCK");
});

it("a deleted queue is declared again after 10 s", async (t) => {
  const { sched, read } = await connect({ name: "app" });
  sched.queue("hooks", { ordering: "BLOCK" });
  await sched.job("other").submit();
  await sched.call("DELETE", "/v1/queues/hooks");
  const now = performance.now.bind(performance);
  t.mock.method(performance, "now", () => now() + 10_000);

  await sched.job("t", { queue: "hooks", key: "acme" }).submit();

  assert.equal((await read("queues/hooks/ordering")).ordering, "BLOCK");
});

it("a worker applies and polls a declared queue unless it opts out", async (t) => {
  const { sched, read } = await connect({ name: "app" });
  sched.queue("premium", { keyRate: { count: 2 } });
  sched.queue("other", { runWorker: false });
  const job = sched.job<number, number>("t", { queue: "other" }, (number) => number + 1);
  const unserved = await job.submit(0);

  work(t, sched);

  assert.equal(await (await job.submit(1, { queue: "premium" })).result(), 2);
  assert.equal((await unserved.get()).state, "READY");
  const premium = (await read("queues")).queues.find(({ name }: Json) => name === "premium");
  assert.equal(premium.declared_limits.key_rate.count, 2);
});

it("a worker without a queue to poll requires a name, and applies the declarations", async (t) => {
  const { sched, client, read } = await connect({ name: "app" });
  sched.queue("other", { runWorker: false, maxConcurrency: 1 });

  work(t, sched);

  await eventually(async () => (await read("queues")).queues[0]?.declared_limits?.max_concurrency === 1);
  assert.throws(() => client().startWorker(), /no queue to poll/);
});
