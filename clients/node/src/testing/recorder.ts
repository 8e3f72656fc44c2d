// Answers the clients' requests in place of a cluster.
import { FAILED_PRECONDITION, SchedError } from "../errors.js";
import type { RequestOptions, Transport } from "../transport.js";
import type {
  WireChildrenResponse,
  WireGroupIdentity,
  WireJobSpec,
  WireSaveResponse,
  WireStep,
  WireSuspension,
  WireTarget,
} from "../wire.js";
import { inherit, type RecordedBatch, RecordedJob, SchedTestError } from "./jobs.js";
import { isSimilar } from "./matching.js";
import { checkChild, checkLimits, findExceededLimit, findReusedId } from "./rules.js";
import { ScheduleRecorder, type ScheduleRequest } from "./schedules.js";
import { Journal } from "./steps.js";

export const SUCCEEDED = "TARGET_SUCCEEDED";

export interface Targets {
  jobs?: string[];
  batches?: string[];
}

/** A body, or the query of a GET. Each route has only some of the fields. */
interface Request extends WireGroupIdentity, ScheduleRequest, WireSuspension {
  jobs: WireJobSpec[];
  on_success?: WireJobSpec;
  on_finish?: WireJobSpec;
  pieces: [{ offset: string; data_base64: string }];
  step?: WireStep;
  value_base64: string;
  first_index: string;
}

/** Stores what is submitted and saved. It never decides which job runs, or when. */
export class Recorder {
  readonly jobs = new Map<string, RecordedJob>();
  readonly batches = new Map<string, RecordedBatch>();
  readonly schedules = new ScheduleRecorder((run) => this.#trigger(run));
  readonly leases = new Map<string, LeaseRecorder>();
  readonly unanswered: SchedTestError[] = [];
  /** The job types that were submitted, or that the test has named by their definition. */
  readonly knownTypes = new Set<string>();

  readonly #journals = new Map<string, Journal>();

  readonly answer = (transport: Transport, method: string, path: string, body: RequestOptions["body"]): unknown => {
    const [route = "", query] = path.split("?");
    const json = typeof body === "function" ? body() : JSON.stringify(body ?? {});
    const request = method === "GET" ? Object.fromEntries(new URLSearchParams(query)) : JSON.parse(json);
    try {
      return this.#route(transport, method, route, request);
    } catch (error) {
      if (error instanceof SchedTestError) this.unanswered.push(error);
      throw error;
    }
  };

  add(job: RecordedJob): void {
    this.jobs.set(job.id, job);
    this.knownTypes.add(job.type);
    if (!job.batch) return;
    const batch = this.#batch(job.batch);
    for (const followUp of batch.jobs.length === 0 ? [batch.onSuccess, batch.onFinish] : []) {
      if (followUp) followUp.raw = inherit(followUp.raw, job.raw, "queue", "key");
    }

    batch.jobs.push(job);
  }

  /** A signal is also recorded for a job that the test has not submitted. */
  journalOf(id: string): Journal {
    const journal = this.#journals.get(id) ?? new Journal();
    this.#journals.set(id, journal);
    return journal;
  }

  finish(job: RecordedJob, outcome: WireTarget): void {
    job.outcome = outcome;
    const followUp = outcome.status === SUCCEEDED ? job.onSuccess : job.onDead;
    if (followUp && !this.jobs.has(followUp.id)) this.add(followUp);
  }

  /** Throws if an assertion or a stub names an unknown job type that resembles this job's. */
  checkSpelling(type: string, job: RecordedJob): void {
    if (this.knownTypes.has(type) || job.transport.client.handlers.has(type) || !isSimilar(type, job.type)) return;
    throw new SchedTestError(
      `No job has the type '${type}'. Did you mean '${job.type}'? If it is another type, pass its definition.`,
    );
  }

  #route(transport: Transport, method: string, route: string, request: Request): unknown {
    const [, , collection, name = "", verb] = route.split(/[/:]/).map(decodeURIComponent);
    const lease = collection === "leases" && this.leases.get(name);
    if (lease) return lease.answer(`${method} ${verb}`, request);
    if (method === "POST" && route === "/v1/jobs:submit") {
      return { results: request.jobs.map((spec) => this.#submit(transport, spec)) };
    }

    const answer = collection === "schedules" && this.schedules.answer(transport, method, route, request);
    if (answer) return answer;

    const operation = [method, collection, name && "NAME", verb].filter(Boolean).join(" ");
    if (["GET jobs NAME", "GET jobs NAME watch"].includes(operation)) return this.#describeFinished(name);
    if (operation === "POST jobs NAME signal") {
      const value = Buffer.from(request.value_base64, "base64").toString();
      this.journalOf(name).receive(request.name, value, this.jobs.get(name)?.outcome?.status === SUCCEEDED);
      return {};
    }

    if (operation === "POST batches") return describe(this.#openBatch(transport, request));
    if (operation === "POST batches NAME close") return describe(Object.assign(this.#batch(name), { closed: true }));
    if (operation === "GET batches NAME" && this.batches.has(name) && !request.wait) return describe(this.#batch(name));
    if (operation === "POST sessions NAME output") {
      const [{ offset, data_base64: data }] = request.pieces;
      return { lengths: [Number(offset) + Buffer.byteLength(data, "base64")] };
    }

    throw new SchedTestError(
      `The test mode cannot answer ${method} ${route}: it records submissions and runs handlers, but does not ` +
        "imitate the scheduler. Mock this call, or test it against 'schedd --dev'.",
    );
  }

  #submit(transport: Transport, spec: WireJobSpec): object {
    const job = new RecordedJob(transport, spec);
    const existing = this.jobs.get(job.id);
    const error = findExceededLimit(spec) ?? (existing && findReusedId(existing, job));
    if (error) return { error };
    if (!existing) this.add(job);
    const state = spec.delay || spec.due || spec.after ? "SCHEDULED" : "READY";
    return { submitted: { id: job.id, state, duplicate: existing !== undefined } };
  }

  #trigger(run: RecordedJob): object {
    const duplicate = this.jobs.has(run.id);
    if (!duplicate) this.add(run);
    return { id: run.id, state: "READY", duplicate };
  }

  #describeFinished(id: string): object {
    const job = this.jobs.get(id);
    if (!job?.outcome) {
      throw new SchedTestError(
        `The test mode cannot read or wait for job '${id}', because it has not finished, and no job runs by itself. ` +
          "Pass the job or its handle to run() first.",
      );
    }

    const state = job.outcome.status === SUCCEEDED ? "SUCCEEDED" : "DEAD";
    return { ...job.outcome, id, type: job.type, queue: job.queue, state };
  }

  #openBatch(transport: Transport, { name, on_success: onSuccess, on_finish: onFinish }: Request): RecordedBatch {
    const followUp = (spec: WireJobSpec | undefined) =>
      spec && new RecordedJob(transport, inherit(checkLimits(spec), { headers: { "sched-batch": name } }));
    return this.#batch(name, { onSuccess: followUp(onSuccess), onFinish: followUp(onFinish) });
  }

  #batch(name: string, followUps: Partial<RecordedBatch> = {}): RecordedBatch {
    const batch = this.batches.get(name) ?? { name, jobs: [], closed: false, ...followUps };
    this.batches.set(name, batch);
    return batch;
  }
}

/** Answers the requests of one start of a handler. */
export class LeaseRecorder {
  /** The jobs and batches that have suspended the job. */
  wait: Targets | undefined;
  /** The wait for a signal that has suspended the job. */
  signal: { name: string; timeout?: string } | undefined;
  /** The children that have suspended the job. */
  children: RecordedJob[] = [];
  hasProgressed = false;
  readonly #recorder: Recorder;
  readonly #job: RecordedJob;

