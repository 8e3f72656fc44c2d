import { FAILED_PRECONDITION, INVALID_ARGUMENT, SchedError } from "../errors.js";
import type { WireStep } from "../wire.js";
import { MAX_VALUE_BYTES } from "../worker/saved-steps.js";

const MAX_TOTAL_BYTES = 4 << 20;

/** The steps and signals that a cluster would keep for a job. */
export class Journal {
  readonly steps = new Map<string, WireStep>();
  /** Each signal's JSON text, or undefined if its wait has timed out. */
  readonly signals = new Map<string, string | undefined>();

  /** Returns whether the job has made progress. */
  save(step: WireStep): boolean {
    const old = this.steps.get(step.name);
    const bytes = [...this.steps.values(), step].reduce((sum, each) => sum + sizeOf(each), 0) - sizeOf(old);
    if (bytes > MAX_TOTAL_BYTES) {
      const message = `The steps would have ${bytes} bytes, but the limit is ${MAX_TOTAL_BYTES}. Return references.`;
      throw new SchedError({ code: FAILED_PRECONDITION, reason: "STEPS_TOO_LARGE", message });
    }

    this.steps.set(step.name, step);
    return step.state === "STEP_FINISHED" || step.value !== old?.value;
  }

  /** Only the step of the last suspension is waiting. */
  suspend(name: string): void {
    for (const [other, step] of this.steps) {
      if (other !== name && step.state === "STEP_WAITING") this.steps.set(other, { ...step, state: "STEP_STARTED" });
    }
  }

  receive(name: string, value: string, hasFinished = false): void {
    const bytes = Buffer.byteLength(value);
    if (bytes > MAX_VALUE_BYTES) {
      const message = `The signal '${name}' has ${bytes} bytes, but the limit is ${MAX_VALUE_BYTES}. Send a reference.`;
      throw new SchedError({ code: INVALID_ARGUMENT, reason: "INVALID_FIELD", message });
    }

    if (this.signals.get(name) === value) return;
    if (hasFinished || this.signals.has(name)) {
      const cause = hasFinished ? "finished" : this.signals.get(name) ? "signalled" : "timed_out";
      const message = `The signal '${name}' is too late: ${cause}.`;
      throw new SchedError({ code: FAILED_PRECONDITION, reason: "SIGNAL_TOO_LATE", message, metadata: { cause } });
    }

    this.signals.set(name, value);
  }
}

function sizeOf(step: WireStep | undefined): number {
  return Buffer.byteLength(step?.value ?? "");
}
