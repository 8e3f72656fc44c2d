import { SubmitManyError } from "./errors.js";
import { JobHandle, type JobRef, type WaitOptions } from "./handle.js";
import { suggestMethods } from "./hints.js";
import { decodePayload } from "./json.js";
import type { JobRequest, SubmitMiddleware } from "./middleware.js";
import {
  buildSpec,
  type ChildOptions,
  childOptions,
  type Exact,
  type JobOptions,
  jobOptions,
  PreparedJob,
  type SetOptions,
  type SubmitOptions,
  setOptions,
  submitOptions,
  type UniqueOptions,
} from "./options.js";
import type { Submitter } from "./submitter.js";
import type { Transport } from "./transport.js";
import { type TriggerOptions, trigger } from "./trigger.js";
import { invalid, nonEmptyText } from "./validation.js";
import type { WireChildSpec, WireJobSpec, WireLease } from "./wire.js";

type SharedOptions = Omit<SubmitOptions, "id" | "batch" | keyof UniqueOptions>;

const RETRY_TIMING = ["retryDelays", "retryBackoff", "retryBackoffMax"] as const;

/** What a job definition needs from its client. */
export interface DefinitionServices {
  transport: Transport;
  submitter: Submitter;
  submitMiddleware: readonly SubmitMiddleware[];
}

/** Describes the children of one call. It is not a method, because only a job's context uses it. */
export let childSpecs: <Payload>(
  definition: JobDefinition<Payload, unknown>,
  payloads: Iterable<Payload>,
  options?: ChildOptions | ((payload: Payload, index: number) => ChildOptions),
) => WireChildSpec[];

/** Describes a job without submitting it, for the test mode. */
export let describeJob: (
  definition: JobDefinition<unknown, unknown>,
  payload: unknown,
  options: SubmitOptions,
) => { transport: Transport; spec: WireJobSpec };

/**
 * A job type with its options. The payload is JSON of up to 256 KiB. Invalid options and payloads throw `TypeError`,
 * and a rejection by the cluster throws `SchedError`.
 */
export class JobDefinition<Payload, Result> {
  readonly type: string;
  readonly queue: string;
  readonly #options: JobOptions;
  readonly #defaults: WireJobSpec;
  readonly #services: DefinitionServices;

