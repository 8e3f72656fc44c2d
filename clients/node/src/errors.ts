import { inspect, types } from "node:util";
import { RETRYABLE_BY_REASON } from "./contract.js";
import { redactTokens } from "./credentials.js";
import type { JobHandle, JobState } from "./handle.js";
import { type Duration, fields, flag, milliseconds, type Optional, type Schema, text } from "./validation.js";
import type { ChildOutcome } from "./waits.js";
import type { WireError } from "./wire.js";

export const INVALID_ARGUMENT = 3;
export const NOT_FOUND = 5;
export const ALREADY_EXISTS = 6;
export const FAILED_PRECONDITION = 9;
export const UNAVAILABLE = 14;

// Limits the depth and the number of an error's causes, which may form a cycle.
const CAUSES_MAX = 4;

const MIN_SNOOZE_MS = 1_000;
const MAX_SNOOZE_MS = 7 * 86_400_000;

/** The cluster rejected a request, or no node responded. docs/reference/errors.md explains each reason. */
export class SchedError extends Error {
  override readonly name = "SchedError";
  /** The gRPC status code. */
  readonly code: number;
  /** A reason such as `JOB_NOT_FOUND`. Empty if no node responded. */
  readonly reason: string;
  readonly metadata: Readonly<Record<string, string>>;

  constructor(error: WireError, options?: ErrorOptions) {
    super(redactTokens(error.message ?? ""), options);
    this.code = error.code;
    this.reason = error.reason ?? "";
    this.metadata = error.metadata ?? {};
  }

  /** Whether the same request may succeed later. The client has already retried it until its timeout. */
  get transient(): boolean {
    return RETRYABLE_BY_REASON.get(this.reason) ?? this.code === UNAVAILABLE;
  }
}

/** Some jobs of a `submitMany` call were rejected. The other jobs were submitted. */
export class SubmitManyError<Result = unknown> extends AggregateError {
  override readonly name = "SubmitManyError";
  /** The handle or the error of each job, in the order of the call. */
  readonly results: ReadonlyArray<JobHandle<Result> | Error>;

  constructor(results: ReadonlyArray<JobHandle<Result> | Error>) {
    const errors = results.filter((result) => result instanceof Error);
    super(errors, `${errors.length} of ${results.length} jobs were rejected. The first error: ${errors[0]?.message}`);
    this.results = results;
  }
}

/** A job has no result, because it finished in a state other than `SUCCEEDED`. */
export class JobFailedError extends Error {
  override readonly name = "JobFailedError";

  constructor(
    readonly id: string,
    readonly state: JobState,
    /** The error of the last attempt. */
    readonly error: string | undefined,
  ) {
    super(`Job '${id}' is ${state}${error ? `: ${error}` : "."}`);
  }
}

/**
 * All children of `JobContext.runChildren` have finished, but not all have succeeded. If this leaves the handler, also
 * as the `cause` of another error, the job is dead without retries. Requeuing it then requeues the dead children.
 */
export class ChildFailed extends Error {
  override readonly name = "ChildFailed";

  constructor(
    /** The group's name. */
    readonly group: string,
    /** The number of children in the group. */
    readonly count: number,
    /** The number of children that have not succeeded. */
    readonly failedCount: number,
    /** The first ten of those children. */
    readonly failures: readonly ChildOutcome[],
  ) {
    const lines = failures.map(({ id, index, status, error = "" }) =>
      `\nChild ${index} (job '${id}') is ${status}. ${error}`.trimEnd(),
    );
    super(`${failedCount} of the ${count} children in group '${group}' did not succeed.${lines.join("")}`);
  }
}

/** A job succeeded, but its result was too large or was not JSON. */
export class ResultError extends Error {
  override readonly name = "ResultError";

  constructor(
    readonly id: string,
    problem: string,
  ) {
    super(`Job '${id}' succeeded, but its result is unavailable. ${problem}`);
  }
}

/** Throw this from a handler to fail the job permanently, without retries. */
export class Fail extends Error {
  override readonly name = "Fail";
}

/** A permanent failure that the client has detected. Its message can quote a value. */
export class ClientFail extends Fail {}

/** Throw this from a handler to run the job again later. This does not use an attempt. */
export class Snooze extends Error {
  override readonly name = "Snooze";
  readonly delay: string;

  /** @param delay A number is in milliseconds. The delay is clamped to between 1 s and 7 days. */
  constructor(delay: Duration) {
    super("The job was snoozed.");
    const ms = Math.round(milliseconds(delay, "The delay of Snooze"));
    this.delay = `${Math.min(Math.max(ms, MIN_SNOOZE_MS), MAX_SNOOZE_MS)}ms`;
  }
}

