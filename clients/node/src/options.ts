import { encodePayload } from "./json.js";
import {
  type Converter,
  type Duration,
  duration,
  integer,
  invalid,
  list,
  message,
  nonEmptyText,
  type Optional,
  type Schema,
  type Time,
  text,
  textMap,
  time,
} from "./validation.js";
import { WAIT_TARGETS, type WaitTargets } from "./waits.js";
import type { WireJobSpec } from "./wire.js";

/** How often and when a failed job is retried. Set either `delays`, or `backoff` and `backoffMax`. */
export type RetryPolicy = Optional<{
  /** The number of attempts including the first, 1 to 1,000. Default: the queue's, or 12. */
  maxAttempts: number;
  /** The upper bound of the first retry delay. It doubles with each failure. */
  backoff: Duration;
  /** The upper limit of the backoff. Default: 1 hour. */
  backoffMax: Duration;
  /** The exact delay after each failure, up to 16. The last delay repeats. */
  delays: readonly Duration[];
  /** How long after its due time the job may be retried, 1 s to 1 year. Default: no limit. */
  maxAge: Duration;
}>;

/** A business key that at most one unfinished job can hold. See docs/develop/unique-jobs.md. */
export interface UniqueKey {
  /** 1 to 128 characters. */
  key: string;
  /** How long the job holds the key. Default: `WHILE_ACTIVE`. */
  scope?: "WHILE_ACTIVE" | "WHILE_PENDING" | undefined;
  /** What happens if another job holds the key. Default: `REJECT`. */
  onConflict?: "REJECT" | "RETURN_EXISTING" | "REPLACE" | "LATEST" | undefined;
}

/** A job's dependencies. They must exist, or come earlier in the same `submitMany` call. */
export type After = WaitTargets & {
  /** If a dependency fails, the job waits for its requeue, is cancelled, or runs anyway. Default: `WAIT`. */
  onFailure?: "WAIT" | "CANCEL" | "RUN" | undefined;
};

/** The options of a job definition. They apply to all its jobs, unless a call overrides them. */
export type JobOptions = Optional<{
  /** Default: `default`, or for a child the queue of its parent. */
  queue: string;
  /** The fairness key, such as a tenant, up to 128 characters. Default: none. */
  key: string;
  /** 0 is the most urgent, 7 the least. Default: 3. */
  priority: number;
  /** With a type other than JSON, a string payload is stored as is. Default: `application/json`. */
  contentType: string;
  /** Metadata for the handler: up to 32 entries, 4 KiB in total. A call adds to the definition's headers. */
  headers: Readonly<Record<string, string>>;
  /** Labels for display and filtering: up to 32 entries, 4 KiB in total. A call adds to the definition's labels. */
  labels: Readonly<Record<string, string>>;
  /** A call overrides only the fields that it sets. Default: the queue's retry policy. */
  retry: RetryPolicy;
  /** Default: `AT_LEAST_ONCE`. */
  delivery: "AT_LEAST_ONCE" | "AT_MOST_ONCE";
  /** How long after its due time the job may start, 1 ms to 1 year. Default: no limit. */
  startDeadline: Duration;
  /** The run timeout per attempt, 1 s to 7 days. Default: the queue's run timeout. */
  runTimeout: Duration | "none";
  /** A job to submit when this job has succeeded. */
  onSuccess: FollowUp;
  /** A job to submit when this job becomes `DEAD` or `UNKNOWN`. */
  onDead: FollowUp;
  /** Instructions or a link for handling a failure, up to 200 characters. */
  runbook: string;
}>;

/** When a job is due. Set at most one field. Default: now. */
export type DueOptions = Optional<{ delay: Duration; due: Time }>;

export type FollowUpOptions = JobOptions & DueOptions & Optional<{ unique: string | UniqueKey }>;

export type SetOptions = JobOptions &
  DueOptions &
  Optional<{
    /** Makes the submission idempotent: the same ID creates only one job. 1 to 128 characters. Default: a UUID. */
    id: string;
    /** An open batch, or its name. Requires an `id`, so that a program that starts over adds no job twice. */
    batch: string | { readonly name: string };
    /** The jobs and batches that must finish first. */
    after: NonNullable<WaitTargets["jobs"]> | After;
  }>;

