// Type tests. The compiler checks this file, and nothing runs it.
import { type JobHandle, Sched } from "schedclient";

type Equal<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false;
const hasType =
  <Expected>() =>
  <Actual>(_: Actual, ..._mismatch: Equal<Actual, Expected> extends true ? [] : [never]) => {};

const sched = new Sched();
const quote = sched.job("quote", {}, async ({ items }: { items: number }) => ({ cents: items, at: new Date() }));
const report = sched.job("report", {}, () => {});
const remote = sched.job<string, number[]>("remote");
const handle = await quote.submit({ items: 1 }, { id: undefined, delay: "1h30m" });

hasType<{ cents: number; at: string }>()(await handle.result());
hasType<JobHandle<number[]>[]>()(await remote.submitMany(["a"], (id) => ({ id })));
hasType<number[]>()(await (await remote.handle("id")).result());
hasType<unknown>()(await (await sched.handle("id")).result());
sched.job("next", {}, (_, job) => hasType<number[]>()(job.predecessorResult(remote)));
sched.job("last", {}, async (_, job) => hasType<number[][]>()((await job.dependencies()).map((p) => p.result(remote))));
sched.job("parent", {}, async (_, job) => {
  hasType<{ at: string }>()(await job.step("a", async () => ({ at: new Date() })));
  hasType<number[][]>()(await job.runChildren("b", remote, ["a"], (key, index) => ({ key, priority: index })));
  hasType<number[] | undefined>()((await job.runChildrenWithOutcomes("c", remote, new Set(["a"])))[0]?.result());
  // @ts-expect-error The payloads have the wrong type.
  await job.runChildren("d", remote, [1]);
  // @ts-expect-error A child has no ID.
  await job.runChildren("e", remote, ["a"], (id) => ({ key: id, id }));
  // @ts-expect-error Children cannot share a unique key.
  await job.runChildren("f", remote, ["a"], { unique: "key" });
});
await remote.submitMany(["a"], { after: [handle, "id"] });
await report.submit();
report.schedule("nightly", { cron: "@daily" });

// @ts-expect-error The payload is required.
await quote.submit();
// @ts-expect-error The payload has the wrong type.
await quote.submit({ items: "1" });
// @ts-expect-error The payloads have the wrong type.
await quote.submitMany([1]);
// @ts-expect-error The follow-up's payload has the wrong type.
quote.followUp("1");
// @ts-expect-error The schedule's payload is required.
quote.schedule("nightly", { cron: "@daily" });
// @ts-expect-error The duration has no unit.
await remote.submit("a", { delay: "5" });
// @ts-expect-error The delivery is unknown.
await remote.submit("a", { delivery: "ONCE" });
// @ts-expect-error Jobs cannot share an ID.
await remote.submitMany(["a"], { id: "1" });
// @ts-expect-error A definition has no ID.
sched.job("t", { id: "1" });
// @ts-expect-error The key is an argument.
await remote.setByUniqueKey("key", "a", { unique: "other" });

// @ts-expect-error Misspelt.
new Sched({ url: "http://node:7070" });
// @ts-expect-error Misspelt.
sched.job("t", { qeueu: "mail" });
// @ts-expect-error Misspelt.
await remote.submit("a", { dealy: "5m" });
// @ts-expect-error Misspelt.
await remote.submit("a", { retry: { attempts: 3 } });
// @ts-expect-error Misspelt.
await remote.submitMany(["a"], { dealy: "5m" });
// @ts-expect-error Misspelt.
await remote.submitMany(["a"], (id) => ({ id, dealy: "5m" }));
// @ts-expect-error Misspelt.
await remote.setByUniqueKey("key", "a", { dealy: "5m" });
// @ts-expect-error Misspelt.
remote.followUp("a", { dealy: "5m" });
// @ts-expect-error Misspelt.
report.schedule("nightly", { timezone: "UTC" });
// @ts-expect-error Misspelt.
await sched.openBatch("b", { onSucess: report.followUp() });
// @ts-expect-error Misspelt.
await handle.reschedule({ after: "5m" });
// @ts-expect-error Misspelt.
await handle.wait({ timeout: 5 });
// @ts-expect-error Misspelt.
sched.startWorker({ slots: 1 });
