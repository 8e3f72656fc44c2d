import { hasReason, messageOf } from "../errors.js";
import { encodeCursor, encodeStepValue } from "../json.js";
import type { Logger } from "../logger.js";
import { duration, fields, type Schema } from "../validation.js";
import { awaitedTargetOf, WAIT_TARGETS, type WaitOutcome } from "../waits.js";
import type { WireAwaited, WireLease } from "../wire.js";
import type { WaitForOptions } from "./context.js";
import type { CallGuard } from "./guard.js";
import type { LeaseRequests } from "./lease-requests.js";
import { decodeSteps, encodeSteps, MAX_STATE_BYTES, type StepRecord, type StepRecords } from "./step-state.js";

// No marker of a lost value is longer.
const LARGEST_MARKER: StepRecord = { status: "lost", data: "9".repeat(10) };

const waitForOptions = fields({ ...WAIT_TARGETS, timeout: duration } satisfies Schema<WaitForOptions>);

interface RunningStep {
  name: string;
  isInWait: boolean;
  /** What a wait has returned since the last save. */
  outcome?: WaitOutcome | undefined;
}

/** Runs the steps of one attempt. */
export class StepRunner {
  readonly #job: WireLease;
  readonly #lease: LeaseRequests;
  readonly #guard: CallGuard;
  readonly #logger: Logger;
  readonly #reached = new Set<string>();
  #saved: StepRecords | undefined;
  #step: RunningStep | undefined;
  #hasWarned = false;

  constructor(job: WireLease, lease: LeaseRequests, guard: CallGuard, logger: Logger) {
    this.#job = job;
    this.#lease = lease;
    this.#guard = guard;
    this.#logger = logger;
  }

  /** Takes a step that the guard has admitted. */
  async run(name: string, action: () => unknown): Promise<unknown> {
    if (typeof action !== "function") {
      this.#guard.fail(`Step '${name}' needs a function. Pass the function without calling it: () => work().`);
    }

    try {
      this.#saved ??= decodeSteps(this.#job);
    } catch (error) {
      this.#guard.waitForAnotherBuild(messageOf(error));
    }

    if (this.#mustRun(name)) {
      // A job that cannot save, or must wait for capacity, finds out before its first step has had any effect.
      if (!this.#saved) await this.#save(new Map(), "", { isProgress: false });
      this.#guard.checkAtSafePoint();
      const step = { name, isInWait: false };
      await this.#finish(step, await this.#runInside(step, action));
    }

    this.#guard.finish(name);
    return this.#dataOf(name);
  }

  get cursor(): unknown {
    return this.#dataOf(this.#runningStep("cursor").name);
  }

  async saveCursor(cursor: unknown): Promise<void> {
    const step = this.#runningStep("saveCursor()");
    const { name, outcome } = step;
    const old = this.#saved?.get(name);
    const data = this.#encodeCursor(name, cursor);
    const records = this.#with(name, { status: old?.status === "waiting" && !outcome ? "waiting" : "started", data });
    if (sizeOf(records) > MAX_STATE_BYTES) {
      this.#guard.fail(
        `The cursor of step '${name}' does not fit: the saved state would have ${sizeOf(records)} bytes, but the ` +
          `limit is ${MAX_STATE_BYTES}. Save a position, such as an ID, instead of the data.`,
      );
    }

    await this.#save(records, name, { isProgress: data !== old?.data });
    if (outcome) step.outcome = undefined;
    this.#guard.checkAtSafePoint();
  }

  async waitFor(options: WaitForOptions): Promise<WaitOutcome> {
    const step = this.#runningStep("waitFor()");
    if (step.isInWait || step.outcome) {
      const fix = "Pass all targets to one call, or give each wait its own step.";
      this.#guard.fail(`Step '${step.name}' waits twice. ${fix}`);
    }

    const wait = waitForOptions(options, "targets");
    step.isInWait = true;
    try {
      this.#guard.check();
      const isResumed = this.#saved?.get(step.name)?.status === "waiting";
      const awaited = isResumed ? await this.#lease.read<WireAwaited>("awaited") : {};
      if (!awaited.targets?.length) return await this.#suspend(step.name, wait);
      step.outcome = this.#match(step.name, awaited, wait.jobs, wait.batches);
      return step.outcome;
    } finally {
      step.isInWait = false;
    }
  }

  #mustRun(name: string): boolean {
    this.#reached.add(name);
    const record = this.#saved?.get(name);
    if (record?.status === "done") return false;
    if (record?.status === "lost") this.#failForLostValue(name, record);
    if (sizeOf(this.#with(name, LARGEST_MARKER)) > MAX_STATE_BYTES) {
      this.#guard.fail(
        `Step '${name}' cannot run, because ${this.#saved?.size} steps have filled the saved state of ` +
          `${MAX_STATE_BYTES} bytes. Return smaller values, or replace a loop of steps by a cursor or children.`,
      );
    }

    const skipped = [...(this.#saved?.keys() ?? [])].filter((each) => !this.#reached.has(each));
    if (!record && skipped.length > 0 && !this.#hasWarned) {
      this.#hasWarned = true;
      this.#logger.warn(
        `Job '${this.#job.id}' runs the new step '${name}' before its stored steps '${skipped.join("', '")}'. ` +
          "A renamed step repeats its work.",
      );
    }

    return true;
  }