export type SubmitOptions = SetOptions & FollowUpOptions;

export type ChildOptions = Omit<SubmitOptions, "id" | "batch">;

/** Rejects unknown properties in a function's return value, which the compiler does not do by itself. */
export type Exact<Options, Known> = Options & Record<Exclude<keyof Options, keyof Known>, never>;

/** The options of all children, or a function that returns those of one child. */
export type ChildrenOptions<Payload, Options = ChildOptions> =
  Omit<ChildOptions, "unique"> | ((payload: Payload, index: number) => Exact<Options, ChildOptions>);

export type BatchOptions = Optional<{
  /** A job to submit when all jobs of the batch have succeeded. */
  onSuccess: FollowUp;
  /** A job to submit when all jobs of the batch have finished, regardless of the outcome. */
  onFinish: FollowUp;
}>;

/** A job that the cluster submits after another job or a batch (a continuation). See `JobDefinition.followUp`. */
export class FollowUp {
  readonly #spec: WireJobSpec;

  constructor(spec: WireJobSpec) {
    this.#spec = spec;
  }

  toJSON(): unknown {
    return this.#spec;
  }
}

const followUp: Converter = (value, path) =>
  value instanceof FollowUp ? value : invalid(path, "the result of a job definition's followUp()", value);

const uniqueKey = message({ key: nonEmptyText, scope: text, onConflict: text } satisfies Schema<UniqueKey>);
const unique: Converter = (value, path) => uniqueKey(typeof value === "string" ? { key: value } : value, path);
const batch: Converter = (value, path) => nonEmptyText((value as { name?: unknown } | null)?.name ?? value, path);

const dependencies = message({ ...WAIT_TARGETS, onFailure: text } satisfies Schema<After>);
const after: Converter = (value, path) => dependencies(Array.isArray(value) ? { jobs: value } : value, path);

const JOB: Schema<JobOptions> = {
  queue: nonEmptyText,
  key: text,
  priority: integer,
  contentType: text,
  headers: textMap,
  labels: textMap,
  retry: message({
    maxAttempts: integer,
    backoff: duration,
    backoffMax: duration,
    delays: list(duration),
    maxAge: duration,
  } satisfies Schema<RetryPolicy>),
  delivery: text,
  startDeadline: duration,
  runTimeout: duration,
  onSuccess: followUp,
  onDead: followUp,
  runbook: text,
};
const DUE: Schema<DueOptions> = { delay: duration, due: time };
const SET: Schema<SetOptions> = { ...JOB, ...DUE, id: nonEmptyText, batch, after };

export const jobOptions = message(JOB);
export const dueOptions = message(DUE);
export const followUpOptions = message({ ...JOB, ...DUE, unique } satisfies Schema<FollowUpOptions>);
export const childOptions = message({ ...JOB, ...DUE, after, unique } satisfies Schema<ChildOptions>);
export const setOptions = message(SET);
export const submitOptions = message({ ...SET, unique } satisfies Schema<SubmitOptions>);
export const batchOptions = message({ onSuccess: followUp, onFinish: followUp } satisfies Schema<BatchOptions>);

/** Combines a definition's fields with the converted options and the payload of one call. */
export function buildSpec(defaults: WireJobSpec, overrides: Record<string, unknown>, payload: unknown): WireJobSpec {
  const spec = { ...defaults, ...overrides };
  for (const name of ["headers", "labels", "retry"]) {
    const [base, own] = [defaults[name], overrides[name]] as (object | undefined)[];
    if (base && own) spec[name] = { ...base, ...(name === "retry" && replacedDelays(own)), ...own };
  }

  return Object.assign(spec, encodePayload(payload, spec.content_type));
}

// Fixed delays and backoff exclude each other, so a call that chooses one discards the definition's other.
function replacedDelays(retry: object): object {
  if ("delays" in retry) return { backoff: undefined, backoff_max: undefined };
  return "backoff" in retry || "backoff_max" in retry ? { delays: undefined } : {};
}
