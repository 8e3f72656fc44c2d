import { Deadline } from "../deadline.js";
import type { Encoder } from "../encoder.js";
import { hasReason, JobAbortedError, SchedError, type StopReason, Suspended } from "../errors.js";
import type { BodySource } from "../splitting.js";
import type { Transport } from "../transport.js";
import type { WireAwaited, WireChildrenResponse, WireLease, WireSaveResponse, WireStep, WireTarget } from "../wire.js";
import { LOST } from "./lease.js";

// The transport also retries an exceeded quota. This limits how long the handler waits for that error.
const RETRY_MS = 1_000;

const REPORT_MS = 5_000;

/** What the requests need from their attempt. */
export interface RequestingAttempt {
  /** Creates its signal on first use, which most attempts never need. */
  controller: AbortController;
  abort(reason: StopReason): void;
  isWorkerStopping(): boolean;
  flushOutput(): Promise<void> | undefined;
}

/** Sends a handler's requests for its lease. Those that can suspend the job are sent one at a time, in order. */
export class LeaseRequests {
  readonly jobId: string;
  /** The job's fairness key, or empty. */
  readonly key: string;
  readonly #transport: Transport;
  readonly #path: string;
  readonly #attempt: RequestingAttempt;
  #saveNumber: number;
  #lastChange: Promise<unknown> | undefined;
  #changes = 0;
  #isSuspending = false;
  #isSuspended = false;

  constructor(transport: Transport, job: WireLease, attempt: RequestingAttempt) {
    this.jobId = job.id;
    this.key = job.key ?? "";
    this.#transport = transport;
    this.#path = `/v1/leases/${job.lease}`;
    this.#saveNumber = Number(job.save_number ?? 0);
    this.#attempt = attempt;
  }

  get encoder(): Encoder {
    return this.#transport.encoder;
  }

  get signal(): AbortSignal {
    return this.#attempt.controller.signal;
  }

  /** Whether a suspension has ended the lease, so that no ack is sent. */
  get isSuspended(): boolean {
    return this.#isSuspended;
  }

  /** Whether a heartbeat can fail because of a suspension, whose response may still be in transit. */
  get mayBeSuspended(): boolean {
    return this.#isSuspending || this.#isSuspended;
  }

  /** Aborts the signal of a handler whose attempt ends, unless it is aborted already. */
  abortHandler(): void {
    this.#attempt.abort("SUSPENDED");
  }

  abortIfWorkerStopping(): void {
    if (this.#attempt.isWorkerStopping()) this.#attempt.abort("WORKER_STOPPING");
  }

  /** Throws `Suspended` if the job has to wait, as the request asks or for capacity. */
  async saveStep({ step, ...request }: { step?: WireStep }): Promise<WireSaveResponse> {
    const body = { ...request, step, number: ++this.#saveNumber };
    const encode = async (step: WireStep, text: string) => {
      const value = await this.encoder.encodeText(text, this.key, `${this.jobId}/${step.name}`);
      return { ...body, step: { ...step, value } };
    };
    const toBody = () => (step?.value && this.encoder.hasCodec ? encode(step, step.value) : body);
    const response = await this.#change<WireSaveResponse>("steps", toBody, ({ suspended }) => suspended);
    if (response.cancelling) this.#attempt.abort("CANCELLED");
    return response.step ? await this.encoder.decode(response, "value") : response;
  }

  /** Throws `Suspended` if the job has to wait for its children or for capacity. */
  runChildren(body: BodySource): Promise<WireChildrenResponse> {
    const endsLease = ({ state }: WireChildrenResponse) => state === "CHILDREN_SUSPENDED";
    return this.#change("children", () => body, endsLease);
  }

  /** Records in the job's history that its handler has caught an interruption. Tries once, and never throws. */
  async reportCaughtInterruption(): Promise<void> {
    const options = { body: {}, deadline: Deadline.forOneAttempt(REPORT_MS) };
    await this.#transport.request("POST", `${this.#path}/caught-interruption`, options).catch(() => {});
  }

  /** Reads steps or outcomes. Throws `CodecError` if a value or a result cannot be decoded. */
  async read<T extends object>(resource: string): Promise<T> {
    return this.encoder.decode(await this.#request<T>("GET", resource), "value", "result");
  }

  /** The handler cannot resume at this call, so a result that cannot be decoded throws only when it is used. */
  async readDependencies(): Promise<WireTarget[]> {
    const { dependencies = [] } = await this.#request<WireAwaited>("GET", "awaited");
    return this.encoder.tryDecode(dependencies, "result");
  }

  #change<T>(resource: string, toBody: () => object, endsLease: (response: T) => unknown): Promise<T> {
    const previous = this.#lastChange;
    const send = async () => {
      this.#changes++;
      try {
        // The previous change reports its error to its own caller.
        if (this.#changes > 1) await previous?.catch(() => {});
        const given = toBody();
        const body = given instanceof Promise ? await given : given;
        const output = this.#attempt.flushOutput();
        if (output) await output;
        this.#isSuspending = true;
        const response = await this.#request<T>("POST", resource, body);
        if (!endsLease(response)) return response;
        this.#isSuspended = true;
        this.#attempt.abort("SUSPENDED");
        throw new Suspended();
      } finally {
        this.#isSuspending = false;
        this.#changes--;
      }
    };
    const sent = send();
    this.#lastChange = sent;
    return sent;
  }

  // Sends a request at least once, and retries it until the handler should stop.
  async #request<T>(method: string, resource: string, body?: object): Promise<T> {
    if (this.#isSuspended) throw new Suspended();
    const { signal } = this;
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
    return this.signal.reason ?? new JobAbortedError(reason);
  }
}
