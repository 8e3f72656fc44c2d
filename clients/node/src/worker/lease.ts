import { Deadline } from "../deadline.js";
import { hasReason, messageOf, type StopReason } from "../errors.js";
import type { WireAck, WireLease } from "../wire.js";
import type { KeepAliveThread } from "./keep-alive-thread.js";
import type { WorkerServices } from "./settings.js";

/** The job was reassigned or has finished. */
export const LOST = ["LEASE_LOST", "LEASE_NOT_OWNED", "ALREADY_ACKED", "SESSION_EXPIRED"];

// The minimum time between two progress reports.
const PROGRESS_INTERVAL_MS = 250;

/** Checks one lease with heartbeats, reports its progress, and acks it. */
export class Lease {
  readonly #services: WorkerServices;
  readonly #thread: KeepAliveThread;
  readonly #job: WireLease;
  readonly #onStop: (reason: StopReason) => void;
  readonly #released = new AbortController();
  readonly #heartbeats: NodeJS.Timeout;
  #progress: { percent: number; note: string } | undefined;
  #progressTimer: NodeJS.Timeout | undefined;
  #isRenewing = false;

  /** `onStop` is called when a heartbeat shows that the handler must stop. */
  constructor(services: WorkerServices, thread: KeepAliveThread, job: WireLease, onStop: (reason: StopReason) => void) {
    this.#services = services;
    this.#thread = thread;
    this.#job = job;
    this.#onStop = onStop;
    this.#heartbeats = setInterval(() => this.#renew(), services.settings.heartbeatIntervalMs);
    thread.watchJob(job);
  }

  reportProgress(percent: number, note: string): void {
    if (this.#released.signal.aborted) return;
    this.#progress = { percent, note };
    this.#progressTimer ??= setTimeout(() => {
      this.#progressTimer = undefined;
      void this.#renew();
    }, PROGRESS_INTERVAL_MS);
  }

  /** Sends the ack and stops the heartbeats. Returns false if the ack must be sent again. Never throws. */
  async ack(ack: WireAck): Promise<boolean> {
    try {
      return await this.#send(ack);
    } finally {
      this.stopHeartbeats();
    }
  }

  stopHeartbeats(): void {
    clearInterval(this.#heartbeats);
    clearTimeout(this.#progressTimer);
    this.#released.abort(null);
    this.#thread.releaseJob(this.#job);
  }

  async #send(ack: WireAck): Promise<boolean> {
    const { transport, settings, logger } = this.#services;
    try {
      const deadline = Deadline.forRetries(settings.sessionTtlMs);
      await transport.request("POST", `/v1/leases/${this.#job.lease}`, { body: ack, deadline });
      return true;
    } catch (error) {
      logger.warn(`The ack for job '${this.#job.id}' was not accepted: ${messageOf(error)}`);
      const isDelay = "snooze" in ack || "rate_limited" in ack;
      if (isDelay && hasReason(error, "INVALID_FIELD", "FEATURE_NOT_ENABLED")) {
        return this.#send({ retry: error.message });
      }

      return hasReason(error, ...LOST);
    }
  }

  // Every heartbeat repeats the progress, because a new leader does not have it.
  async #renew(): Promise<void> {
    if (this.#isRenewing) return;
    this.#isRenewing = true;
    const { signal } = this.#released;
    try {
      const { cancelling } = await this.#services.transport.request<{ cancelling?: boolean }>(
        "POST",
        `/v1/leases/${this.#job.lease}`,
        { body: { heartbeat: true, progress: this.#progress }, signal },
      );
      if (cancelling) this.#onStop("CANCELLED");
    } catch (error) {
      if (hasReason(error, ...LOST)) this.#onStop("LEASE_LOST");
      else if (!signal.aborted)
        this.#services.logger.warn(`A heartbeat of job '${this.#job.id}' failed: ${messageOf(error)}`);
    } finally {
      this.#isRenewing = false;
    }
  }
}
