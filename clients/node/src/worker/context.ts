import type { JobDefinition } from "../definition.js";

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
  /** Aborted with a `JobAbortedError` on cancellation, run timeout, a lost lease or the shutdown timeout. */
  readonly signal: AbortSignal;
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
}
