import { Batch } from "./batch.js";
import { Calendars } from "./calendars.js";
import type { PayloadCodec } from "./codec.js";
import { secretText } from "./credentials.js";
import { type DefinitionServices, JobDefinition, submitPrepared } from "./definition.js";
import { Encoder } from "./encoder.js";
import { hasReason } from "./errors.js";
import {
  type CancelOptions,
  JobHandle,
  type JobInfo,
  type JobRef,
  type JobState,
  jobInfoOf,
  type RequeueOptions,
  type WaitOptions,
  type WatchOptions,
} from "./handle.js";
import { suggestMethods } from "./hints.js";
import type { Serialized } from "./json.js";
import { Keys } from "./keys.js";
import { guarded, type Logger } from "./logger.js";
import type { RunMiddleware, SubmitMiddleware } from "./middleware.js";
import {
  type BatchOptions,
  batchOptions,
  type DueOptions,
  type JobOptions,
  type JobTemplate,
  type PreparedJob,
  type SubmitOptions,
} from "./options.js";
import { Outbox } from "./outbox.js";
import type { OutboxTransaction } from "./outbox-transaction.js";
import { declaredQueue, type QueueOptions } from "./queue-options.js";
import type { ScheduleInfo, SchedulePreview } from "./schedule-info.js";
import { type ScheduleOptions, scheduleSpec } from "./schedule-options.js";
import { ScheduleSet } from "./schedule-set.js";
import {
  type BackfillOptions,
  backfillSchedule,
  changeSchedule,
  type DeleteScheduleOptions,
  getSchedule,
  listSchedules,
  type PauseScheduleOptions,
  previewSchedule,
  type ResumeScheduleOptions,
  type ScheduleFilter,
} from "./schedules.js";
import { Submitter } from "./submitter.js";
import { Transport } from "./transport.js";
import { type TriggerOptions, trigger } from "./trigger.js";
import { UnappliedDeclarations } from "./unapplied.js";
import {
  type Duration,
  fields,
  flag,
  invalid,
  list,
  milliseconds,
  nonEmptyText,
  type Optional,
  type Schema,
  type Time,
  text,
} from "./validation.js";
import type { WireDeclaredQueue, WireJob, WireScheduleSpec, WireSubmitted } from "./wire.js";
import type { Handler } from "./worker/context.js";
import { runAsProcess } from "./worker/process.js";
import { type WorkerOptions, workerSettings } from "./worker/settings.js";
import { Worker } from "./worker/worker.js";

export type SchedOptions = Optional<{
  /** The nodes' URLs, as a list or comma-separated. Default: `SCHED_ENDPOINTS`, or `http://127.0.0.1:7070`. */
  endpoints: string | readonly string[];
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
  /** Encodes payloads, results, step values, cursors and signals, such as an `AesGcmCodec`. Default: none. */
  codec: PayloadCodec;
  /** Whether the codec also encodes the errors of this client's handlers. Default: false. */
  encodeErrors: boolean;
}>;

const URLS = /[^,\s]+/g;

