// Named steps with a cursor, on top of saved state. All clients use the same JSON object as the state.
import { type Duration, invalid, nonEmptyText } from "../validation.js";
import { WAIT_TARGETS, type WaitOutcome, type WaitTargets } from "../waits.js";
import type { JobContext } from "./context.js";

/** One step of `JobContext.runSteps`. */
export interface JobStep {
  /** 1 to 128 characters. It identifies the step across builds. */
  name: string;
  run(step: StepContext): unknown;
}

/** The running step. Its methods throw the same errors as `JobContext.save`, and fail once it has returned. */
export interface StepContext {
  readonly name: string;
  /** The value that this step saved last, or undefined. */
  readonly cursor: unknown;
  /** Saves a JSON value, which later attempts receive as this step's `cursor`. */
  save(cursor: unknown): Promise<void>;
  /**
   * Suspends the job like `JobContext.suspend`. The step then runs again, and a call with the same targets returns the
   * outcome. The cursor must make the step skip its earlier waits. If the step throws after a timeout or an
   * unsuccessful target, its retry waits again.
   *
   * @throws {Error} The step has already waited, and has not saved since.
   */
  waitFor(targets: WaitTargets & { timeout?: Duration | undefined }): Promise<WaitOutcome>;
}

interface StepState {
  done: string[];
  step: string;
  cursor?: unknown;
  waiting?: boolean;
}

export async function runSteps(job: JobContext, steps: readonly JobStep[]): Promise<void> {
  const names = steps.map(({ name }) => nonEmptyText(name, "The name of a step"));
  if (new Set(names).size < names.length) invalid("The names of the steps", "distinct", names);
  const saved = readState(job, names);
  const resumed = (saved.cursor ?? null) !== null || saved.waiting === true ? saved.step : "";
  const pending = steps
    .filter(({ name }) => !saved.done.includes(name))
    .sort((a, b) => Number(b.name === resumed) - Number(a.name === resumed));
  let { done } = saved;
  for (const [index, step] of pending.entries()) {
    await runStep(job, step, step.name === saved.step ? { ...saved, done } : { done, step: step.name });

    // A step that was asked to stop may have returned early.
    job.signal.throwIfAborted();
    done = [...done, step.name];
    const next = pending[index + 1]?.name ?? "";
    await job.save({ done, step: next }, { step: next });
  }
}

function readState(job: JobContext, names: string[]): StepState {
  if (job.savedState === undefined) return { done: [], step: "" };
  const fix = `Deploy a build that has it, or run \`schedctl job requeue ${job.id} --start-over\`.`;
  const state = job.savedState as Partial<StepState> | null;
  if (!Array.isArray(state?.done) || typeof state?.step !== "string") {
    throw new Error(`The job's state was saved by code without steps, which this handler does not have. ${fix}`);
  }

  if (state.step !== "" && !names.includes(state.step)) {
    throw new Error(`The job was saved in step '${state.step}', which this handler does not have. ${fix}`);
  }

  return state as StepState;
}

async function runStep(job: JobContext, definition: JobStep, start: StepState): Promise<void> {
  const { done, step } = start;
  let { cursor, waiting = false } = start;
  let hasWaited = false;
  let isClosed = false;

  // The outcome that a wait has returned since the last save.
  let outcome: WaitOutcome | undefined;
  const checkOpen = () => {
    if (isClosed) throw new Error(`Step '${step}' has already returned. Await its saves and waits before it returns.`);
  };
  const context: StepContext = {
    name: step,
    get cursor() {
      return cursor;
    },
    async save(value) {
      checkOpen();
      const endsWait = outcome !== undefined;
      await job.save({ done, step, cursor: value, waiting: waiting && !endsWait }, { step });
      cursor = value;
      if (endsWait) [outcome, waiting, hasWaited] = [undefined, false, false];
    },
    async waitFor(targets) {
      checkOpen();
      if (hasWaited) {
        const fix = "Pass all targets to one call, or save a cursor between the waits.";
        throw new Error(`Step '${step}' waits twice. ${fix}`);
      }

      hasWaited = true;
      try {
        outcome = waiting ? match(await job.waitOutcome(), targets) : undefined;
        checkOpen();
        return outcome ?? (await job.suspend({ done, step, cursor, waiting: true }, { ...targets, step }));
      } catch (error) {
        hasWaited = false;
        throw error;
      }
    },
  };
  try {
    await definition.run(context);
    isClosed = true;
  } catch (error) {
    isClosed = true;

    // An outcome never changes, so every retry would fail in the same way unless it waits again.
    if (isUnsuccessful(outcome) && !job.signal.aborted) {
      await job.save({ done, step, cursor, waiting: false }, { step }).catch(() => {});
    }

    throw error;
  }
}

function isUnsuccessful(outcome: WaitOutcome | undefined): boolean {
  return outcome !== undefined && (outcome.timedOut || outcome.targets.some(({ status }) => status !== "SUCCEEDED"));
}

// Returns the outcome in the order of the targets, or undefined if it belongs to a wait for other targets.
function match(outcome: WaitOutcome, { jobs = [], batches = [] }: WaitTargets): WaitOutcome | undefined {
  const found = [
    ...WAIT_TARGETS.jobs(jobs, "targets.jobs").map((id) => outcome.targets.find(({ job }) => job === id)),
    ...WAIT_TARGETS.batches(batches, "targets.batches").map((name) => outcome.targets.find((t) => t.batch === name)),
  ];
  const targets = found.flatMap((target) => (target ? [target] : []));
  const isSame = targets.length === found.length && new Set(targets).size === outcome.targets.length;
  return isSame && targets.length > 0 ? { ...outcome, targets } : undefined;
}
