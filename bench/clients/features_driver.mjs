// The Node.js load generator of features.py, which describes its protocol. The system is node, http, bullmq or dbos.
import { Agent, request } from "node:http";
import { createRequire } from "node:module";
import { createInterface } from "node:readline";
import { json } from "node:stream/consumers";

const CALLERS = 64;
const SLOTS = 200;
const STEPS = ["a", "b", "c", "d", "e"];
const CHILDREN = 10;
const DAY_MS = 86_400_000;
const KEY = Buffer.alloc(32).toString("base64");
const [SMALL, LARGE] = ["x".repeat(Number(process.env.PAYLOAD_BYTES ?? 100)), "x".repeat(32_000)];

// A caller pauses while this many of its repetitions are unfinished, so that submitting does not starve the worker.
const MAX_OPEN = 16;

const [system, addresses] = process.argv.slice(2);
const requirePeer = createRequire(new URL("../bullmq/", import.meta.url));
const unfinished = new Map();
let lastNumber = 0;

// A feature starts repetition n. It or the repetition's last handler calls finish(n).
function finish(n) {
  unfinished.get(n)?.();
  unfinished.delete(n);
}

function failOnce(n, attempt) {
  if (n % 5 === 0 && attempt === 1) throw new Error("The first attempt fails.");
  finish(n);
}

const finishing = (call) => (n) => call(n).then(() => finish(n));

async function startSched(options = {}) {
  const { Sched, AesGcmCodec } = await import("../../clients/node/dist/index.js");
  const logger = { debug() {}, info() {}, warn() {}, error() {} };
  const codec = options.encrypts ? new AesGcmCodec({ keys: { k: KEY }, currentKeyId: "k", fingerprintKey: KEY }) : null;
  return new Sched({ endpoints: addresses.split(","), logger, ...(codec && { codec }) });
}