export type RateLimitedOptions = Optional<{
  /** Pauses the queue instead of the key. Default: false. */
  wholeQueue: boolean;
  /** Appears in the job's history. */
  reason: string;
}>;

const rateLimitedOptions = fields({ wholeQueue: flag, reason: text } satisfies Schema<RateLimitedOptions>);

/**
 * Throw this from a handler to pause the job's fairness key, because a service has limited its rate. The job keeps its
 * place, and the first 100 times use no attempt. A job without a key is snoozed instead, and a job with a single
 * attempt fails. Below the cluster's feature level 2, the attempt fails and nothing is paused.
 */
export class RateLimited extends Error {
  override readonly name = "RateLimited";
  readonly retryAfterMs: number;
  readonly wholeQueue: boolean;
  readonly reason: string;

  /**
   * @param retryAfter The length of the pause, or its end. A number is in milliseconds, unlike a `Retry-After` header.
   * The cluster clamps the length to between 1 s and the queue's `max_handler_pause` (default: 1 h).
   */
  constructor(retryAfter: Duration | Date, options: RateLimitedOptions = {}) {
    super("The job was rate limited.");
    const { wholeQueue = false, reason = "" } = rateLimitedOptions(options, "options");
    const delay = retryAfter instanceof Date ? Math.max(0, retryAfter.getTime() - Date.now()) : retryAfter;
    this.retryAfterMs = Math.round(milliseconds(delay, "The delay of RateLimited"));
    this.wholeQueue = wholeQueue;
    this.reason = reason;
  }
}

/** A build cannot continue what an earlier attempt has stored. The job waits for another, without using an attempt. */
export class UnreadableState extends Error {
  override readonly name = "UnreadableState";
}

/** What middleware receives from `next` if the job has been suspended. A handler never receives it. */
export class Suspended extends Error {
  override readonly name = "Suspended";

  constructor() {
    super("The job was suspended.");
  }
}

const STOP_MESSAGES = {
  CANCELLED: "The job was cancelled.",
  RUN_TIMEOUT: "RUN_TIMEOUT: the job exceeded its run timeout.",
  LEASE_LOST: "The worker lost the job's lease.",
  WORKER_STOPPING: "The worker is stopping.",
  SUSPENDED: "The job was suspended.",
};

/** Why a handler is asked to stop. A job that was delivered late may see its run timeout as `CANCELLED`. */
export type StopReason = keyof typeof STOP_MESSAGES;

/** The `reason` of a handler's aborted signal. */
export class JobAbortedError extends Error {
  override readonly name = "AbortError";

  constructor(readonly reason: StopReason) {
    super(STOP_MESSAGES[reason]);
  }
}

/** A worker stopped because too many handlers ignored their signal. Only a restart of the process frees them. */
export class LostSlotsError extends Error {
  override readonly name = "LostSlotsError";

  constructor(readonly limit: number) {
    super(
      `The worker stopped, because ${limit} handlers (maxLostSlots) are still running after their signal was aborted. ` +
        "Restart the process, and pass job.signal to every call that can hang.",
    );
  }
}

export function hasReason(error: unknown, ...reasons: string[]): error is SchedError {
  return error instanceof SchedError && reasons.includes(error.reason);
}

/** Searches an error and its causes. Never throws. */
export function findChildFailure(error: unknown): ChildFailed | undefined {
  try {
    // Iterating over a set also visits the items that are added meanwhile, and each only once.
    const errors = new Set([error]);
    for (const each of errors) {
      if (each instanceof ChildFailed) return each;
      if (each instanceof Error) errors.add(each.cause);
      if (each instanceof AggregateError) for (const inner of each.errors) errors.add(inner);
    }
  } catch {
    // A handler can throw anything, even an object whose properties throw.
  }

  return undefined;
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : inspect(error);
}

/**
 * Describes anything that a handler can throw, and never throws. An error's other properties are omitted, because
 * those of an HTTP client's error include the request's credentials.
 */
export function describeError(error: unknown, depth = 0): string {
  try {
    if (!(error instanceof Error || types.isNativeError(error))) return inspect(error);
    const { message, stack = "", cause } = error;
    const own = stack !== "" && stack.includes(message) ? stack : `${error}\n${stack}`;
    const causes = [...(cause === undefined ? [] : [cause]), ...(error instanceof AggregateError ? error.errors : [])];
    const shown = depth < CAUSES_MAX ? causes.slice(0, CAUSES_MAX) : [];
    return [own, ...shown.map((each) => describeError(each, depth + 1))].join("\nCaused by: ");
  } catch {
    return "The thrown value cannot be converted to text.";
  }
}
