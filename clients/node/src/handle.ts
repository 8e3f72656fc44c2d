import { JobFailedError } from "./errors.js";
import { decodeResult, decodeText, encodeSignal } from "./json.js";
import { type DueOptions, dueOptions } from "./options.js";
import { type Pause, pausesOf } from "./pause.js";
import type { Transport } from "./transport.js";
import { type Duration, flag, message, nonEmptyText, type Optional, type Schema } from "./validation.js";
import { waitUntil, watchUntil } from "./waiting.js";
import { jobId, type WaitTarget, waitTargetOf } from "./waits.js";
import type { WireChildGroup, WireJob, WireSubmitted } from "./wire.js";

/** `SCHEDULED`, `READY` and `LEASED` jobs are unfinished. The other states are final. */
export type JobState = "SCHEDULED" | "READY" | "LEASED" | "SUCCEEDED" | "DEAD" | "CANCELLED" | "EXPIRED" | "UNKNOWN";

/** A snapshot of a job. */
export interface JobInfo {
  id: string;
  type: string;
  queue: string;
  state: JobState;
  /** Whether the job is in a final state. */
  finished: boolean;
  /** The number of attempts so far, including the current attempt. */
  attempts: number;
  /** Whether the handler has been asked to stop. */
  cancelling: boolean;
  /** The due time of the job or of its next attempt. */
  dueAt: Date | undefined;
  finishedAt: Date | undefined;
  /** The last progress report of the running handler. */
  progress: { percent: number; note: string } | undefined;
  /** The error of the last failed attempt. */
  error: string | undefined;
  /** Why an unfinished job is waiting. */
  waitReason: string | undefined;
  /** For a ready job in an ordered queue, the ID of the job that is first in line for its key. */
  behind: string | undefined;
  /** The pauses of a waiting job's key and queue. */
  pauses: Pause[];
  /** Whether a limit in its key's override holds a ready job back. */
  heldByOverride: boolean;
  /** The ID of a finished job's follow-up. */
  followedBy: string | undefined;
  /** The raw state of a handler without steps, while the job can run again. */
  savedState: unknown;
  /** The step that the handler named in its last save. */
  step: string | undefined;
  /** What the job is waiting for: its dependencies, or the targets of its wait. */
  waitsFor: WaitTarget[];
  /** The name of the signal that the job is waiting for. */
  waitsForSignal: string | undefined;
  /** The names of the signals that the job has received, while it can run again. */
  signals: string[];
  /** Whether the handler sleeps, or waits for `waitsFor`, a signal, its children or capacity. */
  suspended: boolean;
  /** The IDs of up to 100 jobs that wait for this job. */
  awaitedBy: string[];
  /** For a child: its parent's ID, the name of its group, and its position in the group, from 0. */
  childOf: { parent: string; group: string; index: number } | undefined;
  /** The saved steps, in the order in which they started. */
  steps: StepInfo[];
  /** The last 100 groups of children, oldest first, while the job can run again. */
  children: ChildGroup[];
  /** Whether the job has submitted children. */
  hasChildren: boolean;
}

/** A step that has finished, saved a cursor or waited. */
export interface StepInfo {
  name: string;
  state: "STARTED" | "WAITING" | "FINISHED";
}

/** The children of one `runChildren` call. */
export interface ChildGroup {
  name: string;
  count: number;
  /** The children that exist, by state. */
  counts: Partial<Record<JobState, number>>;
  /** Whether no child is unfinished, and the outcomes are fixed. */
  finished: boolean;
  /** The first ten children that have finished without success, with the start of their errors. */
  failures: { id: string; index: number; state: JobState; error: string | undefined }[];
  /** Why the first waiting child is waiting. */
  waitReason: string | undefined;
  /** Whether children have failed, and a requeue of the dead parent would run them again. */
  uncaught: boolean;
}

/** A job's ID, or its handle. */
export type JobRef = string | { readonly id: string };

export type WatchOptions = Optional<{
  /** Ends the wait, but does not cancel anything. */
  signal: AbortSignal;
}>;

export type WaitOptions = WatchOptions &
  Optional<{
    /** Ends the wait with an error named `TimeoutError`, up to 24 days. Default: no limit. */
    timeout: Duration;
  }>;

