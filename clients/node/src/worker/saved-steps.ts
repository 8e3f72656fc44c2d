import { CodecError } from "../codec.js";
import { hasReason, Suspended } from "../errors.js";
import type { WireLease, WireSaveResponse, WireStep, WireStepPage, WireSuspension } from "../wire.js";
import type { CallGuard } from "./guard.js";
import type { LeaseRequests } from "./lease-requests.js";

export const MAX_STEPS = 1_000;
export const MAX_VALUE_BYTES = 256 << 10;

// The cluster has not been upgraded, or its upgrade has not been finalized.
const UNSUPPORTED = ["FEATURE_NOT_ENABLED", "UNKNOWN_METHOD"];

const PERMANENT = ["INVALID_STATE", "INVALID_FIELD", "STEPS_TOO_LARGE", "DUE_OUT_OF_RANGE"];

/** Reads and writes the steps that the cluster keeps for a job. */
export class SavedSteps {
  /** By name, in the order in which the steps first saved. */
  readonly records = new Map<string, WireStep>();
  readonly #lease: LeaseRequests;
  readonly #guard: CallGuard;
  #mustRead: boolean;
  #mustAsk: boolean;

  constructor(job: WireLease, lease: LeaseRequests, guard: CallGuard) {
    this.#lease = lease;
    this.#guard = guard;
    this.#mustRead = job.has_saved === true || (job.saved_state ?? job.saved_state_base64) !== undefined;
    this.#mustAsk = !this.#mustRead;
  }

  get(name: string): WireStep {
    return this.records.get(name) ?? { name, state: "STEP_STARTED" };
  }

  /** Makes the job move past its finished groups before a step can act on their outcomes. */
  askBeforeNextStep(): void {
    this.#mustAsk = true;
  }

  /** A job that cannot save, or must wait for capacity, finds out before the step has had any effect. */
  async prepare(name: string): Promise<void> {
    if (this.#mustRead) await this.#read();
    if (this.#mustAsk && this.get(name).state !== "STEP_FINISHED") await this.#send(name, {});
  }

  /** Throws `Suspended` if the job has to wait. */
  async save(step: WireStep, suspension: WireSuspension = {}): Promise<void> {
    const response = await this.#send(step.name, { step, ...suspension });
    this.records.set(step.name, response.step ?? step);
  }

  async #read(): Promise<void> {
    let index = 0;
    do {
      const page = await this.#lease
        .read<WireStepPage>(`steps?first_index=${index}`)
        .catch((error) => this.#end(error));
      if (page.has_raw_state) {
        this.#guard.waitForAnotherBuild(
          "The job's state was saved by code without steps, which this handler does not have. Deploy a build that " +
            `has it, or run \`schedctl job requeue ${this.#lease.jobId} --start-over\`.`,
        );
      }

      for (const step of page.steps ?? []) this.records.set(step.name, step);
      this.#mustAsk ||= page.short_of_space ?? false;
      index = page.next_index ?? 0;
    } while (index > 0);
    this.#mustRead = false;
  }

  async #send(name: string, request: WireSuspension & { step?: WireStep }): Promise<WireSaveResponse> {
    try {
      const response = await this.#lease.saveStep(request);
      this.#mustAsk = response.short_of_space ?? false;
      return response;
    } catch (error) {
      // A step can handle a rejected wait, for example for a job that does not exist.
      const isFinal =
        error instanceof Suspended ||
        error instanceof CodecError ||
        hasReason(error, "STEPS_TOO_LARGE", ...UNSUPPORTED);
      if (request.wait && !isFinal) throw error;
      const isLastSuspension = hasReason(error, "LIMIT_REACHED") && error.metadata.limit === "suspensions";
      if (isLastSuspension || hasReason(error, ...PERMANENT)) {
        this.#guard.fail(`Step '${name}' was rejected with ${error.reason}. ${error.message}`);
      }

      this.#end(error);
    }
  }

  #end(error: unknown): never {
    if (hasReason(error, ...UNSUPPORTED)) {
      this.#guard.waitForAnotherBuild(`The job waits for the cluster's upgrade. ${error.message}`);
    }

    this.#guard.end(error);
  }
}