const schedOptions = fields({
  endpoints: (value, path) => (typeof value === "string" ? (value.match(URLS) ?? []) : list(text)(value, path)),
  token: secretText,
  caFile: text,
  namespace: nonEmptyText,
  name: nonEmptyText,
  timeout: milliseconds,
  logger: (value, path) =>
    (["info", "warn", "error"] as const).every((level) => typeof (value as Logger | null)?.[level] === "function")
      ? (value as Logger)
      : invalid(path, "an object with the methods info, warn and error", value),
  codec: (value, path) => {
    const codec = value as PayloadCodec | null;
    const hasMethods = (["encode", "decode", "fingerprint"] as const).every(
      (name) => typeof codec?.[name] === "function",
    );
    if (codec && hasMethods && /^[\w.-]{1,64}$/.test(codec.name ?? "")) return codec;

    // The error must not show the value, which may hold keys.
    throw new TypeError(
      `${path} needs the methods encode, decode and fingerprint, and a name of 1 to 64 letters, digits, dots, ` +
        "hyphens and underscores.",
    );
  },
  encodeErrors: flag,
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
  readonly #unapplied: UnappliedDeclarations;
  readonly #handlers = new Map<string, Handler<unknown, unknown>>();
  readonly #definitions = new Map<string, JobDefinition<unknown, unknown>>();
  readonly #queues = new Set<string>();
  readonly #declaredQueues = new Map<string, WireDeclaredQueue>();
  readonly #unservedQueues = new Set<string>();
  readonly #schedules = new Map<string, WireScheduleSpec>();
  readonly #submitMiddleware: SubmitMiddleware[] = [];
  readonly #runMiddleware: RunMiddleware[] = [];
  #hasStartedWorker = false;
  // The queues of the last worker that took its queues from the job definitions.
  #defaultQueues: string[] | undefined;

  static {
    suggestMethods(Sched.prototype, {
      "define process task": "Use job().",
      "add enqueue send": "Use submit().",
      "addBulk enqueueMany": "Use submitMany().",
      "getJob handle status": "Use get().",
      getResult: "Use result().",
      "cancelJob remove": "Use cancel().",
      "send sendEvent sendSignal signalJob": "Use signal().",
      "requeueJob retry": "Use requeue().",
      "cron every": "Use schedule() to declare a schedule, or putSchedule() at run time.",
      "addSchedule createSchedule setSchedule updateSchedule upsertSchedule upsertJobScheduler": "Use putSchedule().",
      "describeSchedule getJobScheduler nextRuns scheduleHistory": "Use getSchedule(), with its next and recentRuns.",
      "getSchedules getJobSchedulers": "Use listSchedules().",
      "removeSchedule removeJobScheduler unschedule": "Use deleteSchedule().",
      unpauseSchedule: "Use resumeSchedule().",
      runSchedule: "Use triggerSchedule().",
      "explainSchedule validateSchedule": "Use previewSchedule().",
      "run start work": "Use runWorker().",
      worker: "Use startWorker().",
      "close connect disconnect": "A client connects at first use, and needs no closing.",
      "list listJobs getJobs": "Send the request with call(method, path); see docs/reference/http-routes.md.",
    });
  }

  constructor(options: SchedOptions = {}) {
    if (typeof options === "string" || Array.isArray(options)) invalid("options", "{ endpoints: [...] }", options);
    const checked = schedOptions(options, "options");
    const { endpoints, token, caFile, namespace, name, timeout = 30_000, logger = console } = checked;
    if (checked.encodeErrors && !checked.codec) throw new TypeError("options.encodeErrors requires options.codec.");
    this.#transport = new Transport({
      urls: endpoints ?? process.env.SCHED_ENDPOINTS?.match(URLS) ?? ["http://127.0.0.1:7070"],
      token,
      caFile: caFile || process.env.SCHED_CA_FILE,
      namespace: namespace || process.env.SCHED_NAMESPACE,
      timeoutMs: timeout,
      encoder: new Encoder(checked.codec, checked.encodeErrors),
    });
    this.#services = {
      transport: this.#transport,
      submitter: new Submitter(this.#transport),
      submitMiddleware: this.#submitMiddleware,
    };
    this.calendars = new Calendars(this.#transport);
    this.keys = new Keys(this.#transport);
    this.#name = name;
    this.#logger = guarded(logger);
    this.#unapplied = new UnappliedDeclarations(this.#logger);
    this.#transport.client = { handlers: this.#handlers, middleware: this.#runMiddleware, logger: this.#logger };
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
    options?: JobOptions,
    handler?: Handler<Payload, Result>,
  ): JobDefinition<Payload, Serialized<Result>>;
  /** Defines a job type whose handler comes first. */
  job<Payload = void, Result = unknown>(
    type: string,
    handler: Handler<Payload, Result>,
    options?: JobOptions,
  ): JobDefinition<Payload, Serialized<Result>>;
  job(type: string, first?: unknown, second?: unknown): JobDefinition<unknown, unknown> {
    const [options = {}, handler] = typeof first === "function" ? [second, first] : [first, second];
    const definition = new JobDefinition(this.#services, type, options as JobOptions);
    if (!this.#handlers.has(type)) this.#definitions.set(type, definition);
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
   * It is called for the job of `putSchedule`, but not for children, follow-ups and schedule runs.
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
    else if (Object.keys(queue.limits).length > 0) this.#unapplied.add(`the limits of the queue '${name}'`);
  }

  /**
   * Declares a schedule, which the client's workers apply when they start. `job` is a job definition, the result of
   * its `prepare`, or a job type. A process without a worker only logs a warning: use `putSchedule` there.
   *
   * @throws {Error} The client has no `name`, the schedule is already declared, or a worker has started.
   * @example
   * sched.schedule("nightly-report", report, { cron: "30 2 * * *", timeZone: "Europe/Berlin" });
   */
  schedule(name: string, job: JobTemplate | string, options: ScheduleOptions): void {
    const schedule = scheduleSpec(name, typeof job === "string" ? this.prepare(job) : job, options);
    this.#declare("schedule", this.#schedules, schedule);
    this.#unapplied.add(`the schedule '${name}'`);
  }

  /**
   * Creates a schedule, or replaces its whole definition. It needs no worker, and is idempotent. `job` is as for
   * `schedule`, and supplies the payload, the fairness key, the queue and the retries.
   *
   * @example
   * await sched.putSchedule("digest-17", digest.prepare({ customer: 17 }, { key: "17" }), { cron: "0 8 * * *" });
   */
  async putSchedule(name: string, job: JobTemplate | string, options: ScheduleOptions): Promise<void> {
    const schedules = [await this.#scheduleToPut(name, job, options)];
    await this.#transport.request("POST", "/v1/schedules", { body: { schedules } });
  }

  /** Reads a schedule, with its next and past runs. Throws `SchedError` with the reason `SCHEDULE_NOT_FOUND`. */
  getSchedule(name: string): Promise<ScheduleInfo> {
    return getSchedule(this.#transport, name);
  }

  /** Yields the matching schedules of all pages, in no particular order. Default: all schedules. */
  listSchedules(filter: ScheduleFilter = {}): AsyncGenerator<ScheduleInfo, void> {
    return listSchedules(this.#transport, filter);
  }

  /**
   * Returns when a schedule would fire, and stores nothing. `name` matters only for `H` in a cron expression.
   *
   * @throws {SchedError} With the reason `INVALID_FIELD` or `NEVER_FIRES`, and a message that names the fix.
   */
  previewSchedule(options: ScheduleOptions, name?: string): Promise<SchedulePreview> {
    return previewSchedule(this.#transport, options, name);
  }

  /** Stops starting a schedule's runs. Existing runs continue. */
  async pauseSchedule(name: string, options: PauseScheduleOptions = {}): Promise<void> {
    await changeSchedule(this.#transport, "pause", name, options);
  }

  /** Resumes a paused schedule. */
  async resumeSchedule(name: string, options: ResumeScheduleOptions = {}): Promise<void> {
    await changeSchedule(this.#transport, "resume", name, options);
  }

  /** Deletes a schedule and cancels its waiting runs. Returns whether it existed. */
  deleteSchedule(name: string, options: DeleteScheduleOptions = {}): Promise<boolean> {
    return changeSchedule(this.#transport, "delete", name, options);
  }

  /** Runs a schedule's job once, now, optionally with another payload. */
  triggerSchedule(name: string, options: TriggerOptions = {}): Promise<JobHandle> {
    return trigger(this.#transport, name, options);
  }

  /**
   * Runs the occurrences from `from` until before `to`, even those that have run. Requires the role `operate`.
   * Returns the name of the backfill, which is a schedule too.
   */
  backfillSchedule(name: string, from: Time, to: Time, options: BackfillOptions = {}): Promise<string> {
    return backfillSchedule(this.#transport, name, from, to, options);
  }

  /** Submits a job of any type. If this client defines the type, the definition's options apply. */
  async submit(type: string, payload?: unknown, options: SubmitOptions = {}): Promise<JobHandle> {
    return this.#definitionOf(type).submit(payload, options);
  }

  /**
   * Submits prepared jobs of any types, in order. See `JobDefinition.submitMany`.
   *
   * @throws {SubmitManyError} Some jobs were rejected. The error has the outcome of each job.
   */
  submitMany<Result>(jobs: Iterable<PreparedJob<Result>>): Promise<JobHandle<Result>[]>;
  submitMany(jobs: Iterable<PreparedJob>): Promise<JobHandle[]>;
  async submitMany(jobs: Iterable<PreparedJob>): Promise<JobHandle[]> {
    return submitPrepared(this.#services, jobs);
  }

  /**
   * Returns the calls that take effect if and only if a PostgreSQL transaction commits. See docs/develop/outbox.md.
   *
   * @example
   * await client.query("BEGIN");
   * await sched.in(client).submit(receipt, { order: 7 });
   * await client.query("COMMIT");
   */
  in(transaction: OutboxTransaction): Outbox {
    const [definitionOf, scheduleToPut] = [this.#definitionOf.bind(this), this.#scheduleToPut.bind(this)];
    return new Outbox({ ...this.#services, definitionOf, scheduleToPut }, transaction);
  }

  /** Like `JobDefinition.prepare`, for a job of any type. */
  prepare(type: string, payload?: unknown, options: SubmitOptions = {}): PreparedJob {
    return this.#definitionOf(type).prepare(payload, options);
  }

  /** Reads a job. Throws `SchedError` with the reason `JOB_NOT_FOUND` if it does not exist. */
  async get(id: JobRef): Promise<JobInfo> {
    return JobHandle.of(this.#transport, id).get();
  }

  /** Waits, through retries and outages, until a job is in any final state. */
  async wait(id: JobRef, options: WaitOptions = {}): Promise<JobInfo> {
    return JobHandle.of(this.#transport, id).wait(options);
  }

  /** Waits like `wait`, and returns the result. Otherwise throws `JobFailedError` or `ResultError`. */
  async result(id: JobRef, options: WaitOptions = {}): Promise<unknown> {
    return JobHandle.of(this.#transport, id).result(options);
  }

  /** Yields a job's current state and then its changes. Updates may be skipped or repeated, except the final update. */
  watch(id: JobRef, options: WatchOptions = {}): AsyncGenerator<JobInfo, void> {
    return JobHandle.of(this.#transport, id).watch(options);
  }

  /** Cancels a job. A running handler is asked to stop and may still succeed, unless `force` revokes its lease. */
  async cancel(id: JobRef, options: CancelOptions = {}): Promise<JobState> {
    return JobHandle.of(this.#transport, id).cancel(options);
  }

  /**
   * Sends a signal to a job, which keeps it until its handler calls `waitForSignal`. The value is JSON other than
   * null, of up to 256 KiB. Default: true. The first signal with a name wins, and a repeat with the same value succeeds.
   *
   * @throws {SchedError} With the reason `SIGNAL_TOO_LATE` if another value came first, the wait has timed out, or the
   * job has finished. `metadata.cause` says which.
   */
  async signal(id: JobRef, name: string, ...value: [value?: unknown]): Promise<void> {
    await JobHandle.of(this.#transport, id).signal(name, ...value);
  }

  /** Runs a dead job again, with a new set of attempts. It is not retried after a lost response. */
  async requeue(id: JobRef, options: RequeueOptions = {}): Promise<JobState> {
    return JobHandle.of(this.#transport, id).requeue(options);
  }

  /** Changes the due time of a job that is not running. Default: now. */
  async reschedule(id: JobRef, options: DueOptions = {}): Promise<JobState> {
    return JobHandle.of(this.#transport, id).reschedule(options);
  }

  /** Short for `triggerSchedule`. */
  trigger(schedule: string, options: TriggerOptions = {}): Promise<JobHandle> {
    return trigger(this.#transport, schedule, options);
  }

  /**
   * Looks up the unfinished job that holds a unique key, or returns undefined. If a job waits behind a running job, it
   * returns the waiting job.
   */
  async findByUniqueKey(uniqueKey: string): Promise<JobInfo | undefined> {
    try {
      const job = await this.#transport.request<WireJob>("GET", uniqueKeyPath(uniqueKey));
      return jobInfoOf(await this.#transport.encoder.decode(job));
    } catch (error) {
      if (hasReason(error, "JOB_NOT_FOUND")) return undefined;
      throw error;
    }
  }

  /**
   * Cancels the waiting job and the running job of a unique key, if there are any, and returns their IDs. It is not
   * retried after a lost response, because a retry would also cancel a job that was submitted in the meantime.
   */
  async cancelByUniqueKey(uniqueKey: string): Promise<string[]> {
    // Proxies repeat a DELETE after a lost response, but not a POST.
    type Cancelled = { results: [{ cancelled: { jobs?: WireSubmitted[] } }] };
    const body = { cancellations: [{ unique_key: nonEmptyText(uniqueKey, "The unique key") }] };
    const { results } = await this.#transport.request<Cancelled>("POST", "/v1/unique-keys:cancel", { body });
    return (results[0].cancelled.jobs ?? []).map((job) => job.id);
  }

  /** Opens a batch, whose name has 1 to 100 characters. Opening it again with the same follow-ups is idempotent. */
  async openBatch(name: string, options: BatchOptions = {}): Promise<Batch> {
    nonEmptyText(name, "The batch name");
    const body: Record<string, unknown> = { name };
    for (const [field, job] of Object.entries(batchOptions(options, "options"))) {
      body[field] = await this.#transport.encoder.encodeFollowUp(job, name);
    }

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
    return this.#transport.request(method, path, { body, isAlone: true });
  }

  /** Starts a worker inside the application's process. Call its `stop` method when the application shuts down. */
  startWorker(options: WorkerOptions = {}): Worker {
    return this.#start(options, false);
  }

  /** Runs a worker as the whole process, which exits after a graceful shutdown on SIGTERM or SIGINT. */
  runWorker(options: WorkerOptions = {}): Promise<never> {
    return runAsProcess(this.#start(options, true), this.#logger);
  }

  // The outbox stores the same schedule.
  async #scheduleToPut(name: string, job: JobTemplate | string, options: ScheduleOptions): Promise<WireScheduleSpec> {
    const template = typeof job === "string" ? this.prepare(job) : job;
    const spec = await this.#transport.encoder.encodeSchedule(
      scheduleSpec(name, template, options, this.#submitMiddleware),
    );
    return options.paused === false ? { ...spec, resume: true } : spec;
  }

  #definitionOf(type: string): JobDefinition<unknown, unknown> {
    return this.#definitions.get(type) ?? new JobDefinition(this.#services, type, {});
  }

  #start(options: WorkerOptions, ownsProcess: boolean): Worker {
    const served = [...this.#queues].filter((queue) => !this.#unservedQueues.has(queue));
    const settings = workerSettings(options, served, ownsProcess);
    const [transport, logger, name] = [this.#transport, this.#logger, this.#name];

    // The worker of a named client also applies schedules and queues, so it is useful without a queue to poll.
    if (settings.queues.length === 0 && name === undefined) {
      const fix = options.queues ? "Omit the option queues." : "Define a job with a handler first.";
      throw new Error(`The worker has no queue to poll. ${fix}`);
    }

    if (Transport.standIn) {
      if (ownsProcess) throw new Error("A worker takes no jobs in test mode. Pass the job to SchedTest.run instead.");
      return { done: Promise.resolve(), lostSlots: 0, stop: async () => {} } as Worker;
    }

    const schedules =
      name === undefined
        ? undefined
        : new ScheduleSet(transport, logger, name, this.#schedules, this.#declaredQueues.values());
    this.#hasStartedWorker = true;
    this.#unapplied.clear();
    if (!options.queues) this.#defaultQueues = settings.queues;
    return new Worker(
      { transport, logger, settings, handlers: this.#handlers, middleware: this.#runMiddleware },
      schedules,
    );
  }

  #declare<T extends { name: string }>(kind: string, declared: Map<string, T>, item: T): void {
    const subject = `Cannot declare the ${kind} '${item.name}'`;
    const other = kind === "schedule" ? " At run time, use sched.putSchedule()." : "";
    if (this.#name === undefined) {
      throw new Error(`${subject}: name the application with new Sched({ name: "shop" }).${other}`);
    }

    if (this.#hasStartedWorker) throw new Error(`${subject}: declare all ${kind}s before a worker starts.${other}`);
    if (declared.has(item.name)) throw new Error(`${subject} twice. Use another name.${other}`);
    declared.set(item.name, item);
  }
}

function uniqueKeyPath(uniqueKey: string): string {
  return `/v1/unique-keys/${encodeURIComponent(nonEmptyText(uniqueKey, "The unique key"))}`;
}
