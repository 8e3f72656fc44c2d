import { describeError } from "../errors.js";
import type { Logger } from "../logger.js";
import { invalid } from "../validation.js";

/** The functions that a handler has passed to `onAttemptEnd`. */
export class Cleanups {
  readonly #jobId: string;
  readonly #logger: Logger;
  readonly #waiting: (() => unknown)[] = [];
  #running: Promise<void> | undefined;
  #isClosed = false;

  constructor(jobId: string, logger: Logger) {
    this.#jobId = jobId;
    this.#logger = logger;
  }

  add(cleanup: () => unknown): void {
    if (typeof cleanup !== "function") invalid("The argument of onAttemptEnd", "a function", cleanup);
    this.#waiting.push(cleanup);
    if (this.#isClosed) void this.run();
  }

  /** Runs the waiting functions one at a time, the last one first. Never throws. */
  run(): Promise<void> | undefined {
    if (this.#waiting.length > 0) this.#running = this.#runAfter(this.#running);
    return this.#running;
  }

  /** Like `run`. A function that is added later runs at once. */
  close(): Promise<void> | undefined {
    this.#isClosed = true;
    return this.run();
  }

  /** Like `result.finally(() => this[action]())`, with one promise instead of three if there is no cleanup. */
  after<T>(result: Promise<T>, action: "run" | "close"): Promise<T> {
    const settle = () => this[action]()?.then(() => result);
    return result.then(
      (value) => settle() ?? value,
      () => settle() ?? result,
    );
  }

  async #runAfter(earlier: Promise<void> | undefined): Promise<void> {
    await earlier;
    for (let cleanup = this.#waiting.pop(); cleanup; cleanup = this.#waiting.pop()) {
      try {
        await cleanup();
      } catch (error) {
        this.#logger.error(`A cleanup of job '${this.#jobId}' failed: ${describeError(error)}`);
      }
    }
  }
}
