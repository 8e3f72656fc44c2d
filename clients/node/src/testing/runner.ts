// Runs a job to its outcome, together with the jobs whose outcomes it needs.
import { createHash } from "node:crypto";
import { MAX_RESULT_BYTES } from "../contract.js";
import { encodeResult, encodeSignal } from "../json.js";
import type { WireLease, WireTarget } from "../wire.js";
import { type Ending, runAttempt } from "./attempt.js";
import { type RecordedJob, SchedTestError } from "./jobs.js";
import { type Recorder, SUCCEEDED, type Targets } from "./recorder.js";
import type { Journal } from "./steps.js";

/** A job or batch that does not finish, or a signal that is never sent, so that a wait for it times out. */
export const PENDING: unique symbol = Symbol("PENDING");

// A handler that does not get beyond these limits would never finish in a test.
const MAX_STARTS = 10_000;
const MAX_STARTS_FROM_ONE_STATE = 100;

const FAILED = "TARGET_FAILED";
const UNFINISHED = "TARGET_PENDING";

/** One call of `SchedTest.run`. */
export class Runner {
  readonly #recorder: Recorder;
  readonly #stubs: ReadonlyMap<string, unknown>;
  readonly #outcomes: ReadonlyMap<string, WireTarget>;
  readonly #signals: ReadonlyMap<string, string | undefined>;
  readonly #resumes: boolean;
  readonly #running = new Set<RecordedJob>();

