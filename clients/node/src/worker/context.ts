import type { JobDefinition } from "../definition.js";
import type { Serialized } from "../json.js";
import type { ChildOptions, ChildrenOptions } from "../options.js";
import type { Duration, Optional } from "../validation.js";
import type { AwaitedTarget, ChildOutcome, WaitOutcome, WaitTargets } from "../waits.js";

export type WaitForOptions = WaitTargets &
  Optional<{
    /** When the job starts again at the latest, 1 s to 30 days. Default: 1 day. */
    timeout: Duration;
  }>;

export type SignalOptions = Optional<{
  /** When the job continues without the signal: at least 1 s after the first call. Default: never. */
  timeout: Duration;
}>;

/**
 * Runs a job. The returned value is the job's result: JSON of up to 256 KiB. A handler that throws is retried,
 * unless it throws `Fail`, `Snooze` or `RateLimited`.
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
  /** The name of the schedule that started the job. */
  readonly schedule: string | undefined;
  /** For a schedule run: its fire time. */
  readonly scheduledFireTime: Date | undefined;
  /** For a schedule run: its fire time in the schedule's time zone, such as `2031-07-01T08:00:00+09:00`. */
  readonly scheduledFireTimeLocal: string | undefined;
  /** For a schedule run: the schedule's time zone. */
  readonly timeZone: string | undefined;
  /** Aborted with a `JobAbortedError` on cancellation, run timeout, a lost lease, suspension or shutdown. */
  readonly signal: AbortSignal;
  /**
   * Registers a function that runs when this attempt ends, however it ends. Use it instead of `finally` around steps
   * and children, which never settle if the job is suspended or the handler should stop. The functions run one at a
   * time, the last one first. Their errors are logged, and do not change the job's outcome.
   */
  onAttemptEnd(cleanup: () => unknown): void;
  /** Reports progress: 0 to 100, with a note of up to 256 characters. Frequent reports are combined. */
  progress(percent: number, note?: string): void;
  /** Appends a line to the job's output, formatted like `console.log`. `schedctl job log` shows it live. */
  print(...values: unknown[]): void;
  /**
   * Returns the result of the job that this job follows. Pass its definition to get a typed result.
   *
   * @throws {JobFailedError} That job did not succeed.
   * @throws {ResultError} The result exceeds 256 KiB or is not JSON.
   */
  predecessorResult<Result = unknown>(definition?: JobDefinition<never, Result>): Result;
  /** Fetches the outcomes and results of the jobs and then the batches in the option `after`. */
  dependencies(): Promise<AwaitedTarget[]>;
  /**
   * Runs the function and saves its value. If an earlier attempt has finished the step, returns that value. The value
   * passes through JSON the first time too, so a `Date` becomes a string.
   *
   * The handler runs from its start on every attempt, so put each side effect in a step. Await each step before the
   * next, and give it its own name of up to 128 characters. A job can have 1,000 steps, with 256 KiB per value and
   * 4 MiB in total. A mistake in this fails the job permanently, even if the handler catches the `Fail`. See
   * docs/develop/resumable-jobs.md.
   *
   * If the handler should stop, also because the worker is shutting down, the attempt ends and the promise never
   * settles. So neither `catch` nor `finally` runs: see `onAttemptEnd`.
   */
  step<Value>(name: string, action: () => Value): Promise<Serialized<Awaited<Value>>>;
  /**
   * A step that suspends the job for at least 1 s, without using a slot or an attempt. A number is in milliseconds.
   *
   * The first call fixes the end of the sleep, ends the attempt and never settles. The handler then runs again from its
   * start, and the call resolves. Call it directly in the handler, not inside a step.
   */
  sleep(name: string, duration: Duration): Promise<void>;
  /**
   * A step that returns the value of the signal with this name. It is not checked against `Value`.
   *
   * Unless the job has received the signal, the call ends the attempt and never settles, and the job waits without a
   * slot or an attempt. The handler then runs again from its start. Call it directly in the handler, not inside a step.
   */
  waitForSignal<Value = unknown>(name: string, options?: { timeout?: undefined }): Promise<Value>;
  /** Like the form without a timeout, but returns undefined after the timeout. */
  waitForSignal<Value = unknown>(name: string, options: SignalOptions): Promise<Value | undefined>;
  /** The value that the running step saved last, or undefined. Reading it outside a step fails the job permanently. */
  readonly cursor: unknown;
  /** Saves a JSON value as the running step's `cursor`, and resolves when it is stored durably. Stops like `step`. */
  saveCursor(cursor: unknown): Promise<void>;
  /**
   * Inside a step, waits for existing jobs and closed batches, without using a slot or an attempt.
   *
   * It ends the attempt, and never settles. When the targets have finished, successfully or not, or after the
   * timeout, the step runs again, and the same call returns the outcome. If the step then throws after a timeout or an
   * unsuccessful target, its retry waits again. Other targets after the resume, or a second wait without `saveCursor`
   * in between, fail the job permanently.
   */
  waitFor(targets: WaitForOptions): Promise<WaitOutcome>;
  /**
   * Runs one child per payload, 0 to 10,000, and returns their results in order. For per-child options, pass a
   * function.
   *
   * Each child is created once. It inherits this job's queue, key, priority, headers and labels, unless its definition
   * or the options set them. The first call ends the attempt and never settles, and the job waits without a slot, an
   * attempt or a timeout. The handler then runs again, and must pass the same items in the same order, or the job waits
   * for another build. The name follows the rules of `step`. See docs/develop/children.md.
   *
   * @throws {ChildFailed} All children have finished, but not all have succeeded.
   * @throws {SchedError} A child was rejected, for example for its unique key. The next attempt continues with it.
   */
  runChildren<Payload, Result, Options extends ChildOptions>(
    name: string,
    definition: JobDefinition<Payload, Result>,
    payloads: Iterable<NoInfer<Payload>>,
    options?: ChildrenOptions<Payload, Options>,
  ): Promise<Result[]>;
  /** Like `runChildren`, but returns each child's outcome instead of throwing `ChildFailed`. */
  runChildrenWithOutcomes<Payload, Result, Options extends ChildOptions>(
    name: string,
    definition: JobDefinition<Payload, Result>,
    payloads: Iterable<NoInfer<Payload>>,
    options?: ChildrenOptions<Payload, Options>,
  ): Promise<ChildOutcome<Result>[]>;
}
