import assert from "node:assert/strict";
import { it } from "node:test";
import { connect, type Json, work } from "./support.js";

it("the first job of a client without a worker finds its queue ordered", async () => {
  const { sched, read } = await connect({ name: "app" });
  sched.queue("hooks", { ordering: "BLOCK" });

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