  async #runInside(step: RunningStep, action: () => unknown): Promise<unknown> {
    this.#step = step;
    try {
      return await action();
    } catch (error) {
      this.#step = undefined;

      // An outcome never changes, so every retry would fail in the same way unless it waits again.
      if (isUnsuccessful(step.outcome) && !this.#lease.signal.aborted) {
        const records = this.#with(step.name, { ...this.#saved?.get(step.name), status: "started" });
        await this.#save(records, step.name, { isProgress: false }).catch(() => {});
      }

      throw error;
    } finally {
      this.#step = undefined;
    }
  }

  async #finish({ name, isInWait, outcome }: RunningStep, value: unknown): Promise<void> {
    if (isInWait) this.#guard.fail(`Step '${name}' returned before its wait had ended. Await waitFor().`);

    this.#guard.checkAfterStep();
    if (outcome && value === outcome) {
      this.#guard.fail(`Step '${name}' returned a WaitOutcome. Return what you need, such as a result.`);
    }

    let data: string | undefined;
    try {
      data = encodeStepValue(value);
    } catch (error) {
      return this.#loseValue(name, { status: "lost" }, messageOf(error));
    }

    const records = this.#with(name, { status: "done", data });
    if (sizeOf(records) > MAX_STATE_BYTES) {
      return this.#loseValue(name, { status: "lost", data: `${Buffer.byteLength(data ?? "")}` });
    }

    await this.#save(records, name);
    this.#guard.checkAtSafePoint();
  }

  async #loseValue(name: string, record: StepRecord, cause?: string): Promise<never> {
    await this.#save(this.#with(name, record), name);
    this.#failForLostValue(name, record, cause);
  }

  #failForLostValue(name: string, { data: size }: StepRecord, cause = ""): never {
    const problem = size
      ? `of ${size} bytes does not fit: all steps share ${MAX_STATE_BYTES} bytes. Store the data elsewhere, and ` +
        "return a reference to it"
      : "cannot be serialized. Return plain JSON";
    const fix = `Then run \`schedctl job requeue ${this.#job.id} --start-over\`, which repeats all steps.`;
    this.#guard.fail(`Step '${name}' has run, but its value ${problem}. ${fix} ${cause}`.trimEnd());
  }

  #encodeCursor(name: string, cursor: unknown): string | undefined {
    try {
      return encodeCursor(cursor);
    } catch (error) {
      this.#guard.fail(`The cursor of step '${name}' cannot be stored. ${messageOf(error)}`);
    }
  }

  #suspend(name: string, wait: object): Promise<never> {
    // The cluster keeps only the last suspension, so any other waiting step has to wait again.
    const records = new Map(this.#saved);
    for (const [other, { status, data }] of records) {
      if (status === "waiting") records.set(other, { status: "started", data });
    }

    records.set(name, { ...records.get(name), status: "waiting" });
    return this.#lease.suspend({ state: encodeSteps(records), step: name, wait });
  }

  // Returns the outcome in the order of the targets.
  #match(name: string, awaited: WireAwaited, jobs: string[] = [], batches: string[] = []): WaitOutcome {
    const found = (awaited.targets ?? []).map(awaitedTargetOf);
    const wanted = [
      ...jobs.map((id) => found.find(({ job }) => job === id)),
      ...batches.map((each) => found.find(({ batch }) => batch === each)),
    ];
    const targets = wanted.filter((target) => target !== undefined);
    if (targets.length < wanted.length || new Set(targets).size < found.length) {
      this.#guard.fail(
        `Step '${name}' waits for other targets than before its suspension. It runs again from its start, so it must ` +
          "not submit the jobs that it waits for. Use runChildren(), or submit in an earlier step.",
      );
    }

    return { targets, timedOut: awaited.timed_out ?? false };
  }

  async #save(records: StepRecords, step: string, { isProgress = true } = {}): Promise<void> {
    try {
      await this.#lease.save({ state: encodeSteps(records), step, without_progress: !isProgress });
    } catch (error) {
      if (hasReason(error, "INVALID_STATE")) this.#guard.fail(`The job cannot have steps. ${error.message}`);
      this.#guard.end(error);
    }

    this.#saved = records;
  }

  #runningStep(member: string): RunningStep {
    const fix = "Use it in the function of job.step().";
    return this.#step ?? this.#guard.fail(`${member} is available only inside a step. ${fix}`);
  }

  #with(name: string, record: StepRecord): StepRecords {
    return new Map(this.#saved).set(name, record);
  }

  #dataOf(name: string): unknown {
    const data = this.#saved?.get(name)?.data;
    return data && JSON.parse(data);
  }
}

function sizeOf(records: StepRecords): number {
  return Buffer.byteLength(encodeSteps(records));
}

function isUnsuccessful(outcome: WaitOutcome | undefined): boolean {
  return outcome !== undefined && (outcome.timedOut || outcome.targets.some(({ status }) => status !== "SUCCEEDED"));
}
