import { Batch } from "./batch.js";
import { Calendars } from "./calendars.js";
import { type DefinitionServices, JobDefinition } from "./definition.js";
import { hasReason } from "./errors.js";
import { JobHandle } from "./handle.js";
import type { Serialized } from "./json.js";
import { Keys } from "./keys.js";
import { guarded, type Logger } from "./logger.js";
import type { RunMiddleware, SubmitMiddleware } from "./middleware.js";
import { type BatchOptions, batchOptions, type JobOptions } from "./options.js";
import { declaredQueue, type QueueOptions } from "./queue-options.js";
import { ScheduleSet } from "./schedule-set.js";
import { Submitter } from "./submitter.js";
import { Transport } from "./transport.js";
import { type TriggerOptions, trigger } from "./trigger.js";
import {
  type Duration,
  fields,
  invalid,
  list,
  milliseconds,
  nonEmptyText,
  type Optional,
  type Schema,
  text,
} from "./validation.js";
import type { WireDeclaredQueue, WireScheduleSpec, WireSubmitted } from "./wire.js";
import type { Handler } from "./worker/context.js";
import { runAsProcess } from "./worker/process.js";
import { type WorkerOptions, workerSettings } from "./worker/settings.js";
import { Worker } from "./worker/worker.js";

export type SchedOptions = Optional<{
  /** The URLs of the cluster's nodes. Default: `SCHED_ENDPOINTS`, or `http://127.0.0.1:7070`. */
  urls: readonly string[];
  /** The API token. Default: the content of `SCHED_TOKEN_FILE`, or `SCHED_TOKEN`. */
  token: string;
  /**
   * A PEM file with the only CAs to trust for `https` URLs. Other connections of the process are not affected.
   * It is reloaded when it changes. Default: `SCHED_CA_FILE`, or the CAs of Node.js.
   */
  caFile: string;
  /** Default: `SCHED_NAMESPACE`, or the API token's only namespace, or `default`. */
  namespace: string;
  /** The application's name, which identifies the schedules and queues that it declares. Default: none. */
  name: string;
  /**
   * How long a call may take, including its retries. A change that times out may still be applied. With 0, each request
   * is sent once and may take 15 s. Waiting for a job or batch has no timeout. Default: 30 s.
   */
  timeout: Duration;
  /** Default: `console`. */
  logger: Logger;
}>;

const schedOptions = fields({
  urls: list(text),
  token: text,
  caFile: text,
  namespace: text,
  name: nonEmptyText,
  timeout: milliseconds,
  logger: (value, path) =>
    (["info", "warn", "error"] as const).every((level) => typeof (value as Logger | null)?.[level] === "function")
      ? (value as Logger)
      : invalid(path, "an object with the methods info, warn and error", value),
} satisfies Schema<SchedOptions>);

/** A client of a Sched cluster, and the registry of an application's jobs. It does not need to be closed. */
export class Sched {
  /** The calendars of non-business days that schedules share. */
  readonly calendars: Calendars;
  /** The limits, weights and pauses of single fairness keys. */
  readonly keys: Keys;
  readonly #transport: Transport;
  readonly #services: DefinitionServices;
  readonly #name: string | undefined;
  readonly #logger: Logger;
  readonly #handlers = new Map<string, Handler<unknown, unknown>>();
  readonly #queues = new Set<string>();
  readonly #declaredQueues = new Map<string, WireDeclaredQueue>();
  readonly #unservedQueues = new Set<string>();
  readonly #schedules = new Map<string, WireScheduleSpec>();
  readonly #submitMiddleware: SubmitMiddleware[] = [];
  readonly #runMiddleware: RunMiddleware[] = [];
  #hasStartedWorker = false;
  // The queues of the last worker that took its queues from the job definitions.
  #defaultQueues: string[] | undefined;

