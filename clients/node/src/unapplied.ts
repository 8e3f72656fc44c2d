import type { Logger } from "./logger.js";

// An application may load for this long between its declarations and the start of its worker.
const GRACE_MS = 10_000;

/** Warns about a client's declarations if no worker starts soon after them, or before the process exits. */
export class UnappliedDeclarations {
  /** Set by the test mode, because tests import declarations without applying them. */
  static isSilenced = false;

  readonly #logger: Logger;
  #subjects: string[] = [];
  #timer: NodeJS.Timeout | undefined;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  add(subject: string): void {
    if (this.#subjects.push(subject) > 1) return;
    this.#timer = setTimeout(this.#warn, GRACE_MS).unref();
    process.on("exit", this.#warn);
  }

  clear(): void {
    this.#subjects = [];
    clearTimeout(this.#timer);
    process.off("exit", this.#warn);
  }

  readonly #warn = (): void => {
    const [first, ...others] = this.#subjects;
    this.clear();
    if (UnappliedDeclarations.isSilenced) return;
    this.#logger.warn(
      `This process runs no worker, so it has not applied ${first}` +
        `${others.length > 0 ? ` or ${others.length} more` : ""}. Only a worker applies declarations. To create a ` +
        "schedule at run time, use sched.putSchedule().",
    );
  };
}
