import type { JobState, WaitOptions, WatchOptions } from "./handle.js";
import type { Transport } from "./transport.js";
import { waitUntil, watchUntil } from "./waiting.js";
import type { WireBatch } from "./wire.js";

export type BatchState = "OPEN" | "CLOSED" | "DONE" | "BATCH_CANCELLED";

/** A snapshot of a batch. */
export interface BatchInfo {
  name: string;
  state: BatchState;
  /** The number of jobs, including their follow-ups. */
  jobs: number;
  /** The number of waiting or running jobs. */
  unfinished: number;
  /** The number of finished jobs, by state. */
  counts: Partial<Record<JobState, number>>;
  /** Whether the batch is done or cancelled. */
  finished: boolean;
  /** Whether the batch has failed, so that its `onSuccess` job is not submitted. */
  failed: boolean;
  /** The IDs of up to 100 jobs that wait for the batch. Only from `get`. */
  awaitedBy: string[];
}

/** A group of jobs. To add a job, submit it with the options `batch` and `id`. */
export class Batch {
  readonly name: string;
  readonly #transport: Transport;
  readonly #path: string;
  readonly #readyJobsPath: string;

  constructor(transport: Transport, name: string) {
    this.name = name;
    this.#transport = transport;
    this.#path = `/v1/batches/${encodeURIComponent(name)}`;
    this.#readyJobsPath = `/v1/jobs?batch=${encodeURIComponent(name)}&states=READY`;
  }

  /** Reads the batch's current state. */
  async get(): Promise<BatchInfo> {
    return infoOf(await this.#transport.request("GET", this.#path));
  }

  /** Closes the batch, so that it becomes `DONE` when its last job finishes. Await all submissions first. */
  async close(): Promise<BatchInfo> {
    return infoOf(await this.#transport.request("POST", `${this.#path}:close`, { body: {} }));
  }

  /** Closes the batch, cancels its jobs and drops its follow-ups. */
  async cancel(): Promise<BatchInfo> {
    return infoOf(await this.#transport.request("POST", `${this.#path}:cancel`, { body: {} }));
  }

  /** Waits until the batch is done or cancelled. */
  async wait(options: WaitOptions = {}): Promise<BatchInfo> {
    const subject = `Batch '${this.name}'`;
    return infoOf(await waitUntil(this.#transport, subject, this.#path, isFinal, options, this.#readyJobsPath));
  }

  /** Yields the current state and then its changes, until the batch is done or cancelled. */
  async *watch(options: WatchOptions = {}): AsyncGenerator<BatchInfo, void> {
    const updates = watchUntil(this.#transport, this.#path, isFinal, options, this.#readyJobsPath);
    for await (const batch of updates) yield infoOf(batch);
  }
}

function isFinal({ state }: WireBatch): boolean {
  return state === "DONE" || state === "BATCH_CANCELLED";
}

function infoOf(batch: WireBatch): BatchInfo {
  return {
    name: batch.name,
    state: batch.state,
    jobs: Number(batch.jobs ?? 0),
    unfinished: Number(batch.unfinished ?? 0),
    finished: isFinal(batch),
    counts: Object.fromEntries((batch.finished ?? []).map(({ state, count }) => [state, Number(count ?? 0)])),
    failed: batch.failed ?? false,
    awaitedBy: batch.awaited_by ?? [],
  };
}