  constructor(recorder: Recorder, job: RecordedJob) {
    this.#recorder = recorder;
    this.#job = job;
  }

  answer(operation: string, request: Request): object {
    if (operation === "POST steps") return this.#save(request);
    if (operation === "GET steps") return { steps: [...this.#recorder.journalOf(this.#job.id).steps.values()] };
    if (operation === "GET awaited") return this.#job.awaited;
    if (operation === "POST children" && request.jobs) return this.#runChildren(request);
    if (operation !== "GET children") return {};
    const children = this.#job.groups.get(request.name)?.children.slice(Number(request.first_index)) ?? [];
    return { outcomes: children.map(({ id, outcome }) => ({ job: id, ...outcome })) };
  }

  #save({ step, wait, sleep, signal }: Request): WireSaveResponse {
    this.#checkRepeatable();
    if (!step) return {};
    const [journal, { name }] = [this.#recorder.journalOf(this.#job.id), step];
    if (signal && journal.signals.has(name)) {
      const finished: WireStep = { name, state: "STEP_FINISHED", value: journal.signals.get(name) };
      journal.save(finished);
      return { step: finished };
    }

    const hasProgressed = journal.save(step);
    if (wait || sleep || signal) {
      journal.suspend(name);
      [this.wait, this.signal] = [wait, signal && { name, ...signal }];
      return { suspended: true };
    }

    this.hasProgressed ||= hasProgressed;
    return {};
  }

  #runChildren({ name, hash_base64: hash, count, jobs, validate_only: onlyValidates }: Request): WireChildrenResponse {
    this.#checkRepeatable();
    const parent = this.#job;
    const group = parent.groups.get(name) ?? { hash, count, children: [] };
    if (group.hash !== hash) {
      const message = "It has other children than before the resume. Compute their payloads in a step.";
      throw new SchedError({ code: FAILED_PRECONDITION, reason: "CHILDREN_CHANGED", message });
    }

    const children = jobs.map((spec) => {
      const child = new RecordedJob(parent.transport, inherit(spec, parent.raw, "queue", "key", "priority"));
      child.parent = parent;
      checkChild(child);
      return child;
    });
    for (const child of onlyValidates ? [] : children) {
      parent.groups.set(name, group);
      group.children.push(child);
      this.#recorder.add(child);
    }

    const created = group.children.length;
    if (created < group.count) return { state: created ? "CHILDREN_INCOMPLETE" : "CHILDREN_NEW", next_index: created };
    this.children = group.children.filter(({ outcome }) => !outcome);
    return { state: this.children.length > 0 ? "CHILDREN_SUSPENDED" : "CHILDREN_FINISHED" };
  }

  #checkRepeatable(): void {
    if (this.#job.maxAttempts !== 1 && this.#job.raw.delivery !== "AT_MOST_ONCE") return;
    const message = "A job with a single attempt cannot be resumed. Allow more attempts.";
    throw new SchedError({ code: FAILED_PRECONDITION, reason: "INVALID_STATE", message });
  }
}

function describe({ name, closed, jobs }: RecordedBatch): object {
  const unfinished = jobs.filter(({ outcome }) => !outcome).length;
  return { name, state: closed ? "CLOSED" : "OPEN", jobs: jobs.length, unfinished };
}
