import { messageOf, Suspended } from "../errors.js";
import { decodeText, encodeCursor, encodeStepValue } from "../json.js";
import type { Logger } from "../logger.js";
import { duration, fields, type Schema } from "../validation.js";
import { awaitedTargetOf, WAIT_TARGETS, type WaitOutcome } from "../waits.js";
import type { WireAwaited, WireLease, WireSuspension } from "../wire.js";
import type { SignalOptions, WaitForOptions } from "./context.js";
import type { CallGuard } from "./guard.js";
import type { LeaseRequests } from "./lease-requests.js";
import { MAX_STEPS, MAX_VALUE_BYTES, SavedSteps } from "./saved-steps.js";

const waitForOptions = fields({ ...WAIT_TARGETS, timeout: duration } satisfies Schema<WaitForOptions>);
const signalOptions = fields({ timeout: duration } satisfies Schema<SignalOptions>);

interface RunningStep {
  name: string;
  isInWait: boolean;
  /** What a wait has returned since the last save. */
  outcome?: WaitOutcome | undefined;
}

/** Runs the steps of one attempt. The methods that take a name need a step that the guard has admitted. */
export class StepRunner {
  readonly saved: SavedSteps;
  readonly #lease: LeaseRequests;
  readonly #guard: CallGuard;
  readonly #logger: Logger;
  readonly #reached = new Set<string>();
  #step: RunningStep | undefined;
  #hasWarned = false;

  constructor(job: WireLease, lease: LeaseRequests, guard: CallGuard, logger: Logger) {
    this.saved = new SavedSteps(job, lease, guard);
    this.#lease = lease;
    this.#guard = guard;
    this.#logger = logger;
  }

  async run(name: string, action: () => unknown): Promise<unknown> {
    if (typeof action !== "function") {
      this.#guard.fail(`Step '${name}' needs a function. Pass the function without calling it: () => work().`);
    }

    if (await this.#mustRun(name)) {
      const step = { name, isInWait: false };
      await this.#finish(step, await this.#runInside(step, action));
    }

    this.#guard.finish(name);
    return this.#dataOf(name);
  }

  async sleep(name: string, length: unknown): Promise<void> {
    await this.#suspendUnlessFinished(name, { sleep: duration(length, "The duration of sleep()") });
  }

  async waitForSignal(name: string, options: SignalOptions = {}): Promise<unknown> {
    await this.#suspendUnlessFinished(name, { signal: signalOptions(options, "options") });

    // The HTTP API stores a bare string as its text.
    const { value, value_base64: base64 } = this.saved.get(name);
    return decodeText(value || undefined, base64);
  }

  get cursor(): unknown {
    return this.#dataOf(this.#runningStep("cursor").name);
  }

  async saveCursor(cursor: unknown): Promise<void> {
    const step = this.#runningStep("saveCursor()");
    const { name, outcome } = step;
    const value = this.#encode(() => encodeCursor(cursor), `The cursor of step '${name}'`, "Save only a position.");
    const isWaiting = this.saved.get(name).state === "STEP_WAITING" && !outcome;
    await this.saved.save({ name, state: isWaiting ? "STEP_WAITING" : "STEP_STARTED", value });
    if (outcome) step.outcome = undefined;
    this.#guard.checkAtSafePoint();
    await this.saved.prepare(name);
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
      const saved = this.saved.get(step.name);
      const awaited = saved.state === "STEP_WAITING" ? await this.#lease.read<WireAwaited>("awaited") : {};
      if (!awaited.targets?.length) {
        await this.saved.save({ ...saved, state: "STEP_WAITING" }, { wait });
        throw new Suspended();
      }

      step.outcome = this.#match(step.name, awaited, wait.jobs, wait.batches);
      return step.outcome;
    } finally {
      step.isInWait = false;
    }
  }

  async #suspendUnlessFinished(name: string, suspension: WireSuspension): Promise<void> {
    if (await this.#mustRun(name)) {
      await this.saved.save({ name, state: suspension.sleep ? "STEP_FINISHED" : "STEP_WAITING" }, suspension);
      this.#guard.check();
    }

    this.#guard.finish(name);
  }

  async #mustRun(name: string): Promise<boolean> {
    await this.saved.prepare(name);
    this.#reached.add(name);
    if (this.saved.get(name).state === "STEP_FINISHED") return false;
    if (!this.saved.records.has(name)) this.#checkNewStep(name);
    this.#guard.checkAtSafePoint();
    return true;
  }

  #checkNewStep(name: string): void {
    if (this.saved.records.size >= MAX_STEPS) {
      this.#guard.fail(
        `Step '${name}' cannot run, because the job has reached the limit of ${MAX_STEPS} steps. Replace a loop of ` +
          "steps by a cursor or children.",
      );
    }

    const skipped = [...this.saved.records.keys()].filter((each) => !this.#reached.has(each));
    if (skipped.length > 0 && !this.#hasWarned) {
      this.#hasWarned = true;
      this.#logger.warn(
        `Job '${this.#lease.jobId}' runs the new step '${name}' before its stored steps '${skipped.join("', '")}'. ` +
          "A renamed step repeats its work.",
      );
    }
  }

  async #runInside(step: RunningStep, action: () => unknown): Promise<unknown> {
    this.#step = step;
    try {
      return await action();
    } catch (error) {
      this.#step = undefined;

      // An outcome never changes, so every retry would fail in the same way unless it waits again.
      if (isUnsuccessful(step.outcome) && !this.#lease.signal.aborted) {
        await this.saved.save({ ...this.saved.get(step.name), state: "STEP_STARTED" }).catch(() => {});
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

    const fix =
      "Return plain JSON, or a reference to data that is stored elsewhere. " +
      `Then run \`schedctl job requeue ${this.#lease.jobId}\`, which repeats only this step.`;
    const json = this.#encode(() => encodeStepValue(value), `Step '${name}' has run, but its value`, fix);
    await this.saved.save({ name, state: "STEP_FINISHED", value: json });
    this.#guard.checkAtSafePoint();
  }

  #encode(encode: () => string | undefined, subject: string, fix: string): string | undefined {
    let json: string | undefined;
    try {
      json = encode();
    } catch (error) {
      this.#guard.fail(`${subject} cannot be serialized. ${fix} ${messageOf(error)}`);
    }

    const bytes = Buffer.byteLength(json ?? "");

    // A codec changes the size, so only the cluster can check it then.
    if (bytes <= MAX_VALUE_BYTES || this.#lease.encoder.hasCodec) return json;
    this.#guard.fail(`${subject} has ${bytes} bytes, and the limit is ${MAX_VALUE_BYTES}. ${fix}`);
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

  #runningStep(member: string): RunningStep {
    const fix = "Use it in the function of job.step().";
    return this.#step ?? this.#guard.fail(`${member} is available only inside a step. ${fix}`);
  }

  #dataOf(name: string): unknown {
    const { value, value_base64: base64 } = this.saved.get(name);
    const json = base64 ? Buffer.from(base64, "base64").toString() : value;
    try {
      return json ? JSON.parse(json) : undefined;
    } catch (error) {
      this.#guard.waitForAnotherBuild(`This build cannot read what '${name}' has stored. ${messageOf(error)}`);
    }
  }
}

function isUnsuccessful(outcome: WaitOutcome | undefined): boolean {
  return outcome !== undefined && (outcome.timedOut || outcome.targets.some(({ status }) => status !== "SUCCEEDED"));
}
