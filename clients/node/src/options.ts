import { encodePayload } from "./json.js";
import type { SubmitMiddleware } from "./middleware.js";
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
  oneOf,
  type Schema,
  type Time,
  text,
  textMap,
  time,
} from "./validation.js";
import { WAIT_TARGETS, type WaitTargets } from "./waits.js";
import type { WireJobSpec } from "./wire.js";

/** A job that the cluster submits later: the result of `prepare`, or a definition that needs no payload. */
export type JobTemplate = PreparedJob | { prepare: (payload: undefined) => PreparedJob };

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
  /** The number of attempts including the first, 1 to 1,000. Default: the queue's, or 12. */
  maxAttempts: number;
  /** The exact delay after each failure, 1 to 16. The last delay repeats. Excludes a backoff. */
  retryDelays: readonly Duration[];
  /** The upper bound of the first retry delay. It doubles with each failure. */
  retryBackoff: Duration;
  /** The upper limit of the backoff. Default: 1 hour. */
  retryBackoffMax: Duration;
  /** How long after its due time the job may be retried, 1 s to 1 year. Default: no limit. */
  retryMaxAge: Duration;
  /** Default: `AT_LEAST_ONCE`. */
  delivery: "AT_LEAST_ONCE" | "AT_MOST_ONCE";
  /** How long after its due time the job may start, 1 ms to 1 year. Default: no limit. */
  startDeadline: Duration;
  /** The run timeout per attempt, 1 s to 7 days. Default: the queue's run timeout. */
  runTimeout: Duration | "none";
  /** A job to submit when this job has succeeded. */
  onSuccess: JobTemplate;
  /** A job to submit when this job becomes `DEAD` or `UNKNOWN`. */
  onDead: JobTemplate;
  /** Instructions or a link for handling a failure, up to 200 characters. */
  runbook: string;
}>;

/** When a job is due. Set at most one field. Default: now. */
export type DueOptions = Optional<{ delay: Duration; due: Time }>;

/** See docs/develop/unique-jobs.md. */
export type UniqueOptions = Optional<{
  /** A string of 1 to 128 characters that at most one unfinished job may hold. Default: none. */
  uniqueKey: string;
  /** What happens while another job holds the unique key. Default: `REJECT`. */
  onConflict: "REJECT" | "RETURN_EXISTING" | "REPLACE" | "LATEST";
  /** How long the job holds its unique key. Default: `WHILE_ACTIVE`. */
  uniqueScope: "WHILE_ACTIVE" | "WHILE_PENDING";
}>;

export type SetOptions = JobOptions &
  DueOptions &
  Optional<{
    /** Makes the submission idempotent: the same ID creates only one job. 1 to 128 characters. Default: a UUID. */
    id: string;
    /** An open batch, or its name. Requires an `id`, so that a program that starts over adds no job twice. */
    batch: string | { readonly name: string };
    /** The jobs and batches that must finish first. They must exist, or come earlier in the same `submitMany` call. */
    after: NonNullable<WaitTargets["jobs"]> | WaitTargets;
    /** If a dependency fails, the job waits for its requeue, is cancelled, or runs anyway. Default: `WAIT`. */
    onDependencyFailure: "WAIT" | "CANCEL" | "RUN";
  }>;

export type SubmitOptions = SetOptions & UniqueOptions;

export type ChildOptions = Omit<SubmitOptions, "id" | "batch">;

/** Rejects unknown properties in a function's return value, which the compiler does not do by itself. */
export type Exact<Options, Known> = Options & Record<Exclude<keyof Options, keyof Known>, never>;

/** The options of all children, or a function that returns those of one child. */
export type ChildrenOptions<Payload, Options = ChildOptions> =
  Omit<ChildOptions, keyof UniqueOptions> | ((payload: Payload, index: number) => Exact<Options, ChildOptions>);

export type BatchOptions = Optional<{
  /** A job to submit when all jobs of the batch have succeeded. */
  onSuccess: JobTemplate;
  /** A job to submit when all jobs of the batch have finished, regardless of the outcome. */
  onFinish: JobTemplate;
}>;

declare const resultType: unique symbol;

/** A job that has not been submitted: a follow-up, a schedule's job, or one for `Sched.submitMany`. */
export class PreparedJob<Result = unknown> {
  declare readonly [resultType]?: Result;
  readonly #spec: WireJobSpec;
  readonly #applyMiddleware: (middleware: readonly SubmitMiddleware[]) => WireJobSpec;

  constructor(spec: WireJobSpec, applyMiddleware: (middleware: readonly SubmitMiddleware[]) => WireJobSpec) {
    this.#spec = spec;
    this.#applyMiddleware = applyMiddleware;
  }