export type CancelOptions = Optional<{
  /** Revokes the lease of a running job, instead of asking its handler to stop. Default: false. */
  force: boolean;
}>;

export type RequeueOptions = Optional<{
  /** Discards the job's saved state, so that all its steps and children run again. Default: false. */
  startOver: boolean;
  /** Also runs an `UNKNOWN` job, which may have run already. Default: false. */
  allowDuplicateRun: boolean;
}>;

type Changed = { results: [Partial<Record<"cancelled" | "changed", { state: JobState }>>] };

const cancelOptions = message({ force: flag } satisfies Schema<CancelOptions>);
const requeueOptions = message({ startOver: flag, allowDuplicateRun: flag } satisfies Schema<RequeueOptions>);

/** Refers to a submitted job. Its methods throw `SchedError` if the cluster rejects the request. */
export class JobHandle<Result = unknown> {
  readonly id: string;
  /**
   * True if a job with this ID or unique key already existed. The handle refers to that job. If you chose the ID, that
   * job can also come from this call, when the client repeated its request after a lost response.
   */
  readonly duplicate: boolean;
  readonly #transport: Transport;
  #state: JobState;

  constructor(transport: Transport, job: WireSubmitted) {
    this.id = job.id;
    this.duplicate = Boolean(job.duplicate || job.existing);
    this.#transport = transport;
    this.#state = job.state;
  }

  /** @internal Returns a handle for one call, without a request. Its `state` has no meaning before that call. */
  static of<Result>(transport: Transport, job: JobRef): JobHandle<Result> {
    return new JobHandle(transport, { id: jobId(job, "The job ID"), state: "UNKNOWN" });
  }

  /** The state in the last response that this handle received. */
  get state(): JobState {
    return this.#state;
  }

  /** Reads the job's current state. */
  async get(): Promise<JobInfo> {
    return this.#update(await this.#transport.request<WireJob>("GET", jobPath(this.id)));
  }

  /** Waits, through retries and outages, until the job is in any final state. */
  async wait(options: WaitOptions = {}): Promise<JobInfo> {
    return this.#update(await this.#waitUntilFinal(options));
  }

  /**
   * Waits like `wait`, and returns the handler's result.
   *
   * @throws {JobFailedError} The job finished in a state other than `SUCCEEDED`.
   * @throws {ResultError} The result exceeds 256 KiB, is not JSON or cannot be decoded.
   */
  async result(options: WaitOptions = {}): Promise<Result> {
    const job = await this.#transport.encoder.tryDecode(await this.#waitUntilFinal(options), "result");
    this.#state = job.state;
    if (job.state !== "SUCCEEDED") throw new JobFailedError(job.id, job.state, job.error);
    return decodeResult(job) as Result;
  }

