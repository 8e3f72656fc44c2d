import { Deadline } from "../deadline.js";
import { hasReason, JobAbortedError, SchedError, type StopReason, Suspended } from "../errors.js";
import { encodeState } from "../json.js";
import type { Transport } from "../transport.js";
import { duration, fields, type Schema, text } from "../validation.js";
import { WAIT_TARGETS } from "../waits.js";
import type { WireAwaited, WireLease } from "../wire.js";
import type { SaveOptions, SuspendOptions } from "./context.js";
import { LOST } from "./lease.js";

// The transport also retries an exceeded quota. This limits how long the handler waits for that error.
const RETRY_MS = 1_000;

const saveOptions = fields({ step: text } satisfies Schema<SaveOptions>);
const suspendOptions = fields({ ...WAIT_TARGETS, timeout: duration, step: text } satisfies Schema<SuspendOptions>);

/** What the saves need from their attempt. */
export interface SavingAttempt {
  signal: AbortSignal;
  abort(reason: StopReason): void;
  isWorkerStopping(): boolean;
  flushOutput(): Promise<void>;
}

/** Sends the saves and the suspension of one lease, one at a time, and reads the outcomes of its job's waits. */
export class StateSaver {
  readonly #transport: Transport;
  readonly #path: string;
  readonly #attempt: SavingAttempt;
  #saveNumber: number;
  #lastSave: Promise<unknown> = Promise.resolve();
  #isSuspending = false;
  #isSuspended = false;

  constructor(transport: Transport, job: WireLease, attempt: SavingAttempt) {
    this.#transport = transport;
    this.#path = `/v1/leases/${job.lease}`;
    this.#saveNumber = Number(job.save_number ?? 0);
    this.#attempt = attempt;
  }

  /** Whether a suspension has ended the lease, so that no ack is sent. */
  get isSuspended(): boolean {
    return this.#isSuspended;
  }

  /** Whether a heartbeat can fail because of a suspension, whose response may still be in transit. */
  get mayBeSuspended(): boolean {
    return this.#isSuspending || this.#isSuspended;
  }

  async save(state: unknown, options: SaveOptions = {}): Promise<void> {
    const request = { ...saveOptions(options, "options"), state: encodeState(state) };
    await this.#inTurn(() => this.#send(request));

    // A release after a save loses no work.
    if (this.#attempt.isWorkerStopping()) throw this.#stop("WORKER_STOPPING");
    this.#attempt.signal.throwIfAborted();
  }

  async suspend(state: unknown, options: SuspendOptions): Promise<never> {
    const { step, ...wait } = suspendOptions(options, "targets");
    const request = { step, wait, state: encodeState(state) };
    await this.#inTurn(async () => {
      await this.#attempt.flushOutput();
      this.#isSuspending = true;
      try {
        await this.#send(request);
        this.#isSuspended = true;
      } finally {
        this.#isSuspending = false;
      }
    });
    this.#attempt.signal.throwIfAborted();
    this.#attempt.abort("SUSPENDED");
    throw new Suspended();
  }

  listAwaited(): Promise<WireAwaited> {
    return this.#request("GET", "awaited");
  }

  #inTurn(send: () => Promise<void>): Promise<void> {
    const sent = this.#lastSave.then(send);
    this.#lastSave = sent.catch(() => {});
    return sent;
  }

  async #send(request: object): Promise<void> {
    const body = { ...request, number: ++this.#saveNumber };
    const { cancelling } = await this.#request<{ cancelling?: boolean }>("POST", "state", body);
    if (cancelling) this.#attempt.abort("CANCELLED");
  }

  // Sends a request at least once, and retries it until the handler should stop.
  async #request<T>(method: string, resource: string, body?: object): Promise<T> {
    if (this.#isSuspended) throw new Suspended();
    const { signal } = this.#attempt;
    for (;;) {
      const options = signal.aborted
        ? { body, deadline: Deadline.forRetries(0) }
        : { body, deadline: Deadline.forRetries(RETRY_MS), signal };
      try {
        return await this.#transport.request<T>(method, `${this.#path}/${resource}`, options);
      } catch (error) {
        if (hasReason(error, ...LOST)) throw this.#stop("LEASE_LOST");
        if (!(error instanceof SchedError && error.transient)) throw error;
        signal.throwIfAborted();
      }
    }
  }

  // Returns the error to throw. The signal is not aborted if the handler has already returned.
  #stop(reason: StopReason): unknown {
    this.#attempt.abort(reason);
    return this.#attempt.signal.reason ?? new JobAbortedError(reason);
  }
}
