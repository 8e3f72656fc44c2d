// The conformance driver of the Node.js client. DESIGN.md describes the protocol.
import { AsyncLocalStorage } from "node:async_hooks";
import { randomInt, randomUUID } from "node:crypto";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import { context, propagation, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { W3CTraceContextPropagator } from "@opentelemetry/core";
import { BasicTracerProvider } from "@opentelemetry/sdk-trace-base";
import {
  AesGcmCodec,
  ChildFailed,
  Fail,
  JobFailedError,
  RateLimited,
  Sched,
  SchedError,
  Snooze,
  SubmitManyError,
} from "schedclient";

const CLIENT = "node";
const TUNING = { maxAttempts: 4, retryDelays: ["5s", "1m"], runTimeout: "2m" };

const namespace = process.argv[2] === "--namespace" ? process.argv[3] : "conformance";
const { CODEC_KEY, CODEC_ERRORS } = process.env;
const keys = { keys: { a: CODEC_KEY }, currentKeyId: "a", fingerprintKey: CODEC_KEY };
const codec = CODEC_KEY ? new AesGcmCodec(keys) : undefined;
const sched = new Sched({ namespace, name: CLIENT, timeout: "60s", codec, encodeErrors: Boolean(CODEC_ERRORS) });
const queue = CLIENT;
const gates = new Map();
const handles = new Map();
const releases = new Map();
const ambient = new AsyncLocalStorage();

function gateOf(name) {
  if (!gates.has(name)) {
    const gate = {};
    gate.opened = new Promise((resolve) => Object.assign(gate, { open: resolve }));
    gates.set(name, gate);
  }

  return gates.get(name);
}

function failUnlessOpen(gate) {
  if (!gateOf(gate).isOpen) throw new Fail(`closed-${gate}`);
}

const traceId = () => trace.getActiveSpan()?.spanContext().traceId;
const describe = ({ state, error }) => ({ state, error });

function begin(job, value) {
  console.log(`run ${job.id} ${job.attempt}`);
  return { value, client: CLIENT, trace: traceId() };
}

const sumOf = (targets) => targets.reduce((sum, each) => sum + each.result().value, 0);

function report(job, reply, values) {
  console.log(`results ${job.id} ${values.join(",")}`);
  return { ...reply, value: values.filter(Number.isInteger).reduce((sum, each) => sum + each, 0) };
}

const pad = (number, padding) =>
  padding ? `${number}:${padding}:${String.fromCharCode(97 + Number(number % 26n)).repeat(padding)}` : `${number}`;

// Returns the number of a padded text, or -1 if the text is damaged.
function unpad(text) {
  const [number, padding = 0] = text.split(":");
  return text === pad(BigInt(number), Number(padding)) ? number : "-1";
}

// Returns the step's value, or the children's results.
async function runStage(job, name, { ms, children, targets, awaitsSignal, sleeps, valuePadding }, catches) {
  if (children) {
    const group = [name, definitions.scripted, children, { queue: "plain", ...(ms > 0 && { delay: `${ms}ms` }) }];
    if (!catches) return job.runChildren(...group);
    return (await job.runChildrenWithOutcomes(...group)).map((each) => (each.succeeded ? each.result() : "0"));
  }

  if (awaitsSignal) return [unpad((await job.waitForSignal(name, { timeout: `${ms}ms` })) ?? "0")];
  if (sleeps) {
    await job.sleep(name, `${ms}ms`);
    return ["0"];
  }

  const step = async () => {
    console.log(`ran ${job.fencingToken}`);
    await (targets ? job.waitFor({ jobs: targets, timeout: `${ms}ms` }) : setTimeout(ms));
    return pad(job.fencingToken, valuePadding);
  };
  return [unpad(await job.step(name, step))];
}

async function runScript({ behaviors, stages = [] }, job) {
  const token = `${job.fencingToken}`;
  const behavior = behaviors[Number(job.fencingToken % 101n) % behaviors.length];
  let outcome = "Stopped";
  const throwUnlessSuccess = () => {
    if (behavior.outcome === "Success") return;
    outcome = behavior.outcome;
    throw {
      Fail: new Fail("Never."),
      Snooze: new Snooze("1s"),
      RateLimited: new RateLimited("2s"),
      Retry: new Error("Not now."),
    }[outcome];
  };
  const runWithCursor = async () => {
    console.log(`state ${token} ${job.cursor ?? 0}`);
    await setTimeout(behavior.ms);
    if (behavior.saves) {
      const sent = Date.now();
      await job.saveCursor(token);
      console.log(`saved ${token} ${sent}`);
    }

    throwUnlessSuccess();
  };
  console.log(`start ${token} ${Date.now()} ${job.attempt} ${job.queue} ${job.id}`);
  job.onAttemptEnd(() => console.log(`end ${token} ${Date.now()} ${outcome}`));
  try {
    await (behaviors.some((each) => each.saves) ? job.step("cursor", runWithCursor) : setTimeout(behavior.ms));
    for (const [index, stage] of stages.slice(0, stages.length - (behavior.skips ?? 0)).entries()) {
      console.log(`stage ${token} ${Date.now()}`);
      const values = await runStage(job, `s${index}`, stage, behavior.catches);
      console.log(["returned", token, Date.now(), ...values].join(" "));
    }

    throwUnlessSuccess();
    outcome = "Success";
    return token;
  } catch (error) {
    const isRejection = error instanceof SchedError ? !error.transient : error instanceof Fail;
    if (error instanceof ChildFailed) {
      console.log(`child-failed ${token}`);
      outcome = "Fail";
    } else if (outcome === "Stopped" && isRejection && error.reason !== "LEASE_LOST") {
      console.log(`stage-rejected ${token} ${error.reason ?? error.message.match(/[A-Z]+_[A-Z_]+/) ?? "UNKNOWN"}`);
      outcome = "Fail";
      throw new Fail("Never.");
    }

    throw error;
  }
}

const ocrPage = sched.job("ocr-page", { queue }, (page) => {
  const [days, hours] = page.timeLimit.split(/[.:]/).map(Number);
  const seconds = Date.parse(page.scannedAt) / 1000;
  const seen = [page.pageNumber, page.wordCounts.first_line, page.urgency, 24 * days + hours, seconds];
  return { workerName: CLIENT, lastBox: page.cropBoxes.at(-1), seenValues: seen.map(String) };
});

async function submitOcr(queue) {
  const page = {
    pageNumber: 7,
    cropBoxes: [{ topLeft: 3, lineWidth: 2 }],
    wordCounts: { first_line: 5 },
    urgency: "VeryHigh",
    timeLimit: "1.01:00:00",
    scannedAt: new Date(86_400_000).toISOString(),
  };
  const result = await (await ocrPage.submit(page, { queue })).result();
  return { client: result.workerName, value: result.lastBox.topLeft, results: result.seenValues };
}

const definitions = {
  add: sched.job("add", { queue }, ({ a, b }, job) => begin(job, a + b)),
  twice: sched.job("twice", { queue }, (_, job) => begin(job, 2 * job.predecessorResult(definitions.add).value)),
  hold: sched.job("hold", { queue }, async ({ gate }, job) => {
    const reply = begin(job, 0);
    job.progress(50, "half");
    await Promise.race([gateOf(gate).opened, once(job.signal, "abort")]);
    if (job.signal.aborted) console.log(`cancelled ${job.id}`);
    job.signal.throwIfAborted();
    return reply;
  }),
  hang: sched.job("hang", { queue, maxAttempts: 1, runTimeout: "2s" }, async ({ gate }, job) => {
    const reply = begin(job, 0);
    await gateOf(gate).opened;
    return reply;
  }),
  flaky: sched.job("flaky", { queue, maxAttempts: 3, retryDelays: ["10ms"] }, ({ failures, permanent }, job) => {
    const reply = begin(job, job.attempt);
    if (job.attempt <= failures) throw new (permanent ? Fail : Error)(`boom-${job.attempt}`);
    return reply;
  }),
  remember: sched.job("remember", { queue }, ({ value }, job) => {
    const reply = begin(job, ambient.getStore() ?? 0);
    ambient.enterWith(value);
    return reply;
  }),
  stray: sched.job("stray", { queue, maxAttempts: 1 }, async ({ awaits }, job) => {
    const reply = begin(job, 0);
    await new Promise((resolve) => {
      setImmediate(() => {
        if (!awaits) resolve();
        throw new Error("stray-task");
      });
    });
    return reply;
  }),
  gated: sched.job("gated", { queue }, ({ gate, value }, job) => {
    const reply = begin(job, value);
    failUnlessOpen(gate);
    return reply;
  }),
  limited: sched.job("limited", { queue }, () => {
    throw new RateLimited("30m");
  }),
  scripted: sched.job("scripted", { queue }, runScript),
  sumDependencies: sched.job("sumDependencies", { queue }, async (_, job) =>
    begin(job, 1 + sumOf(await job.dependencies())),
  ),
  stepped: sched.job("stepped", { queue, retryDelays: ["10ms"] }, async (_, job) => {
    const reply = begin(job, 3);
    const count = async () => {
      for (let number = (job.cursor ?? 0) + 1; number <= 3; number++) {
        console.log(`step ${job.id} count ${number}`);
        await job.saveCursor(number);
        if (number === 2) throw new Error("Not now.");
      }
    };
    await job.step("first", () => console.log(`step ${job.id} first`));
    await job.step("count", count);
    return reply;
  }),
  export: sched.job("export", { queue, retryDelays: ["10ms"] }, async ({ gate }, job) => {
    const upload = await job.step("create", () => {
      const value = randomInt(1, 2 ** 31);
      console.log(`step ${job.id} create ${value}`);
      return { value };
    });
    await job.step("parts", async () => {
      if (job.cursor === undefined) {
        await job.saveCursor(1);
        throw new Error("Not now.");
      }

      console.log(`step ${job.id} parts`);
      while (!gateOf(gate).isOpen) {
        await setTimeout(50);
        await job.saveCursor(job.cursor + 1);
      }
    });
    return begin(job, upload.value);
  }),
  order: sched.job("order", { queue }, async ({ unique }, job) => {
    await job.step("pay", async () => {
      const options = { key: job.key, ...(unique && { uniqueKey: job.id, onConflict: "RETURN_EXISTING" }) };
      await job.waitFor({ jobs: [await definitions.add.submit({ a: 1, b: 1 }, options)] });
    });
    return begin(job, 0);
  }),
  backfill: sched.job(
    "backfill",
    { queue, maxAttempts: 3, retryDelays: ["10ms", "1h"] },
    async ({ pages, stride }, job) => {
      await job.step("pages", async () => {
        const page = job.cursor ?? 0;
        if (page >= pages) return;
        await job.saveCursor(page + stride);
        throw new Error("Not now.");
      });
      return begin(job, pages);
    },
  ),
  versioned: sched.job("versioned", { queue }, async (_, job) => {
    const { names, snoozing } = releases.get(job.id);
    for (const name of names) {
      await job.step(name, async () => {
        console.log(`step ${job.id} ${name} ${job.cursor ?? 0}`);
        if (name !== snoozing) return;
        await job.saveCursor((job.cursor ?? 0) + 1);
        throw new Snooze("1h");
      });
    }

    return begin(job, 0);
  }),
  review: sched.job("review", { queue }, async ({ text }, job) => {
    const draft = await job.step("draft", () => `${CLIENT} ${text}`);
    await job.sleep("cool-off", "1s");
    const { approvedBy } = await job.waitForSignal("approval");
    const veto = await job.waitForSignal("veto", { timeout: "1s" });
    return { value: veto === undefined ? 0 : 1, client: CLIENT, trace: `${draft} ${approvedBy}` };
  }),
  parent: sched.job("parent", { queue }, async ({ count, depth }, job) => {
    const reply = begin(job, 0);
    const payloads = Array.from({ length: count }, (_, a) => (depth ? { count, depth: depth - 1 } : { a, b: 1 }));
    const results = await job.runChildren("fanOut", depth ? definitions.parent : definitions.add, payloads);
    const values = results.map((each) => each.value);
    return report(job, reply, values);
  }),
  group: sched.job("group", { queue }, async ({ children, outcomes }, job) => {
    const reply = begin(job, 0);
    const payloads = children.map((child) => child.payload);
    const options = children.map(({ queue, delay }) => ({ queue, delay }));
    const group = ["group", definitions[children[0].type], payloads, (_, index) => options[index]];
    const valueOf = (outcome) => (outcome.succeeded ? outcome.result().value : `${outcome.id} ${outcome.error}`);
    const values = outcomes
      ? (await job.runChildrenWithOutcomes(...group)).map(valueOf)
      : (await job.runChildren(...group)).map((each) => each.value);
    return report(job, reply, values);
  }),
  document: sched.job("document", { queue }, async ({ gate }, job) => {
    const payloads = [0, 1, 2].map((a) => ({ a, b: 1 }));
    await job.runChildren("pages", definitions.add, payloads);
    const name = await job.step("name", () => `${job.id}-${randomUUID()}`);
    await job.step("submit", async () => {
      const batch = await sched.openBatch(name);
      await definitions.add.submitMany(payloads, ({ a }) => ({ batch, id: `${a}`, key: job.key }));
      await batch.close();
    });
    await job.step("wait", async () => {
      await job.waitFor({ batches: [name] });
    });
    failUnlessOpen(gate);
    return begin(job, 0);
  }),
  tuned: sched.job("tuned", { queue: "tuned", ...TUNING }),
};
const tick = sched.job("node-tick", { queue, ...TUNING }, (_, job) => begin(job, 0));
sched.schedule("node-tick", tick, { cron: "0 4 1 1 *", timeZone: "Europe/Berlin" });

const followUpOf = ({ type, payload }) => definitions[type].prepare(payload);

function optionsOf({ id, key, queue, delay, onSuccess }) {
  return { id, key, queue, delay, onSuccess: onSuccess && followUpOf(onSuccess) };
}

function submitMany(jobs, shared = {}) {
  const payloads = jobs.map((job) => job.payload);
  return definitions[jobs[0].type].submitMany(payloads, (_, index) => ({ ...optionsOf(jobs[index]), ...shared }));
}

const camelCase = (name) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());