  constructor(options: SchedOptions = {}) {
    const checked = schedOptions(options, "options");
    const { urls, token, caFile, namespace, name, timeout = 30_000, logger = console } = checked;
    this.#transport = new Transport({
      urls: urls ?? process.env.SCHED_ENDPOINTS?.match(/[^,\s]+/g) ?? ["http://127.0.0.1:7070"],
      token,
      caFile: caFile || process.env.SCHED_CA_FILE,
      namespace: namespace || process.env.SCHED_NAMESPACE,
      timeoutMs: timeout,
    });
    this.#services = {
      transport: this.#transport,
      submitter: new Submitter(this.#transport),
      submitMiddleware: this.#submitMiddleware,
      declareSchedule: (schedule) => this.#declare("schedule", this.#schedules, schedule),
    };
    this.calendars = new Calendars(this.#transport);
    this.keys = new Keys(this.#transport);
    this.#name = name;
    this.#logger = guarded(logger);
  }

  /**
   * Defines a job type. Omit the handler for jobs that another application runs.
   *
   * @throws {Error} The type already has a handler.
   * @example
   * const sched = new Sched();
   * const receipt = sched.job("send-receipt", { queue: "mail" }, ({ order }, job) => job.print(order));
   * await receipt.submit({ order: 7 }, { delay: "5m" });
   */
  job<Payload = void, Result = unknown>(
    type: string,
    options: JobOptions = {},
    handler?: Handler<Payload, Result>,
  ): JobDefinition<Payload, Serialized<Result>> {
    const definition = new JobDefinition<Payload, Serialized<Result>>(this.#services, type, options);
    if (handler === undefined) return definition;
    if (typeof handler !== "function") invalid(`The handler of '${type}'`, "a function", handler);
    if (this.#handlers.has(type)) throw new Error(`The job type '${type}' already has a handler. Use another type.`);
    this.#handlers.set(type, handler as Handler<unknown, unknown>);
    this.#queues.add(definition.queue);
    if (this.#defaultQueues?.includes(definition.queue) === false && !this.#unservedQueues.has(definition.queue)) {
      this.#logger.warn(
        `The job type '${type}' was defined after the worker started, which does not poll its queue ` +
          `'${definition.queue}'. Define all jobs first, or pass the worker option queues.`,
      );
    }

    return definition;
  }

  /**
   * Adds middleware that can change or reject each submitted job. Middleware runs in the order in which it was added.
   * It is not called for children, follow-ups and schedule runs.
   *
   * @example
   * sched.onSubmit((job) => ({ ...job, key: job.key ?? currentTenant() }));
   */
  onSubmit(middleware: SubmitMiddleware): void {
    if (typeof middleware !== "function") invalid("The middleware", "a function", middleware);
    this.#submitMiddleware.push(middleware);
  }

  /**
   * Adds middleware around each attempt in this client's workers. The middleware that was added first is the outermost.
   *
   * @example
   * sched.onRun((job, next) => tenant.run(job.key, next));
   */
  onRun(middleware: RunMiddleware): void {
    if (typeof middleware !== "function") invalid("The middleware", "a function", middleware);
    this.#runMiddleware.push(middleware);
  }

  /**
   * Declares a queue, which this client's workers also poll. The ordering is applied before this client's first job,
   * and the limits when a worker starts. A limit that an operator sets overrides the declared one.
   *
   * @throws {Error} The client has no `name`, the queue is already declared, or a worker has started.
   */
  queue(name: string, options: QueueOptions = {}): void {
    const queue = declaredQueue(nonEmptyText(name, "The queue name"), options);
    this.#declare("queue", this.#declaredQueues, queue);
    (options.runWorker === false ? this.#unservedQueues : this.#queues).add(name);
    if (queue.ordering) this.#transport.orderings.set(name, queue.ordering);
  }

  /** Looks up a job. Throws `SchedError` with the reason `JOB_NOT_FOUND` if it does not exist. */
  handle(id: string): Promise<JobHandle> {
    return JobHandle.find(this.#transport, id);
  }

  /** Runs a schedule's job once, now, optionally with another payload. */
  trigger(schedule: string, options: TriggerOptions = {}): Promise<JobHandle> {
    return trigger(this.#transport, schedule, options);
  }

  /**
   * Looks up the unfinished job that holds a unique key, or returns undefined. If a job waits behind a running job, it
   * returns the waiting job.
   */
  async findByUniqueKey(uniqueKey: string): Promise<JobHandle | undefined> {
    try {
      return new JobHandle(this.#transport, await this.#transport.request("GET", uniqueKeyPath(uniqueKey)));
    } catch (error) {
      if (hasReason(error, "JOB_NOT_FOUND")) return undefined;
      throw error;
    }
  }

  /** Cancels the waiting job and the running job of a unique key, if there are any, and returns them. */
  async cancelByUniqueKey(uniqueKey: string): Promise<JobHandle[]> {
    const { jobs } = await this.#transport.request<{ jobs: WireSubmitted[] }>("DELETE", uniqueKeyPath(uniqueKey));
    return jobs.map((job) => new JobHandle(this.#transport, job));
  }

  /** Opens a batch, whose name has 1 to 100 characters. Opening it again with the same follow-ups is idempotent. */
  async openBatch(name: string, options: BatchOptions = {}): Promise<Batch> {
    const body = { name: nonEmptyText(name, "The batch name"), ...batchOptions(options, "options") };
    await this.#transport.request("POST", "/v1/batches", { body });
    return new Batch(this.#transport, name);
  }

  /** Looks up a batch. Throws `SchedError` with the reason `BATCH_NOT_FOUND` if it does not exist. */
  async batch(name: string): Promise<Batch> {
    const batch = new Batch(this.#transport, nonEmptyText(name, "The batch name"));
    await batch.get();
    return batch;
  }

  /** Sends any HTTP API request (see docs/reference/http-api.md). Idempotent requests are retried. */
  call<Response = unknown>(method: string, path: string, body?: object): Promise<Response> {
    return this.#transport.request(method, path, { body });
  }

  /** Starts a worker inside the application's process. Call its `stop` method when the application shuts down. */
  startWorker(options: WorkerOptions = {}): Worker {
    return this.#start(options, false);
  }

  /** Runs a worker as the whole process, which exits after a graceful shutdown on SIGTERM or SIGINT. */
  runWorker(options: WorkerOptions = {}): Promise<never> {
    return runAsProcess(this.#start(options, true), this.#logger);
  }

  #start(options: WorkerOptions, ownsProcess: boolean): Worker {
    const served = [...this.#queues].filter((queue) => !this.#unservedQueues.has(queue));
    const settings = workerSettings(options, served, ownsProcess);
    const [transport, logger, name] = [this.#transport, this.#logger, this.#name];

    // The worker of a named client also applies schedules and queues, so it is useful without a queue to poll.
    if (settings.queues.length === 0 && name === undefined) {
      throw new Error("The worker has no queue to poll. Define a job with a handler first.");
    }

    const schedules =
      name === undefined
        ? undefined
        : new ScheduleSet(transport, logger, name, this.#schedules, this.#declaredQueues.values());
    this.#hasStartedWorker = true;
    if (!options.queues) this.#defaultQueues = settings.queues;
    return new Worker(
      { transport, logger, settings, handlers: this.#handlers, middleware: this.#runMiddleware },
      schedules,
    );
  }

  #declare<T extends { name: string }>(kind: string, declared: Map<string, T>, item: T): void {
    const subject = `Cannot declare the ${kind} '${item.name}'`;
    if (this.#name === undefined) throw new Error(`${subject}: name the application with new Sched({ name: "shop" }).`);
    if (this.#hasStartedWorker) throw new Error(`${subject}: declare all ${kind}s before a worker starts.`);
    if (declared.has(item.name)) throw new Error(`${subject} twice. Use another name.`);
    declared.set(item.name, item);
  }
}

function uniqueKeyPath(uniqueKey: string): string {
  return `/v1/unique-keys/${encodeURIComponent(nonEmptyText(uniqueKey, "The unique key"))}`;
}