  /** @internal Returns a new spec for each submission, because the submitter adds an ID to it. */
  toSubmission(middleware: readonly SubmitMiddleware[]): WireJobSpec {
    return middleware.length === 0 ? { ...this.#spec } : this.#applyMiddleware(middleware);
  }

  toJSON(): unknown {
    return this.#spec;
  }
}

export const template: Converter<PreparedJob> = (value, path) => {
  const { prepare } = (value ?? {}) as { prepare?: unknown };
  const job = typeof prepare === "function" ? prepare.call(value) : value;
  if (!(job instanceof PreparedJob)) invalid(path, "a job definition, or the result of prepare()", value);
  const option = ["id", "batch", "after"].find((name) => name in (job.toJSON() as object));
  if (option) throw new TypeError(`${path} is a job with the option '${option}', which it cannot have. Remove it.`);
  return job;
};

const batch: Converter = (value, path) => nonEmptyText((value as { name?: unknown } | null)?.name ?? value, path);

const durations = list(duration);
const retryDelays: Converter = (value, path) => {
  const delays = durations(value, path);
  if (delays.length > 0) return delays;
  throw new TypeError(`${path} is empty, but needs at least one delay. For no retries, set maxAttempts: 1.`);
};

const dependencies = message(WAIT_TARGETS);
const after: Converter = (value, path) => dependencies(Array.isArray(value) ? { jobs: value } : value, path);

const JOB: Schema<JobOptions> = {
  queue: nonEmptyText,
  key: text,
  priority: integer,
  contentType: nonEmptyText,
  headers: textMap,
  labels: textMap,
  maxAttempts: integer,
  retryDelays,
  retryBackoff: duration,
  retryBackoffMax: duration,
  retryMaxAge: duration,
  delivery: oneOf("AT_LEAST_ONCE", "AT_MOST_ONCE"),
  startDeadline: duration,
  runTimeout: (value, path) => (value === "none" ? value : duration(value, path)),
  onSuccess: template,
  onDead: template,
  runbook: text,
};
const DUE: Schema<DueOptions> = { delay: duration, due: time };
const UNIQUE: Schema<UniqueOptions> = {
  uniqueKey: nonEmptyText,
  onConflict: oneOf("REJECT", "RETURN_EXISTING", "REPLACE", "LATEST"),
  uniqueScope: oneOf("WHILE_ACTIVE", "WHILE_PENDING"),
};
const AFTER = { after, onDependencyFailure: oneOf("WAIT", "CANCEL", "RUN") };
const SET: Schema<SetOptions> = { ...JOB, ...DUE, ...AFTER, id: nonEmptyText, batch };

// The options that the HTTP API groups in objects, each with its object and its field.
const GROUPED = new Map<string, [group: string, field: string]>([
  ["max_attempts", ["retry", "max_attempts"]],
  ["retry_delays", ["retry", "delays"]],
  ["retry_backoff", ["retry", "backoff"]],
  ["retry_backoff_max", ["retry", "backoff_max"]],
  ["retry_max_age", ["retry", "max_age"]],
  ["unique_key", ["unique", "key"]],
  ["on_conflict", ["unique", "on_conflict"]],
  ["unique_scope", ["unique", "scope"]],
  ["on_dependency_failure", ["after", "on_failure"]],
]);

const REQUIRED = Object.entries({ onConflict: "uniqueKey", uniqueScope: "uniqueKey", onDependencyFailure: "after" });

/** Like `message`, but returns the fields of a job in the HTTP API. */
function jobFields(schema: Record<string, Converter>): Converter<Record<string, unknown>> {
  const convert = message(schema);
  return (value, path) => {
    const converted = Object.entries(convert(value, path));
    const given = value as Record<string, unknown>;
    for (const [name, required] of REQUIRED) {
      if (given[name] !== undefined && given[required] === undefined) {
        throw new TypeError(`${path}.${name} requires ${path}.${required}. Set it, or remove ${name}.`);
      }
    }

    const spec = Object.fromEntries(converted.filter(([name]) => !GROUPED.has(name)));
    for (const [name, item] of converted) {
      const [group, field = ""] = GROUPED.get(name) ?? [];
      if (group) spec[group] = { ...(spec[group] as object | undefined), [field]: item };
    }

    return spec;
  };
}

export const jobOptions = jobFields(JOB);
export const dueOptions = message(DUE);
export const childOptions = jobFields({ ...JOB, ...DUE, ...AFTER, ...UNIQUE } satisfies Schema<ChildOptions>);
export const setOptions = jobFields(SET);
export const submitOptions = jobFields({ ...SET, ...UNIQUE } satisfies Schema<SubmitOptions>);
export const batchOptions = message({ onSuccess: template, onFinish: template } satisfies Schema<BatchOptions>);

/** Combines a definition's fields with the converted options and the payload of one call. */
export function buildSpec(defaults: WireJobSpec, overrides: Record<string, unknown>, payload: unknown): WireJobSpec {
  const spec = Object.assign({}, defaults, overrides);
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
