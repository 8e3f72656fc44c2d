import assert from "node:assert/strict";
import { it } from "node:test";
import { Sched, type ScheduleFilter } from "schedclient";
import { SchedTest, SchedTestError } from "schedclient/testing";
import { UnappliedDeclarations } from "../dist/unapplied.js";
import { connect, Program, work } from "./support.js";

const YEARLY = { cron: "0 8 1 1 *", timeZone: "Asia/Tokyo" };

async function namesOf(sched: Sched, filter: ScheduleFilter): Promise<string[]> {
  const names = [];
  for await (const { name } of sched.listSchedules(filter)) names.push(name);
  return names.sort();
}

for (const isTestMode of [false, true]) {
  it(`a customer's schedules are put, listed, paused and deleted ${isTestMode ? "in test mode" : "on a node"}`, async (t) => {
    const { sched } = await connect();
    const mode = isTestMode ? SchedTest.start() : undefined;
    t.after(() => mode?.stop());
    const digest = sched.job<{ customer: number }>("digest", { queue: "mail" });
    sched.onSubmit((job) => ({ ...job, key: job.key ?? "ambient" }));

    await sched.putSchedule("a-1", digest.prepare({ customer: 1 }, { key: "a" }), {
      ...YEARLY,
      labels: { "x.y": "1" },
    });
    await sched.putSchedule("b-1", digest.prepare({ customer: 2 }), { ...YEARLY, paused: true });
    await sched.putSchedule("b-1", digest.prepare({ customer: 3 }), YEARLY);

    const { state, cron, timeZone, job } = await sched.getSchedule("b-1");
    assert.deepEqual([state, cron, timeZone], ["PAUSED", [YEARLY.cron], "Asia/Tokyo"]);
    assert.deepEqual({ ...job }, { type: "digest", queue: "mail", key: "ambient", payload: { customer: 3 } });
    const filters = [{}, { key: "a" }, { namePrefix: "b-" }, { labels: { "x.y": "1" } }, { key: "a", namePrefix: "b" }];
    const lists = await Promise.all(filters.map((filter) => namesOf(sched, filter)));
    assert.deepEqual(lists, [["a-1", "b-1"], ["a-1"], ["b-1"], ["a-1"], []]);
    await assert.rejects(namesOf(sched, { key: "" }), TypeError);

    await sched.resumeSchedule("b-1", { catchUp: true });
    await sched.pauseSchedule("a-1", { note: "unpaid" });
    assert.deepEqual(
      [(await sched.getSchedule("a-1")).state, (await sched.getSchedule("b-1")).state],
      ["PAUSED", "ACTIVE"],
    );
    const trigger = () => sched.triggerSchedule("b-1", { operationId: "1", payload: { customer: 4 } });
    assert.deepEqual([(await trigger()).duplicate, (await trigger()).duplicate], [false, true]);
    assert.deepEqual(
      [await sched.deleteSchedule("a-1", { cancelRunning: true }), await sched.deleteSchedule("a-1")],
      [true, false],
    );
    await assert.rejects(sched.pauseSchedule("a-1"), { reason: "SCHEDULE_NOT_FOUND" });
  });
}

it("a preview takes the options of a put", async () => {
  const { sched } = await connect();
  const everyDays = { days: 2, at: ["09:00", "10:00"] };
  const options = { everyDays, cron: ["0 8 1,2 1 *", "@yearly"], jitter: 60_000, maxRuns: 99, labels: { a: "b" } };

  await sched.putSchedule("s", "t", options);

  const [preview, stored] = [await sched.previewSchedule(options), await sched.getSchedule("s")];
  assert.deepEqual([preview.description, preview.next.length], [stored.description, 10]);
});

it("a test asserts on a schedule, and runs its job with a fire time", async (t) => {
  const mode = SchedTest.start();
  t.after(() => mode.stop());
  const sched = new Sched();
  const digest = sched.job("digest", {}, (id: number, job) => [id, job.schedule, job.scheduledFireTimeLocal]);
  const fireTime = "2031-07-01T12:00:00Z";

  await sched.putSchedule("s", digest.prepare(7), { cron: "@daily", timeZone: "America/St_Johns" });

  const { job, cron, paused } = mode.assertScheduled("s", digest);
  assert.deepEqual([cron, paused], [["@daily"], false]);
  assert.deepEqual(await mode.run(job, { fireTime }), [7, "s", "2031-07-01T09:30:00-02:30"]);
  assert.deepEqual(await mode.run(digest, 8, { fireTime }), [8, "digest", "2031-07-01T12:00:00+00:00"]);
  assert.deepEqual((await mode.run(await digest.trigger("s", { payload: 9 }))).slice(0, 2), [9, "s"]);
  assert.throws(() => mode.assertScheduled("s", "other"), SchedTestError);
  assert.throws(() => mode.assertScheduled("other"), SchedTestError);
  assert.throws(() => mode.assertNotScheduled("s"), SchedTestError);
  await sched.deleteSchedule("s");
  mode.assertNotScheduled("s");
});

it("a process that exits without a worker warns about its declarations", async (t) => {
  const code = `import { Sched } from "schedclient";
    const sched = new Sched({ name: "app" });
    sched.queue("crm", { maxConcurrency: 2 });
    sched.schedule("s", "t", { cron: "@daily" });`;

  const program = new Program(t, [process.execPath, "--input-type=module", "--eval", code]);

  assert.equal(await program.exit, 0);
  assert.match(program.output, /queue 'crm' or 1 more.*putSchedule/);
});

it("only a client that starts no worker warns about its declarations", async (t) => {
  UnappliedDeclarations.isSilenced = false;
  const warnings: string[] = [];
  const logger = { info() {}, error() {}, warn: (text: string) => void warnings.push(text) };
  const { sched: web, client } = await connect({ name: "app", logger });
  const worker = client({ name: "app", logger });
  t.mock.timers.enable({ apis: ["setTimeout"] });
  web.schedule("ignored", "t", YEARLY);
  worker.schedule("applied", "t", YEARLY);

  work(t, worker, { queues: [] });
  t.mock.timers.tick(10_000);
  t.mock.timers.reset();

  assert.equal(warnings.length, 1);
  assert.match(warnings[0] ?? "", /'ignored'/);
});
