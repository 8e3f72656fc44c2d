import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { it } from "node:test";
import { Fail, type RunMiddleware, type SubmitMiddleware } from "schedclient";
import { connect, work } from "./support.js";

it("middleware carries the caller's context through every way to submit, in the order of registration", async (t) => {
  const { sched } = await connect();
  const path = new AsyncLocalStorage<string>();
  const job = sched.job("t", { key: "k", headers: { a: "1" } }, (payload: number, { headers }) => [
    payload,
    headers.a,
    path.getStore(),
  ]);
  sched.onSubmit((job) => ({ ...job, headers: { ...job.headers, path: `${path.getStore()}/${job.key}` } }));
  sched.onSubmit((job) => ({ ...job, headers: { path: `${job.headers?.path}/${job.headers?.a}` }, payload: 7 }));
  sched.onRun((job, next) => path.run(`${job.headers.path}/outer`, next));
  sched.onRun(async (_, next) => void (await path.run(`${path.getStore()}/inner`, next)));
  work(t, sched);

  const handles = await path.run("caller", async () => [
    await job.submit(1, { key: undefined, headers: { b: "2" } }),
    await job.setByUniqueKey("u", 2),
    ...(await job.submitMany([3])),
  ]);

  for (const handle of handles) assert.deepEqual(await handle.result(), [7, "1", "caller/k/1/outer/inner"]);
});

it("run middleware can replace a job's signal", async (t) => {
  const { sched } = await connect();
  const job = sched.job("t", (_, { signal }) => signal.reason);
  sched.onRun((context, next) => Object.assign(context, { signal: AbortSignal.abort("replaced") }) && next());
  work(t, sched);

  assert.equal(await (await job.submit()).result(), "replaced");
});

it("nothing is submitted if submit middleware throws or returns no job", async () => {
  const { client, list } = await connect();
  const faults = [() => JSON.parse("{"), () => {}, async (job: object) => job, (job: object) => ({ ...job, typo: 1 })];

  for (const [index, middleware] of faults.entries()) {
    const sched = client();
    sched.onSubmit(middleware as SubmitMiddleware);
    await assert.rejects(sched.job("t").submit(), index === 0 ? SyntaxError : TypeError);
  }

  assert.deepEqual(await list(), []);
});

it("run middleware can replace an error, but cannot skip the handler or hide its failure", async (t) => {
  const { sched } = await connect();
  const cases: Record<string, RunMiddleware> = {
    replaces: (_, next) => next().catch(() => Promise.reject(new Fail())),
    skips: () => {},
    hides: (_, next) => next().catch(() => {}),
    forgets: (_, next) => void next(),
  };
  sched.onRun((job, next) => cases[job.id]?.(job, next));
  const job = sched.job<string>("t", { maxAttempts: 2, retryDelays: [1] }, () => Promise.reject(new Error()));
  work(t, sched);

  const handles = await job.submitMany(Object.keys(cases), (id) => ({ id }));

  const jobs = await Promise.all(handles.map((handle) => handle.wait()));
  assert.deepEqual(
    jobs.map(({ state, attempts }) => `${state} ${attempts}`),
    ["DEAD 1", "DEAD 2", "DEAD 2", "DEAD 2"],
  );
});
