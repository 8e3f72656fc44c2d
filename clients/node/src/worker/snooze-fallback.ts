import { INVALID_ARGUMENT, SchedError } from "../errors.js";
import type { Logger } from "../logger.js";
import { milliseconds } from "../validation.js";
import type { WireAck } from "../wire.js";

// The default limits of a handler's pause.
const MIN_SNOOZE_MS = 1_000;
const MAX_SNOOZE_MS = 3_600_000;

/**
 * Snoozes a rate-limited job if the cluster is too old to pause its key. It replaces only a rejected ack, so the worker
 * starts pausing keys as soon as an upgrade is finalized.
 */
export class SnoozeFallback {
  readonly #logger: Logger;
  #hasWarned = false;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Returns the ack to send instead, or undefined if the error has another cause. */
  replace(ack: WireAck, error: unknown): WireAck | undefined {
    if (!("rate_limited" in ack && error instanceof SchedError)) return undefined;

    // A node of an older version rejects the unknown field.
    if (error.code !== INVALID_ARGUMENT && error.reason !== "FEATURE_NOT_ENABLED") return undefined;
    if (!this.#hasWarned) {
      this.#hasWarned = true;
      this.#logger.warn(`RateLimited requires feature level 2. Until then, it only snoozes its job: ${error.message}`);
    }

    const delayMs = milliseconds(ack.rate_limited.retry_after, "retry_after");
    return { snooze: `${Math.min(Math.max(delayMs, MIN_SNOOZE_MS), MAX_SNOOZE_MS)}ms` };
  }
}
