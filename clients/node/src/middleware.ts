import type { SubmitOptions } from "./options.js";
import type { JobContext } from "./worker/context.js";

/** A job that is about to be submitted. It has the options of its definition, overridden by those of the call. */
export type JobRequest = SubmitOptions & { type: string; queue: string; payload: unknown };

/**
 * Returns the job to submit, or throws to reject the call. It is synchronous, so that jobs keep their order. Options
 * that the returned job omits are taken from the definition.
 */
export type SubmitMiddleware = (job: JobRequest) => JobRequest;

/**
 * Runs around an attempt, and must call `next` once or throw. `next` runs the remaining middleware and the handler.
 * Middleware can replace the handler's error by throwing, but cannot suppress it or change the handler's result.
 */
export type RunMiddleware = (job: JobContext, next: () => Promise<unknown>) => unknown;

/** Runs `handler` inside the middleware, of which the first is the outermost. Returns the handler's result. */
export function runWithMiddleware(
  [middleware, ...inner]: readonly RunMiddleware[],
  job: JobContext,
  handler: () => Promise<unknown>,
): Promise<unknown> {
  return middleware ? runAround(middleware, job, () => runWithMiddleware(inner, job, handler)) : handler();
}

async function runAround(middleware: RunMiddleware, job: JobContext, next: () => Promise<unknown>): Promise<unknown> {
  let result: Promise<unknown> | undefined;
  let settled: Promise<unknown> | undefined;
  try {
    await middleware(job, () => {
      if (result) throw new Error("onRun called next() twice. To run the handler again, throw and let the job retry.");
      result = next();
      settled = result.catch(() => {});
      return result;
    });
  } finally {
    // The handler keeps its slot even if the middleware does not await it.
    await settled;
  }

  if (result) return result;
  throw new Error("onRun did not call next(), so the handler did not run. To fail the job permanently, throw Fail.");
}