  constructor(
    recorder: Recorder,
    stubs: ReadonlyMap<string, unknown>,
    outcomes: object,
    signals: object,
    resumes: boolean,
  ) {
    this.#recorder = recorder;
    this.#stubs = stubs;
    this.#outcomes = new Map(Object.entries(outcomes).map(([name, each]) => [name, outcomeOf(each)]));
    this.#signals = new Map(
      Object.entries(signals).map(([name, each]) => [name, each === PENDING ? undefined : encodeSignal(each)]),
    );
    this.#resumes = resumes;
  }

  /** Returns the outcome of a job that succeeds, and otherwise throws the handler's error. */
  async run(job: RecordedJob, attempt: number, predecessor: WireTarget | undefined): Promise<WireTarget> {
    const { ack, error } = await this.#run(job, attempt, predecessor);
    if ("fail" in ack) this.#recorder.finish(job, { status: FAILED, error: ack.fail });
    if (!("success" in ack)) throw error;
    const outcome = success(ack.success);
    this.#recorder.finish(job, outcome);
    return outcome;
  }

  async #run(job: RecordedJob, attempt = 1, predecessor?: WireTarget): Promise<Ending> {
    if (!job.transport.client.handlers.has(job.type)) {
      throw new SchedTestError(`${job} has no handler in its client. Import the handler, or stub() the type.`);
    }

    this.#running.add(job);
    const fields = { attempt, ...(await this.#prepare(job, predecessor)) };
    const [starts, { unanswered }] = [new Map<string, number>(), this.#recorder];
    for (;;) {
      countStart(job, this.#recorder.journalOf(job.id), starts);
      const count = unanswered.length;
      const ending = await runAttempt(this.#recorder, job, fields, this.#resumes);

      // The handler may have caught it.
      if (unanswered.length > count) throw unanswered[count];
      if (!("release" in ending.ack)) {
        this.#running.delete(job);
        return ending;
      }

      for (const child of ending.requests.children) await this.#finish(child);
      if (ending.requests.signal) this.#endWait(job, ending.requests.signal);
      if (ending.requests.wait) {
        job.awaited.targets = await this.#targets(ending.requests.wait);
        job.awaited.timed_out = job.awaited.targets.some(({ status }) => status === UNFINISHED);
      }
    }
  }

  #endWait(job: RecordedJob, { name, timeout }: { name: string; timeout?: string }): void {
    const [journal, value] = [this.#recorder.journalOf(job.id), this.#signals.get(name)];
    if (!this.#signals.has(name)) {
      throw new SchedTestError(
        `${job} waits for the signal '${name}'. Send it before run(), or pass run() its value in 'signals', or ` +
          `PENDING for its timeout. The job has received [${[...journal.signals.keys()]}].`,
      );
    }

    if (value !== undefined) journal.receive(name, value);
    else if (timeout) journal.signals.set(name, undefined);
    else throw new SchedTestError(`The signal '${name}' cannot stay PENDING, because ${job} waits without a timeout.`);
  }

  // Finishes the job's dependencies and predecessor, and returns the lease's fields for the predecessor.
  async #prepare(job: RecordedJob, given: WireTarget | undefined): Promise<Partial<WireLease>> {
    job.awaited.dependencies = await this.#targets(job.raw.after ?? {});
    const origin = job.predecessor;
    const outcome = given ?? (origin && (await this.#outcomeOf(origin)));
    if (!outcome) return {};
    const { status, result, result_truncated: isTruncated = false, error } = outcome;
    if (origin && (status === SUCCEEDED) !== (job === origin.onSuccess)) {
      const how = status === SUCCEEDED ? "has succeeded." : `has failed: ${error}`;
      throw new SchedTestError(`${job} would never run, because its predecessor ${how}`);
    }

    const headers = {
      ...job.headers,
      "sched-parent": origin?.id ?? "predecessor",
      "sched-parent-state": status === SUCCEEDED ? "SUCCEEDED" : "DEAD",
      ...(origin && { "sched-parent-type": origin.type, "sched-parent-queue": origin.queue }),
      ...(typeof result === "string" && { "sched-parent-result": result }),
      ...(error && { "sched-parent-error": error }),
    };
    return { headers, parent_result: result, parent_result_truncated: isTruncated };
  }

  async #targets({ jobs = [], batches = [] }: Targets): Promise<WireTarget[]> {
    const targets: WireTarget[] = [];
    for (const id of jobs) {
      const job = this.#recorder.jobs.get(id);
      const outcome = job ? await this.#outcomeOf(job) : this.#outcomes.get(id);
      if (!outcome)
        throw new SchedTestError(`This test has not submitted job '${id}'. Pass run() its outcome in 'outcomes'.`);
      targets.push({ job: id, ...outcome });
    }

    for (const batch of batches)
      targets.push({ batch, ...(this.#outcomes.get(batch) ?? (await this.#finishBatch(batch))) });
    return targets;
  }

  async #finishBatch(name: string): Promise<WireTarget> {
    const batch = this.#recorder.batches.get(name);
    if (!batch?.closed) {
      throw new SchedTestError(`This test has not closed batch '${name}'. Close it, or pass its outcome to run().`);
    }

    // The list grows while its jobs add more.
    const statuses = new Set<string>();
    for (const job of batch.jobs) statuses.add((await this.#outcomeOf(job)).status);
    return { status: [UNFINISHED, FAILED].find((status) => statuses.has(status)) ?? SUCCEEDED };
  }

  async #outcomeOf(job: RecordedJob): Promise<WireTarget> {
    return this.#outcomes.get(job.id) ?? this.#finish(job);
  }

  // Returns a job's outcome. The job gets one attempt if it has none yet.
  async #finish(job: RecordedJob): Promise<WireTarget> {
    if (job.outcome) return job.outcome;
    if (this.#running.has(job)) {
      throw new SchedTestError(`${job} waits for itself, directly or through other jobs. Remove that wait.`);
    }

    const stub = this.#stubs.get(job.type);
    const outcome = this.#stubs.has(job.type)
      ? outcomeOf(typeof stub === "function" ? await stub(job) : stub)
      : await this.#runOnce(job);
    if (outcome.status !== UNFINISHED) this.#recorder.finish(job, outcome);
    else if (job.parent) {
      throw new SchedTestError(`The child ${job} cannot stay PENDING, because its parent waits without a timeout.`);
    }

    return outcome;
  }

  async #runOnce(job: RecordedJob): Promise<WireTarget> {
    for (const type of this.#stubs.keys()) this.#recorder.checkSpelling(type, job);
    const { ack, error } = await this.#run(job);
    if ("success" in ack) return success(ack.success);
    if ("fail" in ack || "retry" in ack) return { status: FAILED, error: "fail" in ack ? ack.fail : ack.retry };
    const message = `The outcome of ${job} is needed, but it would run again later. Fix it, or stub() its type.`;
    throw new SchedTestError(message, { cause: error });
  }
}

/** Converts a result, an error or `PENDING` to what the cluster reports about an awaited job. */
export function outcomeOf(value: unknown): WireTarget {
  if (value === PENDING) return { status: UNFINISHED };
  return value instanceof Error ? { status: FAILED, error: value.message } : success(encodeResult(value));
}

function success(result: string | null): WireTarget {
  const isTruncated = Buffer.byteLength(result ?? "") > MAX_RESULT_BYTES;
  return { status: SUCCEEDED, result: result ?? undefined, result_truncated: isTruncated };
}

function countStart(job: RecordedJob, journal: Journal, starts: Map<string, number>): void {
  const steps = [...journal.steps.values()].map((step) => JSON.stringify(step));
  const state = createHash("sha256").update(`${job.groups.size} ${steps}`).digest("base64");
  const count = (starts.get(state) ?? 0) + 1;
  if (count > MAX_STARTS_FROM_ONE_STATE || starts.set(state, count).size > MAX_STARTS) {
    throw new SchedTestError(
      `${job} has not finished after ${[...starts.values()].reduce((sum, each) => sum + each)} starts. Its last step ` +
        `is ${steps.at(-1)?.slice(0, 200)}. A step must continue from its cursor. If the job just has this many ` +
        "saves, pass resume: false.",
    );
  }
}