  static {
    suggestMethods(JobDefinition.prototype, {
      "add enqueue delay send": "Use submit().",
      "addBulk enqueueMany": "Use submitMany().",
      followUp: "Use prepare().",
      "schedule cron": "Use sched.putSchedule(name, job, options), or sched.schedule() to declare one at startup.",
    });
    describeJob = (definition, payload, options) => ({
      transport: definition.#services.transport,
      spec: buildSpec(definition.#defaults, submitOptions(options, "options"), payload),
    });
    childSpecs = (definition, payloads, options = {}) => {
      if (!(definition instanceof JobDefinition)) invalid("The children's type", "a job definition", definition);
      if (typeof options !== "function" && "unique" in childOptions(options, "options")) {
        throw new TypeError("Children cannot share a unique key. Pass a function: (payload) => ({ uniqueKey: ... }).");
      }

      // A single payload would otherwise become an empty group, or one child per character.
      if (typeof payloads !== "object" || !(Symbol.iterator in payloads)) invalid("The payloads", "a list", payloads);
      return Array.from(payloads, (payload, index) => {
        const own = typeof options === "function" ? options(payload, index) : options;
        const spec = buildSpec(definition.#defaults, childOptions(own, "options"), payload);
        return { ...spec, queue: own.queue ?? definition.#options.queue };
      });
    };
  }

  constructor(services: DefinitionServices, type: string, options: JobOptions) {
    // The queue is always explicit, because a follow-up would otherwise inherit the queue of its predecessor.
    this.#defaults = { type: nonEmptyText(type, "The job type"), queue: "default", ...jobOptions(options, "options") };
    this.#options = { ...options };
    this.#services = services;
    this.type = type;
    this.queue = this.#defaults.queue;
  }

  /** Submits a job, and resolves when it is stored durably. Concurrent submissions share requests. */
  async submit(payload: Payload, options: SubmitOptions = {}): Promise<JobHandle<Result>> {
    const { transport, submitter } = this.#services;
    const spec = this.#specOf(options, payload);
    const encoded = transport.encoder.hasCodec ? await transport.encoder.encodeJob(spec, spec.id) : spec;
    return new JobHandle(transport, await submitter.submit(encoded));
  }

  /**
   * Submits one job per payload. For per-job options such as `id`, pass a function.
   *
   * The jobs are sent in order, in requests of up to 1,000 jobs, and the client's `timeout` applies to each request.
   * After a transient error, a quota or limit, or an unknown outcome, the call stops: the unsent jobs fail with the
   * same error, so that resubmitting the failed jobs keeps the order. A rejected job's dependents are rejected too.
   *
   * @throws {SubmitManyError} Some jobs were rejected. The error has the outcome of each job.
   */
  async submitMany<Options extends SubmitOptions>(
    payloads: Iterable<Payload>,
    options: SharedOptions | ((payload: Payload, index: number) => Exact<Options, SubmitOptions>) = {},
  ): Promise<JobHandle<Result>[]> {
    const shared = typeof options === "function" ? {} : submitOptions(options, "options");
    if ("id" in shared || "unique" in shared) {
      throw new TypeError("Jobs cannot share an id or a unique key. Pass a function: (payload) => ({ id: ... }).");
    }

    const specs = Array.from(payloads, (payload, index) =>
      this.#specOf(typeof options === "function" ? options(payload, index) : options, payload),
    );
    return submitAll(this.#services, specs);
  }

  /**
   * Makes this the only waiting job of a unique key: it replaces a waiting job, and waits behind a running job. To
   * order two calls for one unique key, await the first.
   */
  async setByUniqueKey(uniqueKey: string, payload: Payload, options: SetOptions = {}): Promise<JobHandle<Result>> {
    return this.submit(payload, withUniqueKey(uniqueKey, options));
  }

  /** Describes a job for `Sched.submitMany`, `Sched.schedule`, or the options `onSuccess`, `onDead` and `onFinish`. */
  prepare(payload: Payload, options: SubmitOptions = {}): PreparedJob<Result> {
    const spec = buildSpec(this.#defaults, submitOptions(options, "options"), payload);

    // The caller may change and reuse its payload and options before it submits the job.
    const given = { ...options, headers: spec.headers, labels: spec.labels as JobOptions["labels"] };
    return new PreparedJob(spec, (middleware) =>
      this.#applyMiddleware(middleware, this.#requestOf(given, decodePayload(spec as unknown as WireLease) as Payload)),
    );
  }

  /** Like `Sched.triggerSchedule`, but with this definition's types. The schedule must run this job type. */
  trigger(schedule: string, options: TriggerOptions<Payload> = {}): Promise<JobHandle<Result>> {
    return trigger(this.#services.transport, schedule, options, this.type);
  }

  /** Like `Sched.result`, but with this definition's result type. */
  async result(id: JobRef, options: WaitOptions = {}): Promise<Result> {
    return JobHandle.of<Result>(this.#services.transport, id).result(options);
  }

  #specOf(options: SubmitOptions, payload: Payload): WireJobSpec {
    const overrides = submitOptions(options, "options");
    const middleware = this.#services.submitMiddleware;
    return requireIdInBatch(
      middleware.length === 0
        ? buildSpec(this.#defaults, overrides, payload)
        : this.#applyMiddleware(middleware, this.#requestOf(options, payload)),
    );
  }

  #requestOf(options: SubmitOptions, payload: Payload): JobRequest {
    const given = Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined));
    const request = { ...this.#options, type: this.type, queue: this.queue, ...given, payload };
    for (const name of ["headers", "labels"] as const) {
      if (request[name]) request[name] = { ...this.#options[name], ...options[name] };
    }

    // The definition's delays or backoff are merged later, unless the call has chosen the other.
    const chosen = RETRY_TIMING.some((name) => name in given);
    for (const name of RETRY_TIMING) if (chosen && !(name in given)) delete request[name];
    return request;
  }

  #applyMiddleware(chain: readonly SubmitMiddleware[], request: JobRequest): WireJobSpec {
    const { type, payload, ...options } = chain.reduce((job, middleware) => {
      const changed = middleware(job);
      return changed?.type ? changed : invalid("The result of onSubmit", "the job to submit", changed);
    }, request);
    return buildSpec(this.#defaults, { ...submitOptions(options, "The result of onSubmit"), type }, payload);
  }
}

/** Returns the options that make a job the only waiting job of a unique key. */
export function withUniqueKey(uniqueKey: string, options: SetOptions): SubmitOptions {
  setOptions(options, "options");
  return { ...options, uniqueKey: nonEmptyText(uniqueKey, "The unique key"), onConflict: "LATEST" };
}

export function submitPrepared<Result>(
  services: DefinitionServices,
  jobs: Iterable<PreparedJob<Result>>,
): Promise<JobHandle<Result>[]> {
  return submitAll(services, specsOf(services, jobs));
}

export function specsOf(services: DefinitionServices, jobs: Iterable<PreparedJob>): WireJobSpec[] {
  const expected = "a list with results of prepare()";
  if (typeof jobs !== "object" || !(Symbol.iterator in Object(jobs))) invalid("The jobs", expected, jobs);
  return Array.from(jobs, (job) => {
    if (!(job instanceof PreparedJob)) invalid("Each job", "the result of prepare()", job);
    return requireIdInBatch(job.toSubmission(services.submitMiddleware));
  });
}

async function submitAll<Result>(
  { submitter, transport }: DefinitionServices,
  specs: WireJobSpec[],
): Promise<JobHandle<Result>[]> {
  const encoded = transport.encoder.hasCodec ? await submitter.encode(specs) : specs;
  const results = (await Promise.allSettled(submitter.submitMany(encoded))).map((result) =>
    result.status === "fulfilled" ? new JobHandle<Result>(transport, result.value) : (result.reason as Error),
  );
  if (results.every((result) => result instanceof JobHandle)) return results;
  throw new SubmitManyError(results);
}

function requireIdInBatch(spec: WireJobSpec): WireJobSpec {
  if (!spec.batch || spec.id) return spec;
  throw new TypeError("A job in a batch needs an id, so that it is not added twice if the program starts over.");
}
