import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";

type OnUncaught = (error: unknown, origin: NodeJS.UncaughtExceptionOrigin) => void;

const currentListener = new AsyncLocalStorage<OnUncaught>();

/**
 * The asynchronous context of one attempt. What its code stores in an `AsyncLocalStorage` reaches no other attempt, and
 * what its timers, listeners and promises throw goes to `onUncaught` instead of ending the process.
 */
export class AttemptScope {
  readonly #resource: AsyncResource;

  constructor(onUncaught: OnUncaught) {
    if (!process.listeners("uncaughtExceptionMonitor").includes(claimError)) {
      process.on("uncaughtExceptionMonitor", claimError);
      guardMicrotasks();
    }

    this.#resource = currentListener.run(onUncaught, () => new AsyncResource("schedclient.attempt"));
  }

  run<T>(operation: () => T): T {
    return this.#resource.runInAsyncScope(operation);
  }
}

export function isInAttempt(): boolean {
  return currentListener.getStore() !== undefined;
}

// A permanent listener for "uncaughtException" would also keep the application's own errors from ending the process.
function claimError(): void {
  const listener = currentListener.getStore();
  if (listener) process.once("uncaughtException", listener);
}

// Node.js leaves a microtask's context before it reports the error, so `claimError` could not tell whose it is.
function guardMicrotasks(): void {
  const queue = globalThis.queueMicrotask;
  globalThis.queueMicrotask = (callback) => {
    const listener = currentListener.getStore();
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
