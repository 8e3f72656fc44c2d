import { Deadline } from "../deadline.js";
import { hasReason, INVALID_ARGUMENT, messageOf, SchedError, type StopReason } from "../errors.js";
import { NOT_STORED } from "../json.js";
import { backOff } from "../transport.js";
import type { WireAck, WireLease } from "../wire.js";
import type { AckBatcher } from "./ack-batcher.js";
import type { WorkerServices } from "./settings.js";

/** The job was reassigned or has finished. */
export const LOST = ["LEASE_LOST", "LEASE_NOT_OWNED", "ALREADY_ACKED", "SESSION_EXPIRED"];

const UNUSABLE = ["MESSAGE_TOO_LARGE", "FEATURE_NOT_ENABLED"];

// How long one ack is retried before the worker reconsiders it.
const RETRY_MS = 5_000;

// The minimum time between two progress reports.
const PROGRESS_INTERVAL_MS = 250;

/** Checks one lease with heartbeats, reports its progress, and acks it. */
export class Lease {
  readonly #services: WorkerServices;
  readonly #job: WireLease;
  readonly #onStop: (reason: StopReason) => void;
  readonly #heartbeats: NodeJS.Timeout;
  #progress: { percent: number; note: string } | undefined;
  #progressTimer: NodeJS.Timeout | undefined;
  #renewal: AbortController | undefined;
  #isReleased = false;
  #hasPassedProxy = false;

  /** `onStop` is called when a heartbeat shows that the handler must stop. */
  constructor(services: WorkerServices, job: WireLease, onStop: (reason: StopReason) => void) {
    this.#services = services;
    this.#job = job;
    this.#onStop = onStop;
    this.#heartbeats = setInterval(() => this.#renew(), services.settings.heartbeatIntervalMs);
  }

  reportProgress(percent: number, note: string): void {
    if (this.#isReleased) return;
    this.#progress = { percent, note };
    this.#progressTimer ??= setTimeout(() => {
      this.#progressTimer = undefined;
      void this.#renew();
    }, PROGRESS_INTERVAL_MS);
  }

  /**
   * Sends the ack until the cluster decides on it, and stops the heartbeats. A stopping worker gives up when its
   * session has expired, and returns false. Never throws.
   */
  async ack(ack: WireAck, batcher: Pick<AckBatcher, "tryAck">, isStopping: () => boolean): Promise<boolean> {
    const giveUpAt = performance.now() + this.#services.settings.sessionTtlMs;
    try {
      const mustGiveUp = () => isStopping() && performance.now() > giveUpAt;
      return (await batcher.tryAck(this.#job.lease, ack)) || (await this.#sendAlone(ack, mustGiveUp));
    } finally {
      this.stopHeartbeats();
    }
  }

  stopHeartbeats(): void {
    clearInterval(this.#heartbeats);
    clearTimeout(this.#progressTimer);
    this.#isReleased = true;
    this.#renewal?.abort(null);
  }

  async #sendAlone(original: WireAck, mustGiveUp: () => boolean): Promise<boolean> {
    let ack = original;
    for (let failures = 0; ; failures++) {
      try {
        await this.#post(ack);
        return true;
      } catch (error) {
        this.#services.logger.warn(`The ack for job '${this.#job.id}' was not accepted: ${messageOf(error)}`);
        if (hasReason(error, ...LOST)) return true;
        if (mustGiveUp()) return false;
        if (ack === original && (await this.#isContentRejected(error))) ack = withoutContent(ack, error);
        await backOff(failures);
      }
    }
  }

  // An error without a reason is a proxy's. The content is its cause if a heartbeat passes between two such errors.
  async #isContentRejected(error: unknown): Promise<boolean> {
    if (!(error instanceof SchedError) || error.transient) return false;
    if (error.reason) return error.code === INVALID_ARGUMENT || UNUSABLE.includes(error.reason);
    if (this.#hasPassedProxy) return true;
    this.#hasPassedProxy = await this.#post({ heartbeat: true }).then(
      () => true,
      (rejection) => hasReason(rejection, ...LOST),
    );
    return false;
  }

  #post(body: object): Promise<unknown> {
    const options = { body, deadline: Deadline.forRetries(RETRY_MS) };
    return this.#services.transport.request("POST", `/v1/leases/${this.#job.lease}`, options);
  }

  // Every heartbeat repeats the progress, because a new leader does not have it.
  async #renew(): Promise<void> {
    if (this.#renewal) return;
    this.#renewal = new AbortController();
    const { signal } = this.#renewal;
    try {
      const { cancelling } = await this.#services.transport.request<{ cancelling?: boolean }>(
        "POST",
        `/v1/leases/${this.#job.lease}`,
        { body: { heartbeat: true, progress: this.#progress }, signal, isAlone: true },
      );
      if (cancelling) this.#onStop("CANCELLED");
    } catch (error) {
      if (hasReason(error, ...LOST)) this.#onStop("LEASE_LOST");
      else if (!signal.aborted)
        this.#services.logger.warn(`A heartbeat of job '${this.#job.id}' failed: ${messageOf(error)}`);
    } finally {
      this.#renewal = undefined;
    }
  }
}

// The handler has already run, so the replacement keeps its outcome and drops only what was rejected.
function withoutContent(ack: WireAck, error: unknown): WireAck {
  if ("success" in ack) return { success: `${NOT_STORED} ${messageOf(error)}` };
  const message = `The handler's outcome could not be stored: ${messageOf(error)}`;
  return "fail" in ack ? { fail: message } : { retry: message };
}
