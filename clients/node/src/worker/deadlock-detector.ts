import { AsyncLocalStorage } from "node:async_hooks";
import type { Logger } from "../logger.js";
import type { WireJobSpec } from "../wire.js";
import type { JobContext } from "./context.js";

/** Identifies the running handler to the calls that it makes. */
export const currentHandler = new AsyncLocalStorage<HandlerCalls>();

/** Warns once per job type about handlers that wait for jobs which need the slots that these handlers occupy. */
export class DeadlockDetector {
  readonly #logger: Logger;
  readonly #concurrency: number;
  readonly #reportedTypes = new Set<string>();

  constructor(logger: Logger, concurrency: number) {
    this.#logger = logger;
    this.#concurrency = concurrency;
  }

  /** Runs a job's handler, and observes what it submits and waits for. */
  observe<T>(job: JobContext, handler: () => T): T {
    return currentHandler.run(new HandlerCalls(job, (awaited) => this.#report(job, awaited)), handler);
  }

  #report({ type, queue }: JobContext, awaited: string): void {
    if (this.#reportedTypes.has(type)) return;
    this.#reportedTypes.add(type);
    this.#logger.warn(
      `A handler of '${type}' waits for ${awaited}, which needs a slot of the handler's own queue '${queue}'. ` +
        `If all ${this.#concurrency} slots wait like this and no other worker has a free slot, the queue deadlocks. ` +
        "Use a follow-up job (onSuccess), or submit the awaited jobs to another queue.",
    );
  }
}

/** Receives the submissions and waits of one running handler. */
class HandlerCalls {
  readonly #queue: string;
  readonly #batchesInOwnQueue: Set<string | undefined>;
  readonly #report: (awaited: string) => void;

  constructor(job: JobContext, report: (awaited: string) => void) {
    this.#queue = job.queue;
    this.#batchesInOwnQueue = new Set([job.batch]);
    this.#report = report;
  }

  recordSubmission({ queue, batch }: WireJobSpec): void {
    if (queue === this.#queue) this.#batchesInOwnQueue.add(batch);
  }

  checkJobWait({ id, queue }: { id: string; queue: string }): void {
    if (queue === this.#queue) this.#report(`job '${id}'`);
  }

  checkBatchWait(name: string): void {
    if (this.#batchesInOwnQueue.has(name)) this.#report(`batch '${name}'`);
  }
}
