import { MAX_JOBS_PER_REQUEST } from "../contract.js";
import { ChildFailed, hasReason, messageOf } from "../errors.js";
import { decodeResult } from "../json.js";
import type { Logger } from "../logger.js";
import { bodyOf, countThatFits, MAX_ITEM_BYTES_PER_REQUEST } from "../splitting.js";
import { type ChildOutcome, waitTargetOf } from "../waits.js";
import type { WireChildrenResponse, WireChildSpec, WireGroupIdentity, WireTarget } from "../wire.js";
import { identityOf } from "./group-identity.js";
import type { CallGuard } from "./guard.js";
import type { LeaseRequests } from "./lease-requests.js";

const MAX_CHILDREN = 10_000;
const MAX_LISTED_FAILURES = 10;

const PERMANENT = [
  "FAMILY_TOO_LARGE",
  "DEPENDENCY_CYCLE",
  "INVALID_FIELD",
  "INVALID_STATE",
  "PAYLOAD_TOO_LARGE",
  "DUE_OUT_OF_RANGE",
];

/** Submits one group of children that the guard has admitted, and reads their outcomes. */
export class GroupRunner {
  readonly #lease: LeaseRequests;
  readonly #guard: CallGuard;
  readonly #logger: Logger;
  readonly #name: string;
  readonly #specs: WireChildSpec[];
  #identity: WireGroupIdentity | undefined;
  readonly #jobs: string[] = [];
  readonly #outcomes: ChildOutcome[] = [];
  #pageBytes = MAX_ITEM_BYTES_PER_REQUEST;

  constructor(lease: LeaseRequests, guard: CallGuard, logger: Logger, name: string, specs: WireChildSpec[]) {
    if (specs.length > MAX_CHILDREN) {
      guard.fail(`The group '${name}' has over ${MAX_CHILDREN} children. Use a batch, or several groups.`);
    }

    this.#lease = lease;
    this.#guard = guard;
    this.#logger = logger;
    this.#name = name;
    this.#specs = specs;
  }

  /** Returns the outcomes if the group has finished. Otherwise it submits the missing children, and suspends. */
  async outcomes(): Promise<ChildOutcome[]> {
    const [name, count] = [this.#name, this.#specs.length];
    await this.#submit().catch((error) => {
      if (hasReason(error, "CHILDREN_CHANGED")) this.#guard.waitForAnotherBuild(`${error.reason}: ${error.message}`);
      if (!hasReason(error, ...PERMANENT)) throw error;
      this.#guard.fail(`The group '${name}' was rejected with ${error.reason}. ${error.message}`);
    });
    while (this.#outcomes.length < count) {
      this.#guard.check();
      const query = new URLSearchParams({ name, first_index: `${this.#outcomes.length}` });
      const { outcomes } = await this.#lease.read<{ outcomes: WireTarget[] }>(`children?${query}`);
      for (const child of outcomes) this.#outcomes.push(this.#outcomeOf(child, this.#outcomes.length));
    }

    this.#guard.finish(name);
    return [...this.#outcomes];
  }

  /** Returns the results of the outcomes, and throws if any child has failed. */
  results(): unknown[] {
    const outcomes = this.#outcomes;
    if (outcomes.some(({ succeeded }) => !succeeded)) throw this.#failure();
    return outcomes.map((outcome) => outcome.result());
  }

  async #submit(): Promise<void> {
    const { encoder, jobId, key } = this.#lease;
    this.#identity = identityOf(this.#name, this.#specs, await encoder.saltOfChildren(jobId, key));
    let response = await this.#send({}, []);
    if (response.payloads_changed) {
      this.#logger.warn(
        `Job '${this.#lease.jobId}' passes other payloads to its group '${this.#name}' than an earlier ` +
          "attempt did. It gets the results of the existing children, by position.",
      );
    }

    if (response.state === "CHILDREN_FINISHED") return;
    for (const spec of this.#specs) this.#jobs.push(JSON.stringify(await encoder.encodeJob(spec, undefined, key)));
    let [validated, quotaBytes] = [0, 0];
    while (response.state !== "CHILDREN_FINISHED") {
      const start = response.next_index ?? 0;
      let page = this.#pageAt(start);
      try {
        // All children of a new group are validated before the first is created.
        if (response.state === "CHILDREN_NEW" && Math.max(page.length, validated) < this.#jobs.length) {
          page = this.#pageAt(validated);
          const checked = await this.#send({ first_index: validated, validate_only: true }, page);
          validated += page.length;
          quotaBytes += Number(checked.quota_bytes ?? 0);
        } else {
          response = await this.#send({ first_index: start, quota_bytes: quotaBytes }, page);
        }
      } catch (error) {
        if (!hasReason(error, "MESSAGE_TOO_LARGE") || page.length <= 1) throw error;
        this.#pageBytes = Buffer.byteLength(page.join()) >> 1;
      }
    }
  }

  #pageAt(start: number): string[] {
    const jobs = this.#jobs.slice(start, start + MAX_JOBS_PER_REQUEST);
    const items = jobs.map((json) => ({ json }));
    return jobs.slice(0, countThatFits(items, MAX_JOBS_PER_REQUEST, this.#pageBytes));
  }

  async #send(fields: object, jobs: string[]): Promise<WireChildrenResponse> {
    this.#guard.checkAtSafePoint();
    const head = JSON.stringify({ ...this.#identity, ...fields }).slice(0, -1);
    return this.#lease.runChildren(bodyOf(() => `${head},"jobs":[${jobs.join()}]}`, jobs.length));
  }

  #outcomeOf(child: WireTarget, index: number): ChildOutcome {
    const { job: id = "", status } = waitTargetOf(child);
    const succeeded = status === "SUCCEEDED";
    const result = () => {
      if (!succeeded) throw this.#failure();
      try {
        return decodeResult({ ...child, id });
      } catch (error) {
        this.#guard.fail(`Child ${index} of group '${this.#name}' has no usable result. ${messageOf(error)}`);
      }
    };
    return { id, index, status, succeeded, error: child.error, result };
  }

  #failure(): ChildFailed {
    const failures = this.#outcomes.filter(({ succeeded }) => !succeeded);
    return new ChildFailed(this.#name, this.#specs.length, failures.length, failures.slice(0, MAX_LISTED_FAILURES));
  }
}
