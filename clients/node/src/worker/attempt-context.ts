import { format } from "node:util";
import { MAX_PROGRESS_NOTE_CHARS } from "../contract.js";
import { childSpecs } from "../definition.js";
import { JobFailedError } from "../errors.js";
import type { JobState } from "../handle.js";
import { decodeResult } from "../json.js";
import type { Logger } from "../logger.js";
import { invalid, text } from "../validation.js";
import { awaitedTargetOf } from "../waits.js";
import type { WireChildSpec, WireLease } from "../wire.js";
import { GroupRunner } from "./children.js";
import type { Cleanups } from "./cleanups.js";
import type { JobContext, SignalOptions } from "./context.js";
import type { CallGuard } from "./guard.js";
import type { Lease } from "./lease.js";
import type { LeaseRequests } from "./lease-requests.js";
import type { JobOutput } from "./output.js";
import { StepRunner } from "./steps.js";
import { truncate } from "./truncate.js";

/** The parts of an attempt that its handler can use. */
export interface AttemptParts {
  guard: CallGuard;
  requests: LeaseRequests;
  lease: Lease;
  output: JobOutput;
  cleanups: Cleanups;
  logger: Logger;
}

// Creating a signal costs more than all other members together, and most handlers never read it. A getter per context
// would cost as much.
const REQUESTS = Symbol("requests");
const LAZY_SIGNAL = {
  enumerable: true,
  configurable: true,
  get(this: { [REQUESTS]: LeaseRequests }): AbortSignal {
    return this[REQUESTS].signal;
  },
  set(this: object, value: AbortSignal): void {
    Object.defineProperty(this, "signal", { value, writable: true });
  },
};

/** What a handler receives. Its members are its own properties, so a handler may destructure or copy it. */
export class AttemptContext implements JobContext {
  readonly id: string;
  readonly type: string;
  readonly queue: string;
  readonly attempt: number;
  readonly executionId: string;
  readonly fencingToken: bigint;
  readonly key: string | undefined;
  readonly headers: Readonly<Record<string, string>>;
  readonly labels: Readonly<Record<string, string>>;
  readonly batch: string | undefined;
  readonly schedule: string | undefined;
  readonly scheduledFireTime: Date | undefined;
  readonly scheduledFireTimeLocal: string | undefined;
  readonly timeZone: string | undefined;
  declare readonly signal: AbortSignal;
  readonly #job: WireLease;
  readonly #parts: AttemptParts;
  #stepRunner: StepRunner | undefined;

  constructor(job: WireLease, queue: string, parts: AttemptParts) {
    const local = job.scheduled_fire_time_local;
    this.#job = job;
    this.#parts = parts;
    this.id = job.id;
    this.type = job.type;
    this.queue = queue;
    this.attempt = job.attempt;
    this.executionId = job.execution_id;
    this.fencingToken = BigInt(job.fencing_token);
    this.key = job.key;
    this.headers = job.headers ?? {};
    this.labels = job.labels ?? {};
    this.batch = job.batch;
    this.schedule = job.schedule;
    this.scheduledFireTime = local ? new Date(local) : undefined;
    this.scheduledFireTimeLocal = local;
    this.timeZone = job.schedule === undefined ? undefined : (job.time_zone ?? "UTC");
    Object.defineProperty(this, REQUESTS, { value: parts.requests });
    Object.defineProperty(this, "signal", LAZY_SIGNAL);
  }

  // Reading it outside a step fails the job. Copying or logging an object does not call an inherited getter.
  get cursor(): unknown {
    return this.#steps.cursor;
  }

  progress: JobContext["progress"] = (percent, note = "") => {
    if (!(percent >= 0 && percent <= 100)) invalid("The progress", "between 0 and 100", percent);
    const shortNote = text(note, "The note").slice(0, MAX_PROGRESS_NOTE_CHARS);
    this.#parts.lease.reportProgress(Math.floor(percent), truncate(shortNote));
  };

  print: JobContext["print"] = (...values) => this.#parts.output.write(format(...values));

  predecessorResult = <Result>() => predecessorResultOf(this.#job) as Result;

  onAttemptEnd: JobContext["onAttemptEnd"] = (cleanup) => this.#parts.cleanups.add(cleanup);

  dependencies: JobContext["dependencies"] = async () =>
    (await this.#parts.guard.shield(this.#parts.requests.readDependencies())).map(awaitedTargetOf);

  step: JobContext["step"] = (name, action) =>
    this.#parts.guard.run(name, () => this.#steps.run(name, action)) as Promise<never>;

  saveCursor: JobContext["saveCursor"] = (cursor) => {
    // The guard records a failure, so a save that is not awaited need not end the process.
    const saved = this.#parts.guard.shield(this.#steps.saveCursor(cursor));
    saved.catch(() => {});
    return saved;
  };

  waitFor: JobContext["waitFor"] = (targets) =>
    this.#parts.guard.mustBeAwaited("waitFor()", this.#steps.waitFor(targets));

  sleep: JobContext["sleep"] = (name, duration) => this.#parts.guard.run(name, () => this.#steps.sleep(name, duration));

  waitForSignal = (name: string, options?: SignalOptions) =>
    this.#parts.guard.run(name, () => this.#steps.waitForSignal(name, options)) as Promise<never>;

  runChildren: JobContext["runChildren"] = (name, ...children) =>
    this.#parts.guard.run(name, () => this.#runGroup(name, childSpecs(...children), false));

  runChildrenWithOutcomes: JobContext["runChildrenWithOutcomes"] = (name, ...children) =>
    this.#parts.guard.run(name, () => this.#runGroup(name, childSpecs(...children), true));

  get #steps(): StepRunner {
    const { requests, guard, logger } = this.#parts;
    this.#stepRunner ??= new StepRunner(this.#job, requests, guard, logger);
    return this.#stepRunner;
  }

  async #runGroup(name: string, specs: WireChildSpec[], withOutcomes: boolean): Promise<never[]> {
    const { requests, guard, logger } = this.#parts;
    const group = new GroupRunner(requests, guard, logger, name, specs);
    const outcomes = await group.outcomes();
    if (outcomes.some(({ succeeded }) => !succeeded)) this.#steps.saved.askBeforeNextStep();
    return (withOutcomes ? outcomes : group.results()) as never[];
  }
}

function predecessorResultOf(job: WireLease): unknown {
  const { "sched-parent": id, "sched-parent-state": state, "sched-parent-error": error } = job.headers ?? {};
  if (id === undefined) throw new Error(`Job '${job.id}' has no predecessor. Submit it as another job's onSuccess.`);
  if (state !== "SUCCEEDED") throw new JobFailedError(id, state as JobState, error);
  return decodeResult({
    id,
    result: job.parent_result,
    result_base64: job.parent_result_base64,
    result_truncated: job.parent_result_truncated,
  });
}
