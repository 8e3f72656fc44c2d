import { constants } from "node:os";
import { describeError, messageOf } from "../errors.js";
import type { Logger } from "../logger.js";
import { isInAttempt } from "./attempt-scope.js";
import { killProcessIfExitHangs } from "./thread-pool.js";
import type { Worker } from "./worker.js";

// npx and npm forward Ctrl-C to a process that has also received it from the terminal.
const REPEATED_SIGNAL_MS = 1_000;

// EX_SOFTWARE, as in the Python client.
const LOST_SLOTS_EXIT_CODE = 70;

/** Ties the process to a worker. It exits explicitly, because hung handlers would keep it alive. */
export async function runAsProcess(worker: Worker, logger: Logger): Promise<never> {
  killProcessIfExitHangs();
  let first: { signal: string; at: number } | undefined;
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.on(signal, () => {
      if (first?.signal === signal && performance.now() - first.at < REPEATED_SIGNAL_MS) return;
      if (first) process.exit(128 + constants.signals[signal]);
      first = { signal, at: performance.now() };
      logger.info("Waiting for running jobs to finish. Press Ctrl-C again to exit immediately.");
      void worker.stop();
    });
  }

  // Node.js loses the context of some errors, such as a shared emitter's, so that no attempt's scope receives them.
  process.on("uncaughtException", (error) => {
    if (!isInAttempt()) logger.error(`Uncaught exception: ${describeError(error)}`);
  });
  process.on("unhandledRejection", (error) => logger.error(`Unhandled promise rejection: ${describeError(error)}`));
  logger.info("Polling for jobs. Press Ctrl-C to stop.");
  try {
    await worker.done;
  } catch (error) {
    logger.error(messageOf(error));
    process.exit(LOST_SLOTS_EXIT_CODE);
  }

  process.exit(0);
}
