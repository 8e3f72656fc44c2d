// The rules that steps and groups of children share. See docs/reference/state-machine.md#steps.
import { inspect } from "node:util";
import { CodecError } from "../codec.js";
import { ClientFail, Fail, type JobAbortedError, Suspended, UnreadableState } from "../errors.js";
import type { LeaseRequests } from "./lease-requests.js";

const MAX_NAME_CHARS = 128;

/** A promise that reports when it is awaited, and whose rejection never ends the process. */
class ObservedPromise<T> extends Promise<T> {
  static override readonly [Symbol.species] = Promise;
  #onAwait: (() => void) | undefined;

  static of<T>(result: Promise<T>, onAwait: () => void): Promise<T> {
    const promise = new ObservedPromise<T>((resolve) => resolve(result));
    promise.catch(() => {});
    promise.#onAwait = onAwait;
    return promise;
  }

  // biome-ignore lint/suspicious/noThenProperty: `await` calls this method on a subclass of Promise.
  override then<Value = T, Fallback = never>(
    onValue?: ((value: T) => Value | PromiseLike<Value>) | null,
    onError?: ((error: unknown) => Fallback | PromiseLike<Fallback>) | null,
  ): Promise<Value | Fallback> {
    this.#onAwait?.();
    return super.then(onValue, onError);
  }
}

/**
 * Admits one step or group of an attempt at a time, and records the error that has ended the attempt: a permanent
 * mistake, a suspension, a stop, unreadable state or a rejected save. Catching that error changes nothing. After all
 * but the first, the job continues later. The handler's call then never settles, so that no catch block runs.
 */
export class CallGuard {
  readonly #lease: LeaseRequests;
  readonly #onCaught: () => void;
  readonly #names = new Set<string>();
  readonly #unawaited = new Set<{ name: string }>();
  #running: string | undefined;
  #thrown: string | undefined;
  #ending: { error: unknown } | undefined;
  #isClosed = false;
  #interrupt: (error: unknown) => void = () => {};

  /** `onCaught` is called if the handler goes on after an interruption, for example from a `Promise.race`. */
  constructor(lease: LeaseRequests, onCaught: () => void) {
    this.#onCaught = onCaught;
    this.#lease = lease;
  }