  /** Yields the current state and then its changes. Updates may be skipped or repeated, except the final update. */
  async *watch(options: WatchOptions = {}): AsyncGenerator<JobInfo, void> {
    for await (const job of watchUntil(this.#transport, jobPath(this.id), isFinal, options)) yield this.#update(job);
  }

  /** Cancels the job. A running handler is asked to stop and may still succeed, unless `force` revokes its lease. */
  async cancel(options: CancelOptions = {}): Promise<JobState> {
    return this.#change("cancel", cancelOptions(options, "options"));
  }

  /**
   * Sends a signal to the job, which keeps it until its handler calls `waitForSignal`. The value is JSON other than
   * null, of up to 256 KiB. Default: true. The first signal with a name wins, and a repeat with the same value succeeds.
   *
   * @throws {SchedError} With the reason `SIGNAL_TOO_LATE` if another value came first, the wait has timed out, or the
   * job has finished. `metadata.cause` says which.
   */
  async signal(name: string, ...value: [value?: unknown]): Promise<void> {
    const body = await this.signalRequest(name, value);
    await this.#transport.request("POST", `${jobPath(this.id)}:signal`, { body });
  }

  /** @internal Returns the request of `signal`, without the job's ID. The outbox stores it. */
  async signalRequest(name: string, value: [value?: unknown], knownKey?: string): Promise<object> {
    // A missing property, as in `body.approved`, must not become the default, which approves.
    if (value.length > 0 && value[0] === undefined) {
      throw new TypeError("A signal's value cannot be undefined. Omit the argument to send true.");
    }

    nonEmptyText(name, "The signal's name");
    const [json, { encoder }] = [encodeSignal(value[0]), this.#transport];
    const key = encoder.hasCodec ? (knownKey ?? (await this.#readKey())) : "";
    const stored = await encoder.encodeText(json, key, `${this.id}/${name}`);
    return { name, value_base64: Buffer.from(stored).toString("base64") };
  }

  /** Runs a dead job again, with a new set of attempts. It is not retried after a lost response. */
  async requeue(options: RequeueOptions = {}): Promise<JobState> {
    return this.#change("requeue", requeueOptions(options, "options"));
  }

  /** Changes the due time of a job that is not running. Default: now. */
  async reschedule(options: DueOptions = {}): Promise<JobState> {
    return this.#change("reschedule", dueOptions(options, "options"));
  }

  toJSON(): { id: string; duplicate: boolean; state: JobState } {
    return { id: this.id, duplicate: this.duplicate, state: this.#state };
  }

  async #change(verb: string, fields: object): Promise<JobState> {
    const body = { ids: [this.id], ...fields };
    const [{ cancelled, changed }] = (await this.#transport.request<Changed>("POST", `/v1/jobs:${verb}`, { body }))
      .results;
    this.#state = (cancelled ?? changed)?.state ?? this.#state;
    return this.#state;
  }

  async #readKey(): Promise<string> {
    return (await this.#transport.request<{ key?: string }>("GET", jobPath(this.id))).key ?? "";
  }

  #waitUntilFinal(options: WaitOptions): Promise<WireJob> {
    return waitUntil<WireJob>(this.#transport, `Job '${this.id}'`, jobPath(this.id), isFinal, options);
  }

  async #update(job: WireJob): Promise<JobInfo> {
    this.#state = job.state;
    return jobInfoOf(await this.#transport.encoder.decode(job));
  }
}

export function jobInfoOf(job: WireJob): JobInfo {
  return {
    id: job.id,
    type: job.type,
    queue: job.queue,
    state: job.state,
    finished: isFinal(job),
    attempts: job.attempts ?? 0,
    cancelling: job.cancelling ?? false,
    dueAt: job.due_at ? new Date(job.due_at) : undefined,
    finishedAt: job.finished_at ? new Date(job.finished_at) : undefined,
    progress: job.progress && { percent: job.progress.percent ?? 0, note: job.progress.note ?? "" },
    error: job.error,
    waitReason: job.wait_reason,
    behind: job.behind,
    pauses: pausesOf(job),
    heldByOverride: job.held_by_override ?? false,
    followedBy: job.followed_by,
    savedState: decodeText(job.saved_state, job.saved_state_base64),
    step: job.step,
    waitsFor: (job.waits_for ?? []).map(waitTargetOf),
    waitsForSignal: job.waits_for_signal,
    signals: (job.signals ?? []).map(({ name }) => name),
    suspended: job.suspended ?? false,
    awaitedBy: job.awaited_by ?? [],
    childOf: job.child_of && { index: 0, ...job.child_of },
    steps: (job.steps ?? []).map(
      ({ name = "", state = "" }) => ({ name, state: state.replace(/^STEP_/, "") }) as StepInfo,
    ),
    children: (job.children ?? []).map(childGroupOf),
    hasChildren: job.has_children ?? false,
  };
}

function childGroupOf(group: WireChildGroup): ChildGroup {
  return {
    name: group.name,
    count: group.count ?? 0,
    counts: Object.fromEntries((group.states ?? []).map(({ state, count = 0 }) => [state, Number(count)])),
    finished: group.finished ?? false,
    failures: (group.failures ?? []).map(({ id = "", index = 0, state, error }) => ({ id, index, state, error })),
    waitReason: group.wait_reason,
    uncaught: group.uncaught ?? false,
  };
}

function jobPath(id: string): string {
  return `/v1/jobs/${encodeURIComponent(id)}`;
}

function isFinal({ state }: WireJob): boolean {
  return state !== "SCHEDULED" && state !== "READY" && state !== "LEASED";
}
