import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";

type OnUncaught = (error: unknown, origin: NodeJS.UncaughtExceptionOrigin) => void;

/** A handler's wait for the jobs at a path. */
export interface Wait {
  jobsPath: string;
  startedAt: number;
}

// Each further storage would slow down every promise of the process.
const currentScope = new AsyncLocalStorage<AttemptScope>();

/**
 * The asynchronous context of one attempt. What its code stores in an `AsyncLocalStorage` reaches no other attempt, and
 * what its timers, listeners and promises throw goes to `onUncaught` instead of ending the process.
 */
export class AttemptScope {
  readonly onUncaught: OnUncaught;
  readonly waits = new Set<Wait>();
  readonly #resource: AsyncResource;

  constructor(onUncaught: OnUncaught) {
    if (!process.listeners("uncaughtExceptionMonitor").includes(claimError)) {
      process.on("uncaughtExceptionMonitor", claimError);
      guardMicrotasks();
    }

    this.onUncaught = onUncaught;
    this.#resource = currentScope.run(this, () => new AsyncResource("schedclient.attempt"));
  }

  run<T>(operation: () => T): T {
    return this.#resource.runInAsyncScope(operation);
  }
}

export function isInAttempt(): boolean {
  return currentScope.getStore() !== undefined;
}

/** Records that the calling handler, if any, waits for the jobs at the path. The returned function ends the wait. */
export function beginWait(jobsPath: string): () => void {
  const waits = currentScope.getStore()?.waits;
  const wait = { jobsPath, startedAt: performance.now() };
  waits?.add(wait);
  return () => waits?.delete(wait);
}

// A permanent listener for "uncaughtException" would also keep the application's own errors from ending the process.
function claimError(): void {
  const listener = currentScope.getStore()?.onUncaught;
  if (listener) process.once("uncaughtException", listener);
}

// Node.js leaves a microtask's context before it reports the error, so `claimError` could not tell whose it is.
function guardMicrotasks(): void {
  const queue = globalThis.queueMicrotask;
  globalThis.queueMicrotask = (callback) => {
    const listener = currentScope.getStore()?.onUncaught;
    if (!listener || typeof callback !== "function") return queue(callback);
    queue(() => {
      try {
        callback();
      } catch (error) {
        listener(error, "uncaughtException");
      }
    });
  };
}