  /** Runs the middleware and the handler. If an error has ended the attempt, it replaces the handler's outcome. */
  async supervise<T>(handler: () => Promise<T>): Promise<T> {
    try {
      const result = await this.#untilInterrupted(handler);
      const name = this.#running ?? [...this.#unawaited][0]?.name;
      if (name !== undefined) this.fail(`The handler returned without awaiting '${name}'. Await each step and call.`);
      if (this.#ending) throw this.#ending.error;
      return result;
    } catch (error) {
      throw this.#ending ? this.#ending.error : error;
    } finally {
      this.#isClosed = true;
    }
  }

  /** Runs the handler inside its middleware, and rejects as soon as it is interrupted. */
  runHandler(handler: () => unknown): Promise<unknown> {
    return this.#untilInterrupted(handler, (error) => {
      if ((this.#isInterrupted || this.#lease.isSuspended) && !isInterruption(error)) this.#onCaught();
    });
  }

  /** Returns the same result, unless the call is interrupted. The attempt then ends, and the result never settles. */
  shield<T>(call: Promise<T>): Promise<T> {
    const interrupt = this.#interrupt;
    return call.catch((error) => {
      if (this.#lease.signal.aborted || error instanceof CodecError) this.#ending ??= { error };
      if (!this.#isInterrupted) throw error;
      this.#lease.abortHandler();
      interrupt(this.#ending?.error);
      return new Promise<never>(() => {});
    });
  }

  /** Runs a step or group. Unless it calls `finish`, only the same name may be tried again. */
  run<T>(name: string, call: () => Promise<T>): Promise<T> {
    return this.mustBeAwaited(name, this.#runAlone(name, call));
  }

  /** Returns the same result, but the job fails if the handler returns without having awaited it. */
  mustBeAwaited<T>(name: string, result: Promise<T>): Promise<T> {
    const call = { name };
    this.#unawaited.add(call);
    return ObservedPromise.of(this.shield(result), () => this.#unawaited.delete(call));
  }

  finish(name: string): void {
    this.#names.add(name);
    this.#thrown = undefined;
  }

  /** Fails the job permanently. */
  fail(message: string): never {
    this.end(new ClientFail(message));
  }

  /** Ends the attempt without counting it. */
  waitForAnotherBuild(message: string): never {
    this.end(new UnreadableState(message));
  }

  /** Ends the attempt with this error, unless another one has ended it. */
  end(error: unknown): never {
    this.#ending ??= { error };
    throw this.#ending.error;
  }

  /** Throws if the attempt has ended, or if the handler should stop. */
  check(): void {
    if (this.#ending) throw this.#ending.error;
    if (this.#isClosed) throw new Error("The handler has already returned. Await its steps and children before that.");
    if (this.#lease.signal.aborted) this.end(this.#lease.signal.reason);
  }

  /** Like `check`, for a step that has returned. If it was asked to stop, it may have caught that error. */
  checkAfterStep(): void {
    if ((this.#lease.signal.reason as JobAbortedError | undefined)?.reason === "WORKER_STOPPING") this.#onCaught();
    this.check();
  }

  /** Like `check`, but a stopping worker also releases the job, because no work would be lost. */
  checkAtSafePoint(): void {
    this.#lease.abortIfWorkerStopping();
    this.check();
  }

  get #isInterrupted(): boolean {
    return this.#ending !== undefined && !(this.#ending.error instanceof Fail);
  }

  // `onEnd` is called when `run` settles, with its error if it has one.
  #untilInterrupted<T>(run: () => T | Promise<T>, onEnd?: (error?: unknown) => void): Promise<T> {
    const outer = this.#interrupt;
    let isSettled = false;
    const restore = () => {
      if (!isSettled) this.#interrupt = outer;
      isSettled = true;
    };
    return new Promise<T>((resolve, reject) => {
      const interrupt = (error: unknown) => {
        restore();
        reject(error);
      };
      const onError = (error: unknown) => {
        onEnd?.(error);
        interrupt(error);
      };
      this.#interrupt = interrupt;
      promiseOf(run).then((value) => {
        onEnd?.();
        restore();
        resolve(value);
      }, onError);
    });
  }

  async #runAlone<T>(name: string, call: () => Promise<T>): Promise<T> {
    this.#admit(name);
    try {
      return await call();
    } finally {
      this.#running = undefined;
    }
  }

  #admit(name: string): void {
    this.checkAtSafePoint();
    if (typeof name !== "string" || name.length === 0 || name.length > MAX_NAME_CHARS) {
      this.fail(`The name of a step or group is ${inspect(name)}, but must have 1 to ${MAX_NAME_CHARS} characters.`);
    }

    if (this.#running !== undefined) {
      this.fail(
        `'${name}' started while '${this.#running}' was running. Steps, sleeps, waits for signals and groups of ` +
          "children run one at a time: await each before the next, and call it directly in the handler, not inside " +
          "a step. For parallel work, use runChildren().",
      );
    }

    for (const earlier of this.#unawaited) {
      this.fail(`'${name}' started although '${earlier.name}' was never awaited. Await each step and call.`);
    }

    if (this.#thrown !== undefined && this.#thrown !== name) {
      this.fail(
        `'${name}' started after '${this.#thrown}' had thrown an error, so a resume would run '${this.#thrown}' ` +
          "again. Catch the error inside the step, and return a value.",
      );
    }

    if (this.#names.has(name)) {
      this.fail(`The name '${name}' is used twice. Give each step and group its own name, such as 'page-7'.`);
    }

    [this.#running, this.#thrown] = [name, name];
  }
}

// As `async` would, but without wrapping the function's own promise.
function promiseOf<T>(run: () => T | Promise<T>): Promise<T> {
  try {
    return Promise.resolve(run());
  } catch (error) {
    return Promise.reject(error);
  }
}

function isInterruption(error: unknown): boolean {
  return error instanceof Suspended || (error instanceof Error && error.name === "AbortError");
}
