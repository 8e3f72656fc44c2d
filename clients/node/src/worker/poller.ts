import { randomUUID } from "node:crypto";
import { hostname } from "node:os";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { MAX_JOBS_PER_POLL } from "../contract.js";
import { Deadline } from "../deadline.js";
import { messageOf, SchedError, type StopReason, UNAVAILABLE } from "../errors.js";
import { backOff } from "../transport.js";
import type { WireLease } from "../wire.js";
import { Attempt, type AttemptServices, runTimeoutMs } from "./attempt.js";

// A stopping worker lets its poll finish, so that no job is left in transit. This bounds the delay.
const WAIT_MS = 2_000;
const RETRY_MS = 3_000;
const ERROR_PAUSE_MS = 2_000;

interface PollResponse {
  jobs: WireLease[];
  stop?: boolean;
}

/** Polls one queue in one session, and runs its jobs. After a lost response, the next poll redelivers the jobs. */
export class Poller {
  readonly #services: AttemptServices;
  readonly #queue: string;
  readonly #session = randomUUID();
  readonly #worker = `${hostname()}-${process.pid}`;
  // A lease stays here until its ack is decided, so that the cluster does not redeliver it.
  readonly #running = new Map<string, Attempt>();
  readonly #expiringLeases: string[] = [];
  #lastPoll: Promise<unknown> = Promise.resolve();
  #busySlots = 0;
  #onSlotFreed = () => {};
  #abortReason: StopReason | undefined;

  constructor(services: AttemptServices, queue: string) {
    this.#services = services;
    this.#queue = queue;
  }

  /** Takes jobs until `stopping` is aborted, and then waits for the running jobs. Never throws. */
  async run(stopping: AbortSignal, onDrain: () => void): Promise<void> {
    const { thread, settings } = this.#services;
    thread.keepSession(this.#session, settings.slots);
    stopping.addEventListener("abort", () => thread.keepSession(this.#session, 0));
    await this.#takeJobs(stopping, onDrain);
    while (this.#running.size > 0) await this.#slotFreed();
    thread.releaseSession(this.#session);
  }

  /** Asks all handlers to stop, including those of a poll that is still in progress. */
  abortAll(reason: StopReason): void {
    this.#abortReason = reason;
    for (const attempt of this.#running.values()) attempt.abort(reason);
  }

  async #takeJobs(stopping: AbortSignal, onDrain: () => void): Promise<void> {
    let hasUnstartedJobs = false;
    while (!stopping.aborted || hasUnstartedJobs) {
      if (this.#running.size >= this.#services.settings.slots) {
        // The other jobs whose acks shared the request free their slots in the same turn, and so share the next poll.
        await this.#slotFreed().then(nextTurn);
        continue;
      }

      try {
        const age = stopwatch();
        const poll = this.#poll();
        this.#lastPoll = poll.catch(() => {});
        const { jobs, stop } = await poll;
        if (stop) onDrain();
        hasUnstartedJobs = !this.#tryStartAll(jobs, age);
      } catch (error) {
        hasUnstartedJobs = false;
        this.#services.logger.error(`Cannot poll queue '${this.#queue}': ${messageOf(error)}`);

        // The transport has retried an unavailable cluster all along, and an election may end at any moment.
        const isUnavailable = error instanceof SchedError && error.code === UNAVAILABLE;
        const pause = isUnavailable ? backOff(0, stopping) : sleep(ERROR_PAUSE_MS, undefined, { signal: stopping });
        await pause.catch(() => {});
      }
    }
  }

  #poll(): Promise<PollResponse> {
    const { transport, settings } = this.#services;
    const body = {
      session: this.#session,
      worker: this.#worker,
      version: process.env.SCHED_WORKER_VERSION,
      slots: settings.slots,
      max: Math.min(MAX_JOBS_PER_POLL, settings.slots - this.#running.size),
      wait: `${WAIT_MS}ms`,
      session_ttl: `${settings.sessionTtlMs}ms`,
      held_leases: [...this.#running.keys(), ...this.#expiringLeases],
      capabilities: ["saved_state", "steps", ...(transport.encoder.hasCodec ? ["codec"] : [])],
    };
    const path = `/v1/queues/${encodeURIComponent(this.#queue)}:poll`;
    const deadline = Deadline.forRetries(RETRY_MS);

    // A poll with a session is safe to repeat, because it redelivers the leases of a lost response.
    const options = { body, waitMs: WAIT_MS, deadline, alwaysRetry: true, prefersLeader: true };
    return transport.request("POST", path, options);
  }

  #tryStartAll(jobs: WireLease[], age: () => number): boolean {
    const { thread } = this.#services;
    const received = jobs.filter((job) => !this.#running.has(job.lease));
    thread.watchJobs(received);
    const unstarted = received.filter((job) => !this.#tryStart(job, age()));
    for (const job of unstarted) thread.releaseJob(job);
    return unstarted.length === 0;
  }

  // A response permits a start only while it is fresh. If the process was blocked in the meantime, the job may already
  // run elsewhere. The next poll redelivers it if this session still holds its lease.
  #tryStart(job: WireLease, ageMs: number): boolean {
    const { sessionTtlMs, slots } = this.#services.settings;

    // The run timeout in a response is at most the time that the lease had left.
    const isStale = ageMs >= Math.min(sessionTtlMs / 2, runTimeoutMs(job));
    if (isStale || this.#busySlots >= slots) return false;

    const attempt = new Attempt(this.#services, this.#queue, job);
    this.#running.set(job.lease, attempt);
    void this.#complete(job, attempt);
    if (this.#abortReason) attempt.abort(this.#abortReason);
    return true;
  }

  async #complete(job: WireLease, attempt: Attempt): Promise<void> {
    const { lease } = job;

    // A poll in progress can return the slot's next job before the response to the ack has arrived.
    this.#busySlots++;
    const ack = await attempt.execute();
    this.#busySlots--;
    this.#services.thread.releaseJob(job);

    if (!(await attempt.acknowledge(ack, () => this.#lastPoll))) this.#expiringLeases.push(lease);
    this.#running.delete(lease);
    this.#onSlotFreed();
  }

  #slotFreed(): Promise<void> {
    return new Promise((resolve) => {
      this.#onSlotFreed = resolve;
    });
  }
}

// The wall clock can be set back, and the monotonic clock stops while the machine is suspended.
function stopwatch(): () => number {
  const [wall, monotonic] = [Date.now(), performance.now()];
  return () => Math.max(Date.now() - wall, performance.now() - monotonic);
}
