// The test mode's public methods.
import { inspect } from "node:util";
import { describeJob, JobDefinition } from "../definition.js";
import { JobHandle, type JobRef } from "../handle.js";
import { decodeResult } from "../json.js";
import type { SubmitOptions } from "../options.js";
import { Transport } from "../transport.js";
import { UnappliedDeclarations } from "../unapplied.js";
import {
  fields,
  flag,
  invalid,
  type Optional,
  positiveInteger,
  type Schema,
  type Time,
  time,
  unchanged,
} from "../validation.js";
import { jobId } from "../waits.js";
import { RecordedJob, SchedTestError, type SubmittedBatch, type SubmittedJob } from "./jobs.js";
import { select } from "./matching.js";
import { Recorder } from "./recorder.js";
import { checkLimits } from "./rules.js";
import { outcomeOf, type PENDING, Runner } from "./runner.js";
import { type SubmittedSchedule, toLocalTime } from "./schedules.js";

const MAX_LISTED_JOBS = 20;

/** The options of `SchedTest.run`. An outcome is a result, or an `Error` for a job that has failed. */
export type RunOptions = Optional<{
  /** The attempt number that the handler sees. Default: 1. */
  attempt: number;
  /** Starts the handler again from its saved state after each step and each changed cursor. Default: true. */
  resume: boolean;
  /** Makes the job a schedule's run with this fire time. Default: none, or now for the job of a schedule. */
  fireTime: Time;
  /** The outcome of the job that this job follows. */
  predecessorResult: unknown;
  /** The outcomes of dependencies and of the targets of waits, by job ID or batch name. `PENDING` is a timeout. */
  outcomes: Readonly<Record<string, unknown>>;
  /** The values of the signals that arrive when a job waits for them, by name. `PENDING` is a timeout. */
  signals: Readonly<Record<string, unknown>>;
}>;

type Expected<T> = unknown extends T
  ? NonNullable<unknown> | null | undefined
  : T extends string
    ? T | Date
    : T extends Uint8Array
      ? Uint8Array
      : T extends object
        ? { [Name in keyof T]?: Expected<T[Name]> }
        : T;

/** A payload whose objects may omit properties at any depth, or a function that tests the job. */
export type Match<Payload> = Expected<Payload> | ((job: SubmittedJob<Payload>) => boolean);

type JobType<Payload, Result> = JobDefinition<Payload, Result> | string;
type Outcome<Result> = Result | Error | typeof PENDING;

const RUN: Schema<RunOptions> = {
  attempt: positiveInteger,
  resume: flag,
  fireTime: (value, path) => (Number.isNaN(Date.parse(time(value, path))) ? invalid(path, "a time", value) : value),
  predecessorResult: unchanged,
  outcomes: unchanged,
  signals: unchanged,
};

/**
 * Puts all clients of the process into test mode, so that they send no requests. Submissions are recorded, workers take
 * no jobs, and a call that needs a scheduler throws `SchedTestError`.
 *
 * @example
 * beforeEach(() => { schedTest = SchedTest.start(); });
 * afterEach(() => schedTest.stop());
 */
export class SchedTest {
  readonly #recorder = new Recorder();
  readonly #stubs = new Map<string, unknown>();

  private constructor() {}

  /** Starts the test mode, without any recorded jobs. Throws if it is already active. */
  static start(): SchedTest {
    if (Transport.standIn) {
      throw new Error(
        "The test mode is already active. It applies to the whole process, so stop() it after each test.",
      );
    }

    const test = new SchedTest();
    Transport.standIn = test.#recorder.answer;
    UnappliedDeclarations.isSilenced = true;
    return test;
  }

