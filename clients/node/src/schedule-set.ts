import { createHash, randomInt } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { messageOf } from "./errors.js";
import type { Logger } from "./logger.js";
import type { Transport } from "./transport.js";
import { milliseconds } from "./validation.js";
import type { WireAppliedSet, WireScheduleSpec } from "./wire.js";

// The delay after a failed request. After a response, the cluster sets the delay.
const ERROR_DELAY_MS = 10_000;

const GOODBYE_TIMEOUT_MS = 2_000;

/**
 * Sends the schedules that are declared in code to the cluster, which decides which build's declarations apply. A build
 * is identified by its declarations.
 */
export class ScheduleSet {
  readonly #transport: Transport;
  readonly #logger: Logger;
  readonly #name: string;
  readonly #declared: WireScheduleSpec[];
  readonly #build: string;
  readonly #process = String(randomInt(2 ** 48 - 1));
  readonly #reported = new Set<string>();
  #isSettled = false;

  constructor(transport: Transport, logger: Logger, name: string, declared: ReadonlyMap<string, WireScheduleSpec>) {
    this.#transport = transport;
    this.#logger = logger;
    this.#name = name;
    this.#declared = [...declared.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
    this.#build = createHash("sha256").update(JSON.stringify(this.#declared)).digest("hex").slice(0, 16);
  }

  /** Applies the set until the signal is aborted, and then releases it. Never throws. */
  async keep(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      let delayMs = ERROR_DELAY_MS;
      try {
        delayMs = await this.apply(signal);
      } catch (error) {
        if (!signal.aborted)
          this.#report("error", `Cannot apply the schedules of '${this.#name}': ${messageOf(error)}`);
      }

      await sleep(delayMs, undefined, { signal }).catch(() => {});
    }

    await this.release();
  }

  /** Sends the declarations once, and logs the outcomes. Returns the milliseconds until the next request. */
  async apply(signal?: AbortSignal): Promise<number> {
    const response = await this.#send({ schedules: this.#declared, settled: this.#isSettled }, signal);
    this.#isSettled = response.settled ?? false;
    if (!response.is_owner) {
      this.#report("info", `A newer build of '${this.#name}' is running. Its schedules apply until it stops.`);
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

  #send(fields: object, signal: AbortSignal | undefined): Promise<WireAppliedSet> {
    const body = { set: this.#name, build: this.#build, process: this.#process, ...fields };
    return this.#transport.request("POST", "/v1/schedule-sets:apply", { body, signal });
  }

  // Logs a message once, because every response would repeat it.
  #report(level: keyof Logger, message: string): void {
    if (!this.#reported.has(message)) this.#logger[level](message);
    this.#reported.add(message);
  }
}
