import { createHash, randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { Deadline } from "./deadline.js";
import { hasReason, messageOf, SchedError } from "./errors.js";
import type { Logger } from "./logger.js";
import { bodyOf, MAX_ITEM_BYTES_PER_REQUEST } from "./splitting.js";
import type { Transport } from "./transport.js";
import { milliseconds } from "./validation.js";
import type { WireAppliedSet, WireDeclaredQueue, WireScheduleSpec } from "./wire.js";

// The delay after a failed request. After a response, the cluster sets the delay.
const ERROR_DELAY_MS = 10_000;

const GOODBYE_TIMEOUT_MS = 2_000;

// Extends each attempt. The cluster reads every schedule of the namespace, which can take longer than the timeout.
const APPLY_MS = 120_000;

interface SetFields {
  schedules?: WireScheduleSpec[];
  queues?: WireDeclaredQueue[];
  keep?: string[];
  partial?: boolean;
  stopping?: boolean;
}

/**
 * Sends the declared schedules and queues to the cluster, which decides which build's declarations apply. A build
 * is identified by its declarations.
 */
export class ScheduleSet {
  /** Resolves when the cluster has applied or rejected the declared queues. */
  readonly queuesDeclared: Promise<void>;
  readonly #transport: Transport;
  readonly #logger: Logger;
  readonly #name: string;
  readonly #declared: WireScheduleSpec[];
  readonly #queues: WireDeclaredQueue[];
  readonly #build: string;
  readonly #process = String(randomInt(2 ** 48 - 1));
  readonly #reported = new Set<string>();
  #encoded: WireScheduleSpec[] | undefined;
  #previous = { settled: false, was_owner: false };
  #onQueuesDeclared = () => {};

  constructor(
    transport: Transport,
    logger: Logger,
    name: string,
    declared: ReadonlyMap<string, WireScheduleSpec>,
    queues: Iterable<WireDeclaredQueue> = [],
  ) {
    this.#transport = transport;
    this.#logger = logger;
    this.#name = name;
    this.#declared = [...declared.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
    this.#queues = [...queues].sort((a, b) => (a.name < b.name ? -1 : 1));
    const content = JSON.stringify([this.#declared, this.#queues]);
    this.#build = createHash("sha256").update(content).digest("hex").slice(0, 16);
    this.queuesDeclared = new Promise((resolve) => {
      this.#onQueuesDeclared = resolve;
    });
    if (this.#queues.length === 0) this.#onQueuesDeclared();
  }

  /** Applies the set until the signal is aborted, and then releases it. Never throws. */
  async keep(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      let delayMs = ERROR_DELAY_MS;
      try {
        delayMs = await this.apply(signal);
      } catch (error) {
        // The worker starts: its API token may be allowed to run jobs but not to declare queues.
        if (error instanceof SchedError && !error.transient) this.#onQueuesDeclared();
        if (!signal.aborted)
          this.#report("error", `Cannot apply the schedules of '${this.#name}': ${messageOf(error)}`);
      }

      await sleep(delayMs, undefined, { signal }).catch(() => {});
    }

    this.#onQueuesDeclared();
    await this.release();
  }

  /** Sends the declarations once, and logs the outcomes. Returns the milliseconds until the next request. */
  async apply(signal?: AbortSignal): Promise<number> {
    const response = await this.#sendDeclarations(signal);
    this.#onQueuesDeclared();
    if (!response.is_owner) {
      this.#report("info", `A newer build of '${this.#name}' is running. Its schedules apply until it stops.`);
    }

    for (const { error } of response.rejected_queues ?? []) {
      this.#report(error.reason === "INVALID_STATE" ? "error" : "info", error.message ?? "");
    }

    for (const { name, outcome, error } of response.schedules ?? []) {
      if (outcome === "REJECTED") {
        this.#report("error", `The schedule '${name}' was rejected: ${error?.message}`);
      } else if (outcome === "STAYS_DELETED") {
        this.#report("info", `The schedule '${name}' was deleted, and stays so until its declaration changes.`);
      } else if (outcome === "PAUSED") {
        this.#logger.warn(
          `The schedule '${name}' is paused, because '${this.#name}' no longer declares it. ` +
            `To delete it: schedctl schedule delete ${name}`,
        );
      }
    }

    return milliseconds(response.next_request_delay, "next_request_delay");
  }

  /** Lets an older build take over if this was the build's last process. Otherwise it takes over after a timeout. */
  async release(): Promise<void> {
    await this.#send({ stopping: true }, AbortSignal.timeout(GOODBYE_TIMEOUT_MS)).catch(() => {});
  }

  async #sendDeclarations(signal: AbortSignal | undefined): Promise<WireAppliedSet> {
    try {
      this.#encoded ??= await Promise.all(this.#declared.map((each) => this.#transport.encoder.encodeSchedule(each)));
      const fields = { schedules: this.#encoded, queues: this.#queues, ...this.#previous };
      const response = await this.#sendInParts(fields, signal);
      this.#previous = { settled: response.settled ?? false, was_owner: response.is_owner ?? false };
      return response;
    } catch (error) {
      if (!(error instanceof SchedError) || error.transient || this.#queues.length === 0) throw error;

      // The schedules may be the cause, and the worker must not start without its limits and ordering.
      const response = await this.#send({ queues: this.#queues, partial: true }, signal);
      this.#report("error", `Cannot apply the schedules of '${this.#name}': ${messageOf(error)}`);
      return response;
    }
  }

  // Halves a request that is too large. The last part completes the set, and names the earlier schedules.
  async #sendInParts(fields: SetFields, signal: AbortSignal | undefined): Promise<WireAppliedSet> {
    const { schedules = [], keep = [] } = fields;
    if (schedules.length < 2 || Buffer.byteLength(JSON.stringify(fields)) <= MAX_ITEM_BYTES_PER_REQUEST) {
      try {
        return await this.#send(fields, signal);
      } catch (error) {
        if (schedules.length < 2 || !hasReason(error, "MESSAGE_TOO_LARGE")) throw error;
      }
    }

    const [head, tail] = [schedules.slice(0, schedules.length >> 1), schedules.slice(schedules.length >> 1)];
    const first = await this.#sendInParts({ ...fields, schedules: head, partial: true, keep: [] }, signal);
    if (!first.is_owner) return first;
    const names = [...keep, ...head.map(({ name }) => name)];
    const last = await this.#sendInParts({ ...fields, schedules: tail, queues: [], keep: names }, signal);
    return {
      ...(first.settled || !last.is_owner ? last : first),
      schedules: [...(first.schedules ?? []), ...(last.schedules ?? [])],
      rejected_queues: [...(first.rejected_queues ?? []), ...(last.rejected_queues ?? [])],
    };
  }

  #send(fields: SetFields, signal: AbortSignal | undefined): Promise<WireAppliedSet> {
    const json = JSON.stringify({ set: this.#name, build: this.#build, process: this.#process, ...fields });
    const body = bodyOf(() => json, fields.schedules?.length ?? 0);
    const deadline = Deadline.forRetries(this.#transport.timeoutMs);
    return this.#transport.request("POST", "/v1/schedule-sets:apply", { body, deadline, waitMs: APPLY_MS, signal });
  }

  // Logs a message once, because every response would repeat it.
  #report(level: keyof Logger, message: string): void {
    if (!this.#reported.has(message)) this.#logger[level](message);
    this.#reported.add(message);
  }
}