  /** Lets the clients send requests again. */
  stop(): void {
    if (this.#isActive) Transport.standIn = undefined;
  }

  /**
   * Returns the recorded jobs in order: all, or the matching jobs of a definition or job type. They include children,
   * and the follow-ups of jobs that have finished.
   *
   * @throws {SchedTestError} The job type looks misspelt, or no job of the type has such a property or kind of value.
   */
  submitted<Payload = unknown, Result = unknown>(
    type?: JobType<Payload, Result>,
    match?: NoInfer<Match<Payload>>,
  ): SubmittedJob<Payload, Result>[] {
    const name = type === undefined ? undefined : this.#nameOf(type);
    const all = [...this.#recorder.jobs.values()];
    if (name !== undefined) for (const job of all) this.#recorder.checkSpelling(name, job);
    const ofType = all.filter((job) => (name ?? job.type) === job.type);
    const jobs = ofType as SubmittedJob[] as SubmittedJob<Payload, Result>[];
    if (match === undefined) return jobs;
    return typeof match === "function" ? jobs.filter((job) => match(job)) : select(jobs, match);
  }

  /** Returns the only job that `submitted` finds. Throws `SchedTestError` if there are none or several. */
  assertSubmitted<Payload = unknown, Result = unknown>(
    type: JobType<Payload, Result>,
    match?: NoInfer<Match<Payload>>,
  ): SubmittedJob<Payload, Result> {
    const jobs = this.submitted<Payload, Result>(type, match);
    if (jobs[0] && jobs.length === 1) return jobs[0];
    throw this.#mismatch("one", this.#nameOf(type), match, jobs.length);
  }

  /** Throws `SchedTestError` if `submitted` finds a job. */
  assertNotSubmitted<Payload = unknown>(type: JobType<Payload, unknown>, match?: NoInfer<Match<Payload>>): void {
    const { length } = this.submitted<Payload>(type, match);
    if (length > 0) throw this.#mismatch("no", this.#nameOf(type), match, length);
  }

  /** Returns a schedule that the test has put. Throws `SchedTestError` if there is none, or it runs another type. */
  assertScheduled<Payload = unknown, Result = unknown>(
    name: string,
    type?: JobType<Payload, Result>,
  ): SubmittedSchedule<Payload, Result> {
    const { all } = this.#recorder.schedules;
    const schedule = all.get(name);
    if (!schedule) {
      throw new SchedTestError(`There is no schedule '${name}'. The schedules are ${inspect([...all.keys()])}.`);
    }

    if (type !== undefined && this.#nameOf(type) !== schedule.job.type) {
      throw new SchedTestError(`The schedule '${name}' runs ${schedule.job}, not '${this.#nameOf(type)}'.`);
    }

    return schedule as SubmittedSchedule as SubmittedSchedule<Payload, Result>;
  }

  /** Throws `SchedTestError` if the test has put this schedule and has not deleted it. */
  assertNotScheduled(name: string): void {
    if (this.#recorder.schedules.all.has(name)) throw new SchedTestError(`The schedule '${name}' exists.`);
  }

  /** Returns a recorded batch with its jobs and follow-ups. Throws `SchedTestError` if there is none. */
  batch(name: string): SubmittedBatch {
    const { batches } = this.#recorder;
    const batch = batches.get(name);
    if (batch) return batch;
    throw new SchedTestError(`There is no batch '${name}'. The batches are ${inspect([...batches.keys()])}.`);
  }

  /** Returns the values of the signals that were sent to a job, by name. The job need not be recorded. */
  signals(id: JobRef): Record<string, unknown> {
    const { signals } = this.#recorder.journalOf(jobId(id, "The job ID"));
    return Object.fromEntries([...signals].flatMap(([name, value]) => (value ? [[name, JSON.parse(value)]] : [])));
  }

  /**
   * Replaces a type's handler wherever another job needs its outcome, such as a parent or a dependent. `outcome` is a
   * result, an `Error`, or a function that receives the job and returns either.
   */
  stub<Payload = unknown, Result = unknown>(
    type: JobType<Payload, Result>,
    outcome: (job: SubmittedJob<Payload>) => Outcome<NoInfer<Result>> | PromiseLike<Outcome<NoInfer<Result>>>,
  ): void;
  stub<Payload = unknown, Result = unknown>(type: JobType<Payload, Result>, outcome: Outcome<NoInfer<Result>>): void;
  stub(type: unknown, outcome: unknown): void {
    this.#stubs.set(this.#nameOf(type), outcome);
  }

  /**
   * Runs one attempt of a new or recorded job, through serialization and the `onRun` middleware.
   *
   * Returns the deserialized result, or throws the handler's error, such as `Fail` or `Snooze`. A recorded job
   * continues from its saved state if it is run again. Its children, dependencies, awaited jobs and predecessor get one
   * attempt each, unless they have finished, or an option or a stub gives their outcome. A sleep ends at once.
   *
   * @throws {ResultError} The result is too large, or is not JSON.
   * @throws {SchedTestError} An outcome is unknown, or the handler has made a call that the test mode cannot answer.
   */
  run<Payload, Result>(
    definition: JobDefinition<Payload, Result>,
    payload: NoInfer<Payload>,
    options?: RunOptions & SubmitOptions,
  ): Promise<Result>;
  run<Result>(definition: JobDefinition<void, Result>): Promise<Result>;
  run<Result>(job: SubmittedJob<unknown, Result> | JobHandle<Result>, options?: RunOptions): Promise<Result>;
  async run(target: unknown, second?: unknown, third: object = {}): Promise<unknown> {
    if (!this.#isActive) throw new Error("The test mode has been stopped. Await run() before stop().");
    const [job, given] = target instanceof JobDefinition ? newJob(target, second, third) : [this.#find(target), second];
    const options = fields(RUN)(given ?? {}, "options") as RunOptions;
    const { attempt = 1, resume = true, outcomes = {}, signals = {} } = options;
    setFireTime(job, options.fireTime);
    const predecessor = Object.hasOwn(given ?? {}, "predecessorResult")
      ? outcomeOf(options.predecessorResult)
      : undefined;
    const runner = new Runner(this.#recorder, this.#stubs, outcomes, signals, resume);
    const outcome = await runner.run(job, attempt, predecessor);
    return decodeResult({ id: job.id, ...outcome });
  }

  get #isActive(): boolean {
    return Transport.standIn === this.#recorder.answer;
  }

  #nameOf(type: unknown): string {
    if (typeof type === "string") return type;
    if (!(type instanceof JobDefinition)) invalid("The job type", "a job definition or a string", type);
    this.#recorder.knownTypes.add(type.type);
    return type.type;
  }

  #find(job: unknown): RecordedJob {
    if (job instanceof RecordedJob) return job;
    if (!(job instanceof JobHandle)) invalid("The job to run", "a definition, a handle or a submitted job", job);
    const recorded = this.#recorder.jobs.get(job.id);
    if (recorded) return recorded;
    throw new SchedTestError(`This test has not submitted job '${job.id}'.`);
  }

  #mismatch(expected: string, type: string, match: unknown, found: number): SchedTestError {
    const jobs = this.submitted().sort((a, b) => Number(b.type === type) - Number(a.type === type));
    const wanted = typeof match === "function" ? `${match}` : inspect(match, { depth: null, breakLength: Infinity });
    return new SchedTestError(
      [
        `Expected ${expected} '${type}' job${match === undefined ? "" : ` with ${wanted}`}, but found ${found}.`,
        `Submitted jobs: ${jobs.length}`,
        ...jobs.slice(0, MAX_LISTED_JOBS).map((job) => `  ${job}`),
      ].join("\n"),
    );
  }
}

function setFireTime(job: RecordedJob, fireTime: Time | undefined): void {
  if (fireTime === undefined && (!job.schedule || job.schedule.fireTimeLocal)) return;
  const { name = job.type, timeZone = "UTC" } = job.schedule ?? {};
  job.schedule = { name, timeZone, fireTimeLocal: toLocalTime(new Date(fireTime ?? Date.now()), timeZone) };
}

// Returns the job, and the options that are not the job's own.
function newJob(definition: JobDefinition<unknown, unknown>, payload: unknown, options: object): [RecordedJob, object] {
  const pick = (forRun: boolean) =>
    Object.fromEntries(Object.entries(options).filter(([name]) => Object.hasOwn(RUN, name) === forRun));
  const { transport, spec } = describeJob(definition, payload, pick(false));
  return [new RecordedJob(transport, checkLimits(JSON.parse(JSON.stringify(spec)))), pick(true)];
}