const systems = {
  async node() {
    const [sched, encrypting] = [await startSched(), await startSched({ encrypts: true })];
    const plain = sched.job("plain", ({ n }) => finish(n));
    const encrypted = encrypting.job("plain", { queue: "encrypted" }, ({ n }) => finish(n));
    const leaf = sched.job("leaf", () => 1);
    const flaky = sched.job("flaky", { retryDelays: [1] }, ({ n }, job) => failOnce(n, job.attempt));
    const steps = sched.job("steps", async ({ n }, job) => {
      for (const name of STEPS) await job.step(name, () => SMALL);
      finish(n);
    });
    const parent = sched.job("parent", async ({ n }, job) => {
      await job.runChildren("c", leaf, Array(CHILDREN).fill({ pad: SMALL }));
      finish(n);
    });
    const approval = sched.job("approval", async ({ n }, job) => {
      await job.waitForSignal("go");
      finish(n);
    });
    for (const client of [sched, encrypting]) client.startWorker({ slots: SLOTS });
    const later = () => leaf.submit({ pad: SMALL }, { delay: DAY_MS });
    const { id } = await later();
    return {
      plain: (n) => plain.submit({ n, pad: SMALL }),
      large: (n) => plain.submit({ n, pad: LARGE }),
      encrypted: (n) => encrypted.submit({ n, pad: SMALL }),
      unique: (n) => plain.submit({ n, pad: SMALL }, { uniqueKey: `${n}` }),
      retry: (n) => flaky.submit({ n }),
      result: finishing(async () => (await leaf.submit({ pad: SMALL })).result()),
      steps: (n) => steps.submit({ n }),
      children: (n) => parent.submit({ n }),
      signal: async (n) => sched.signal(await approval.submit({ n }), "go"),
      "follow-up": (n) => leaf.submit({ pad: SMALL }, { onSuccess: plain.prepare({ n }) }),
      dependency: async (n) => plain.submit({ n }, { after: [await leaf.submit({ pad: SMALL })] }),
      cancel: finishing(async () => sched.cancel(await later())),
      read: finishing(() => sched.get(id)),
      schedule: finishing(async (n) => {
        await sched.putSchedule(`s${n}`, leaf.prepare({}), { cron: "0 8 1 1 *" });
        await sched.deleteSchedule(`s${n}`);
      }),
    };
  },

  // One request for each call, to the leader. The Node.js client's worker runs the jobs.
  async http() {
    const sched = await startSched();
    sched.job("plain", ({ n }) => finish(n));
    sched.startWorker({ slots: SLOTS });
    const [leader, agent] = [addresses.split(",").at(-1), new Agent({ keepAlive: true })];
    const call = async (method, path, body) => {
      const response = await new Promise((resolve, reject) => {
        const options = { method, agent, headers: { "content-type": "application/json" } };
        const url = `${leader}/v1/${path}?namespace=${process.env.SCHED_NAMESPACE ?? "default"}`;
        request(url, options, resolve).on("error", reject).end(JSON.stringify(body));
      });
      const content = await json(response);
      if (response.statusCode !== 200) throw new Error(content.message);
      return content;
    };
    const submit = (payload, more) => call("POST", "jobs", { type: "plain", payload, ...more });
    const later = () => submit({ pad: SMALL }, { delay: "1d" });
    const { id } = await later();
    return {
      plain: (n) => submit({ n, pad: SMALL }),
      large: (n) => submit({ n, pad: LARGE }),
      cancel: finishing(async () => call("POST", "jobs:cancel", { ids: [(await later()).id] })),
      read: finishing(() => call("GET", `jobs/${id}`)),
    };
  },

  // The settings are those of bench/bullmq/driver.mjs. BullMQ's nearest equivalent of a step is updateData.
  async bullmq() {
    const [{ FlowProducer, Queue, QueueEvents, Worker }, { Redis }] = ["bullmq", "ioredis"].map(requirePeer);
    const connect = () => ({ connection: new Redis(addresses, { maxRetriesPerRequest: null }) });
    const [queue, flows] = [new Queue("q", connect()), new FlowProducer(connect())];
    const handle = async (job) => {
      if (job.name === "steps") for (const step of STEPS) await job.updateData({ ...job.data, step, value: SMALL });
      if (job.name === "parent") await job.getChildrenValues();
      if (job.name === "flaky") failOnce(job.data.n, job.attemptsMade + 1);
      finish(job.data.n);
      return 1;
    };

    // Only the jobs of this queue pay for the reading of their events.
    const [awaited, events] = [new Queue("awaited", connect()), new QueueEvents("awaited", connect())];
    for (const { name } of [queue, awaited]) new Worker(name, handle, { ...connect(), concurrency: SLOTS });
    await events.waitUntilReady();
    const leaf = { name: "leaf", queueName: "q", data: { pad: SMALL } };
    const flow = (n, count) => flows.add({ ...leaf, name: "parent", data: { n }, children: Array(count).fill(leaf) });
    const later = () => queue.add("leaf", leaf.data, { delay: DAY_MS });
    const { id } = await later();
    return {
      plain: (n) => queue.add("plain", { n, pad: SMALL }),
      large: (n) => queue.add("plain", { n, pad: LARGE }, { removeOnComplete: true }),
      unique: (n) => queue.add("plain", { n, pad: SMALL }, { deduplication: { id: `u${n}` } }),
      retry: (n) => queue.add("flaky", { n }, { attempts: 3, backoff: 1 }),
      result: finishing(async () => (await awaited.add("leaf", leaf.data)).waitUntilFinished(events)),
      steps: (n) => queue.add("steps", { n }),
      children: (n) => flow(n, CHILDREN),
      "follow-up": (n) => flow(n, 1),
      cancel: finishing(async () => queue.remove((await later()).id)),
      read: finishing(() => queue.getJob(id)),
      schedule: finishing(async (n) => {
        await queue.upsertJobScheduler(`s${n}`, { pattern: "0 8 1 1 *" });
        await queue.removeJobScheduler(`s${n}`);
      }),
    };
  },

  // Workflows start in the calling process, without a queue, which is DBOS's fastest way.
  async dbos() {
    const { DBOS } = requirePeer("@dbos-inc/dbos-sdk");
    const register = (name, run) => DBOS.registerWorkflow(run, { name });
    const steps = register("steps", async (n) => {
      for (const name of STEPS) await DBOS.runStep(async () => SMALL, { name });
      finish(n);
    });
    const approval = register("approval", async (n) => {
      await DBOS.recv("go", 3_600);
      finish(n);
    });
    DBOS.setConfig({ name: "bench", systemDatabaseUrl: addresses, systemDatabasePoolSize: 32, logLevel: "error" });
    await DBOS.launch();
    return {
      steps: (n) => DBOS.startWorkflow(steps)(n),
      signal: async (n) => DBOS.send((await DBOS.startWorkflow(approval)(n)).workflowID, true, "go"),
    };
  },
};

// Returns when the caller's calls have returned, with the promise of the repetition's end.
async function start(feature) {
  const n = ++lastNumber;
  const done = new Promise((resolve) => unfinished.set(n, resolve));
  await feature(n);
  return { done };
}

const operations = {
  async rate(feature, end) {
    const first = lastNumber;
    const runCaller = async () => {
      const open = [];
      while (performance.now() < end) {
        if (open.push((await start(feature)).done) === MAX_OPEN) await open.shift();
      }
      await Promise.all(open);
    };
    await Promise.all(Array.from({ length: CALLERS }, runCaller));
    return lastNumber - first;
  },

  async alone(feature, end) {
    const durations = [];
    do {
      const startedAt = performance.now();
      await (await start(feature)).done;
      durations.push(performance.now() - startedAt);
    } while (performance.now() < end);
    return durations.sort((a, b) => a - b)[durations.length >> 1];
  },
};

const features = await systems[system]();
console.log(JSON.stringify(Object.keys(features)));
for await (const line of createInterface({ input: process.stdin })) {
  const [operation, name, seconds] = line.split(" ");
  console.log(`${await operations[operation](features[name], performance.now() + 1_000 * seconds)}`);
}

process.exit();
