import type { JobDefinition } from "../definition.js";
import type { Duration, Optional } from "../validation.js";
import type { AwaitedTarget, WaitOutcome, WaitTargets } from "../waits.js";
import type { JobStep } from "./steps.js";

/** The lease of each running job, which the submission of a child needs. */
export const LEASES = new WeakMap<JobContext, string>();

export type SaveOptions = Optional<{
  /** The name of the current step, for display. Up to 128 characters. */
  step: string;
}>;

export type SuspendOptions = WaitTargets &
  SaveOptions &
  Optional<{
    /** When the job starts again at the latest, 1 s to 30 days. Default: 1 day. */
    timeout: Duration;
  }>;

/**
 * Runs a job. The returned value is the job's result: JSON of up to 4 KiB. A handler that throws is retried, unless
 * it throws `Fail`, `Snooze` or `RateLimited`.
 */
export type Handler<Payload, Result> = (payload: Payload, job: JobContext) => Result | PromiseLike<Result>;

/** The job that a handler runs. */
export interface JobContext {
  readonly id: string;
  readonly type: string;
  readonly queue: string;
  /** The attempt number, starting at 1. */
  readonly attempt: number;
  /** The same in all attempts. Use it as an idempotency key. */
  readonly executionId: string;
  /** Increases with each lease of the job. See docs/develop/fencing.md. */
  readonly fencingToken: bigint;
  /** The fairness key. */
  readonly key: string | undefined;
  readonly headers: Readonly<Record<string, string>>;
  readonly labels: Readonly<Record<string, string>>;
  /** The batch to which the handler can add jobs: the job's own batch, or that of a schedule run. */
  readonly batch: string | undefined;
  /** The schedule that started the job. `localFireTime` has the form `2031-07-01T08:00:00+09:00`. */
  readonly schedule: { name: string; fireTime: Date; localFireTime: string; timeZone: string } | undefined;
  /** Aborted with a `JobAbortedError` on cancellation, run timeout, a lost lease, suspension or shutdown. */
  readonly signal: AbortSignal;
  /** The value that an earlier attempt saved last, or undefined. This attempt's saves do not change it. */
  readonly savedState: unknown;
  /** Reports progress: 0 to 100, with a note of up to 256 characters. Frequent reports are combined. */
  progress(percent: number, note?: string): void;
  /** Appends a line to the job's output, formatted like `console.log`. `schedctl job log` shows it live. */
  print(...values: unknown[]): void;
  /**
   * Returns the result of the job that this job follows. Pass the parent's definition to get a typed result.
   *
   * @throws {JobFailedError} The parent did not succeed.
   * @throws {ResultError} The result exceeds 4 KiB or is not JSON.
   */
  parentResult<Result = unknown>(parent?: JobDefinition<never, Result>): Result;
  /**
   * Saves a JSON value of up to 4 KiB for later attempts, and resolves when it is stored durably. See
   * docs/develop/resumable-jobs.md.
   *
   * @throws {JobAbortedError} The handler should stop, also because the worker is shutting down.
   * @throws {SchedError} The cluster rejected the save, as it does for a job with a single attempt.
   */
  save(state: unknown, options?: SaveOptions): Promise<void>;
  /**
   * Saves like `save`, and ends the handler by throwing `Suspended`. The handler starts again when all targets have
   * finished, successfully or not, or after the timeout. This uses no attempt.
   */
  suspend(state: unknown, targets: SuspendOptions): Promise<never>;
  /** Fetches the outcomes and results of the last suspension. It has no targets if there was no suspension. */
  waitOutcome(): Promise<WaitOutcome>;
  /** Fetches the outcomes and results of the jobs and then the batches in the option `after`. */
  parents(): Promise<AwaitedTarget[]>;
  /**
   * Runs the steps in order, and saves after each. It skips those that an earlier attempt has finished. Work since the
   * last save runs again. The steps own the saved state, so do not also call `save` or `suspend`. A step that returns
   * after the signal was aborted is not finished. A step that has saved a cursor or is waiting continues first, even if
   * a new build has inserted steps before it.
   *
   * @throws {Error} The job was saved in a step that is missing.
   */
  runSteps(steps: readonly JobStep[]): Promise<void>;
}
