import { constants } from "node:os";
import { inspect } from "node:util";
import { messageOf } from "../errors.js";
import type { Logger } from "../logger.js";
import type { Worker } from "./worker.js";

/** Ties the process to a worker. It exits explicitly, because hung handlers would keep it alive. */
export async function runAsProcess(worker: Worker, logger: Logger): Promise<never> {
  let isStopping = false;
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.on(signal, () => {
      if (isStopping) process.exit(128 + constants.signals[signal]);
      isStopping = true;
      logger.info("Waiting for running jobs to finish. Press Ctrl-C again to exit immediately.");
      void worker.stop();
    });
  }

  // Otherwise an unhandled rejection in one handler would crash the worker and all its other jobs.
  process.on("unhandledRejection", (error) => logger.error(`Unhandled promise rejection: ${inspect(error)}`));
  logger.info("Polling for jobs. Press Ctrl-C to stop.");
  try {
    await worker.done;
  } catch (error) {
    logger.error(messageOf(error));
    process.exit(1);
  }

  process.exit(0);
}