// Converts a job in the JSON of the HTTP API.
function optionsOfSpec({ type, payload, retry = {}, unique = {}, after, ...spec }) {
  const options = { uniqueKey: unique.key, onConflict: unique.on_conflict, uniqueScope: unique.scope };
  if (after) {
    options.after = { jobs: after.jobs, batches: after.batches };
    options.onDependencyFailure = after.on_failure;
  }

  for (const [name, value] of Object.entries(retry)) {
    options[camelCase(name === "max_attempts" ? name : `retry_${name}`)] = value;
  }

  for (const [name, value] of Object.entries(spec)) {
    const isFollowUp = name.startsWith("on_");
    options[camelCase(name)] = isFollowUp ? sched.prepare(value.type, value.payload, optionsOfSpec(value)) : value;
  }

  return options;
}

const resultsOf = (submitting) =>
  submitting.catch((error) => (error instanceof SubmitManyError ? error.results : Promise.reject(error)));

async function submitSpecs(definition, specs) {
  const payloads = specs.map((spec) => spec.payload);
  const results = await resultsOf(definition.submitMany(payloads, (_, i) => optionsOfSpec(specs[i])));
  return { results: results.map((each) => each.reason ?? (each.duplicate ? "duplicate" : "new")) };
}

const operations = {
  submit: ({ job }) =>
    trace.getTracer(CLIENT).startActiveSpan("request", async () => {
      const handle = await definitions[job.type].submit(job.payload, optionsOf(job));
      handles.set(handle.id, handle);
      return { id: handle.id, duplicate: handle.duplicate, trace: traceId() };
    }),
  async submitMany({ jobs }) {
    const results = await resultsOf(submitMany(jobs));
    return { results: results.map((each) => each.reason ?? each.id) };
  },
  submitSpecs: ({ specs }) => submitSpecs(definitions.scripted, specs),
  submitSpecsTo: ({ endpoint, name, specs }) =>
    submitSpecs(new Sched({ endpoints: [endpoint], namespace: name, timeout: "15s" }).job(specs[0].type), specs),
  submitWithEnvironment: async ({ id, variables, name }) => {
    Object.assign(process.env, variables);
    try {
      await new Sched({ namespace: name }).job("configured").submit(undefined, { id });
      return {};
    } catch (error) {
      return { error: error.message };
    }
  },
  submitToOrderedQueue({ name, job }) {
    const declaring = new Sched({ namespace: "conformance", name });
    declaring.queue(name, { ordering: "BLOCK" });
    return declaring.job(job.type, { queue: name }).submit(job.payload, { key: job.key });
  },
  cancelById: async ({ id, force }) => void (await sched.cancel(id, { force })),
  set: ({ name, job }) => definitions[job.type].setByUniqueKey(name, job.payload, optionsOf(job)),
  findByUniqueKey: async ({ name }) => ({ id: (await sched.findByUniqueKey(name))?.id ?? "" }),
  ocr: ({ name }) => submitOcr(name),
  result: ({ id }) => handles.get(id).result(),
  wait: async ({ id }) => describe(await handles.get(id).wait()),
  async watch({ id }) {
    let last;
    for await (last of handles.get(id).watch()) {
      if (last.progress) console.log(`progress ${id} ${last.progress.percent} ${last.progress.note}`);
    }

    return describe(last);
  },
  cancel: async ({ id }) => void (await handles.get(id).cancel()),
  signal: ({ id, name, text }) => sched.signal(id, name, { approvedBy: text }),
  cancelByKey: async ({ name }) => void (await sched.cancelByUniqueKey(name)),
  reschedule: async ({ id, delay }) => void (await handles.get(id).reschedule({ delay })),
  async batch({ name, jobs, job }) {
    const batch = await sched.openBatch(name, { onSuccess: followUpOf(job) });
    await submitMany(jobs, { batch });
    await batch.close();
  },
  waitBatch: async ({ name }) => ({ succeeded: (await (await sched.batch(name)).wait()).counts.SUCCEEDED }),
  setKeyOverride: ({ name, maxConcurrency, ratePerMinute: count, weight }) =>
    sched.keys.setOverride(queue, name, { maxConcurrency, rate: { count, period: "1m" }, weight }),
  removeKeyOverride: ({ name }) => sched.keys.removeOverride(queue, name),
  pauseKey: ({ name, delay }) => sched.keys.pause(queue, name, { duration: delay }),
  resumeKey: ({ name }) => sched.keys.resume(queue, name),
  async getKey({ name }) {
    const { effectiveLimits, pauses } = await sched.keys.get(queue, name);
    return { value: effectiveLimits.weight, results: pauses.map((pause) => pause.source) };
  },
  async listKeys() {
    const results = [];
    for await (const { key } of sched.keys.list(queue)) results.push(key);
    return { results };
  },
  async putSchedule({ name, job, cron, paused }) {
    const prepared = definitions[job.type].prepare(job.payload, { key: job.key });
    await sched.putSchedule(name, prepared, { cron, timeZone: "Asia/Tokyo", paused });
    return {};
  },
  async getSchedule({ name }) {
    const { state, description, next, recentRuns } = await sched.getSchedule(name);
    const value = recentRuns.filter((run) => run.state === "SUCCEEDED").length;
    return { state, value, results: [description, ...next.map((each) => each.local)] };
  },
  async listSchedules({ key, name }) {
    const results = [];
    for await (const each of sched.listSchedules({ key, namePrefix: name })) results.push(each.name);
    return { results };
  },
  async previewSchedule({ cron }) {
    const { description, next } = await sched.previewSchedule({ cron, timeZone: "Asia/Tokyo" });
    return { results: [description, ...next.map((each) => each.local)] };
  },
  pauseSchedule: ({ name }) => sched.pauseSchedule(name).then(() => ({})),
  resumeSchedule: ({ name }) => sched.resumeSchedule(name).then(() => ({})),
  deleteSchedule: ({ name }) => sched.deleteSchedule(name).then(() => ({})),
  async triggerSchedule({ name, id }) {
    const run = await sched.triggerSchedule(name, { operationId: id });
    return { id: run.id, duplicate: run.duplicate };
  },
  async backfillSchedule({ name, names: [start, end], id }) {
    return { id: await sched.backfillSchedule(name, start, end, { operationId: id }) };
  },
  async diamond({ id }) {
    const a = await definitions.add.submit({ a: 1, b: 2 }, { id: `${id}-a` });
    const [b, c, d] = ["b", "c", "d"].map((name) => `${id}-${name}`);
    const options = [
      { id: b, after: [a] },
      { id: c, after: [a] },
      { id: d, after: [b, c] },
    ];
    const dependents = await definitions.sumDependencies.submitMany([{}, {}, {}], (_, index) => options[index]);
    return dependents.at(-1).result();
  },
  steps: async ({ id }) => (await definitions.stepped.submit({}, { id })).result(),
  fanOut: async ({ id, count }) => (await definitions.parent.submit({ count }, { id })).result(),
  deploy({ id, names, name }) {
    releases.set(id, { names, snoozing: name });
  },
  open({ name }) {
    gateOf(name).isOpen = true;
    gateOf(name).open();
  },
};

async function responseTo(request) {
  try {
    return (await operations[request.op](request)) ?? {};
  } catch (error) {
    if (error instanceof JobFailedError) return describe(error);
    return error instanceof SchedError ? { rejected: error.reason } : { exception: error.stack };
  }
}

createInterface({ input: process.stdin })
  .on("line", async (line) => {
    const request = JSON.parse(line);
    console.log(`#${request.number} ${JSON.stringify(await responseTo(request))}`);
  })
  .on("close", () => process.exit(1));

if (process.argv[2] === "--workload") {
  await sched.runWorker({ queues: ["plain", "block", "continue"] });
} else if (process.argv[2] !== "--submit-only") {
  trace.setGlobalTracerProvider(new BasicTracerProvider());
  context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
  propagation.setGlobalPropagator(new W3CTraceContextPropagator());
  process.on("SIGTERM", () => console.log("stopping"));
  await sched.runWorker({ slots: 2, stopGrace: "500ms", heartbeatInterval: "500ms" });
}
