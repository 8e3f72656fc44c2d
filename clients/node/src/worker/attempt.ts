import { CodecError, KeyDeletedError } from "../codec.js";
import { MAX_RESULT_BYTES } from "../contract.js";
import type { ErrorSource } from "../encoder.js";
import {
  ClientFail,
  describeError,
  Fail,
  findChildFailure,
  JobAbortedError,
  messageOf,
  RateLimited,
  Snooze,
  type StopReason,
  UnreadableState,
} from "../errors.js";
import { decodePayload, encodeResult } from "../json.js";
import { runWithMiddleware } from "../middleware.js";
import { traceRun } from "../tracing.js";
import { milliseconds } from "../validation.js";
import type { WireAck, WireLease } from "../wire.js";
import type { AckBatcher } from "./ack-batcher.js";
import { AttemptContext } from "./attempt-context.js";
import { AttemptScope } from "./attempt-scope.js";
import { Cleanups } from "./cleanups.js";
import type { Handler, JobContext } from "./context.js";
import type { DeadlockDetector } from "./deadlock-detector.js";
import { CallGuard } from "./guard.js";
import type { KeepAliveThread } from "./keep-alive-thread.js";
import { Lease } from "./lease.js";
import { LeaseRequests } from "./lease-requests.js";
import { JobOutput } from "./output.js";
import type { WorkerServices } from "./settings.js";
import { probeThreadPool } from "./thread-pool.js";
import { truncate } from "./truncate.js";

// A heartbeat reports a run timeout as a cancellation, and the cluster's timer starts slightly before the worker's.
const TIMEOUT_SKEW_MS = 1_000;

export interface AttemptServices extends WorkerServices {
  acks: Pick<AckBatcher, "tryAck">;
  thread: KeepAliveThread;
  deadlockDetector: DeadlockDetector;
  /** Whether the worker has been told to stop. A drain does not count, because it interrupts nothing. */
  isStopping(): boolean;
  /** Reports a handler whose work outlasted its signal. `settled` resolves if that work ever finishes. */
  onLostSlot(job: WireLease, problem: string, settled: Promise<unknown>): void;
}

/** Runs the handler of one leased job and acks the outcome. */
export class Attempt {
  readonly #services: Omit<AttemptServices, "thread">;
  readonly #job: WireLease;
  readonly #queue: string;
  readonly #lease: Lease;
  readonly #output: JobOutput;
  readonly #requests: LeaseRequests;
  readonly #cleanups: Cleanups;
  readonly #controller = new AbortController();
  readonly #scope = new AttemptScope((error, origin) => this.#onUncaught(error, origin));
  /** Set if the handler has not written the error of its ack. */
  #errorSource: { ack: WireAck; source: ErrorSource } | undefined;
  #onAbort: (() => void) | undefined;
  #abortReason: Error | undefined;
  #isLeftToExpire = false;
  #isAcknowledged = false;
  #hasCaughtInterruption = false;

  constructor(services: Omit<AttemptServices, "thread">, queue: string, job: WireLease) {
    this.#services = services;
    this.#job = job;
    this.#queue = queue;
    const deadline = performance.now() + runTimeoutMs(job);
    const abort = (reason: StopReason) => {
      const isTimeout = reason === "CANCELLED" && performance.now() > deadline - TIMEOUT_SKEW_MS;
      this.abort(isTimeout ? "RUN_TIMEOUT" : reason);
    };
    this.#cleanups = new Cleanups(job.id, services.logger);
    this.#output = new JobOutput(services, job);
    this.#requests = new LeaseRequests(services.transport, job, {
      controller: this.#controller,
      abort,
      isWorkerStopping: () => services.isStopping(),
      flushOutput: () => this.#output.flush(),
    });
    this.#lease = new Lease(services, job, (reason) => {
      if (!this.#requests.mayBeSuspended) abort(reason);
    });
  }

  /**
   * Sends the output and the ack. Returns false if the lease is left to expire, as if the worker had been killed. A
   * release waits for `pollEnded`, because a poll in progress would take the job again. Never throws.
   */
  async acknowledge(ack: WireAck, pollEnded: () => Promise<unknown>): Promise<boolean> {
    const output = this.#output.close();
    if (output) await output;
    const stored = "success" in ack ? ack : await this.#encodeError(ack);
    if ("release" in ack && !this.#requests.isSuspended) await pollEnded();
    if (this.#requests.isSuspended || this.#isLeftToExpire) {
      this.#lease.stopHeartbeats();
      this.#isAcknowledged = !this.#isLeftToExpire;
    } else {
      this.#isAcknowledged = await this.#lease.ack(stored, this.#services.acks, this.#services.isStopping);
    }

    if (this.#isAcknowledged && this.#hasCaughtInterruption) await this.#requests.reportCaughtInterruption();
    return this.#isAcknowledged;
  }

  /** Asks a running handler to stop. Only the first reason counts. */
  abort(reason: StopReason): void {
    this.#abort(new JobAbortedError(reason));
  }

  /** Runs the handler, and returns its outcome. Never throws. */
  async execute(): Promise<WireAck> {
    const handler = this.#services.handlers.get(this.#job.type);
    if (this.#job.cancelling) return { fail: "The job was cancelled before it started." };
    if (!handler) return { unsupported_type: true };

    const { stopGraceMs } = this.#services.settings;
    const timeoutMs = runTimeoutMs(this.#job);
    const timers = timeoutMs === Infinity ? [] : [setTimeout(() => this.abort("RUN_TIMEOUT"), timeoutMs)];
    let abandon: (ack: undefined) => void;
    this.#onAbort = () => timers.push(setTimeout(() => abandon(undefined), stopGraceMs));
    const settled = this.#scope.run(() => this.#invoke(handler));
    const ack = await new Promise<WireAck | undefined>((resolve, reject) => {
      abandon = resolve;
      settled.then(resolve, reject);
    });
    this.#onAbort = undefined;
    for (const timer of timers) clearTimeout(timer);
    if (ack) {
      if (this.#stopReason === "RUN_TIMEOUT") this.#checkThreadPool();
      return ack;
    }

    void this.#scope.run(() => this.#cleanups.close());

    // After an uncaught exception, the handler most likely waits for the callback that threw it, and holds nothing.
    if (!this.#stopReason) return { retry: truncate(messageOf(this.#abortReason)) };

    this.#services.onLostSlot(this.#job, "ignored its signal", settled);
    if (this.#stopReason === "WORKER_STOPPING") {
      // A released job runs again immediately, and only the exit of the process stops this handler.
      this.#isLeftToExpire = !this.#services.settings.ownsProcess;
      return { release: true };
    }

    return { retry: `${messageOf(this.#abortReason)} The handler did not stop within ${stopGraceMs} ms.` };
  }

  async #encodeError(ack: WireAck): Promise<WireAck> {
    const source = this.#errorSource?.ack === ack ? this.#errorSource.source : "handler";
    const encode = (error: string) => this.#requests.encoder.encodeError(error, this.#requests.key, source);
    if ("retry" in ack) return { retry: await encode(ack.retry) };
    if ("fail" in ack) return { fail: await encode(ack.fail) };
    if ("unreadable_payload" in ack) return { unreadable_payload: await encode(ack.unreadable_payload) };
    if (!("rate_limited" in ack)) return ack;
    return { rate_limited: { ...ack.rate_limited, message: await encode(ack.rate_limited.message) } };
  }

  #onInterruptionCaught(): void {
    if (this.#hasCaughtInterruption) return;
    this.#hasCaughtInterruption = true;
    if (this.#isAcknowledged) void this.#requests.reportCaughtInterruption();
    this.#services.logger.warn(
      `The handler of job '${this.#job.id}' went on after a suspension or a stop, so its error handling may have run ` +
        "although nothing had failed. In a catch block, call job.signal.throwIfAborted() first.",
    );
  }

  #abort(reason: Error): void {
    if (!this.#onAbort || this.#abortReason) return;
    this.#abortReason = reason;
    this.#onAbort();

    // The signal's listeners are the handler's code.
    this.#scope.run(() => this.#controller.abort(reason));
  }

  #onUncaught(error: unknown, origin: NodeJS.UncaughtExceptionOrigin): void {
    const description = describeError(error);
    this.#services.logger.error(`Job '${this.#job.id}' caused an ${origin}: ${description}`);
    if (origin === "uncaughtException") this.#abort(new Error(`Uncaught exception in a callback: ${description}`));
  }

  get #stopReason(): StopReason | undefined {
    return (this.#abortReason as JobAbortedError | undefined)?.reason;
  }

  // A handler can return on its signal and leave a blocked thread behind. Once all threads are blocked, later jobs time
  // out too, and only a restart helps.
  #checkThreadPool(): void {
    const { onLostSlot, settings } = this.#services;
    const probe = probeThreadPool();
    const report = () => onLostSlot(this.#job, "timed out, and the thread pool of Node.js stayed full", probe);
    const timer = setTimeout(report, settings.stopGraceMs).unref();
    void probe.then(() => clearTimeout(timer));
  }

  async #invoke(handler: Handler<unknown, unknown>): Promise<WireAck> {
    const cleanups = this.#cleanups;
    let stopObserving: (() => void) | undefined;
    try {
      const { middleware, deadlockDetector } = this.#services;
      const { encoder, key } = this.#requests;
      if (encoder.hasCodec) {
        await encoder.decode(this.#job, "payload", "parent_result");
        if (this.#abortReason) throw this.#abortReason;
      }

      const guard = new CallGuard(this.#requests, () => this.#onInterruptionCaught());
      const job = this.#context(guard);
      const start = () => handler(decodePayload(this.#job), job);
      const call = () => cleanups.after(guard.runHandler(start), "run");
      const supervised = () => guard.supervise(() => runWithMiddleware(middleware, job, call));
      const run = () => cleanups.after(supervised(), "close");
      stopObserving = deadlockDetector.observe(job, this.#scope.waits);
      const result = encodeResult(await traceRun(this.#job, this.#queue, run, () => this.#requests.isSuspended));
      return { success: result && this.#limit(encoder.hasCodec ? await encoder.encodeText(result, key) : result) };
    } catch (error) {
      if (error instanceof CodecError) return this.#from("codec", this.#ackOfCodecError(error));
      const failure = findChildFailure(error);
      if (failure) {
        return { fail: truncate(error === failure ? failure.message : `${messageOf(error)}\n${failure.message}`) };
      }

      if (error instanceof UnreadableState) {
        this.#services.logger.error(`Job '${this.#job.id}' waits for another build. ${error.message}`);
        return this.#from("client", { unreadable_payload: truncate(error.message) });
      }

      if (error instanceof Snooze) return { snooze: error.delay };
      if (error instanceof RateLimited) {
        const pause = { retry_after: `${error.retryAfterMs}ms`, whole_queue: error.wholeQueue };
        return { rate_limited: { ...pause, message: truncate(error.reason) } };
      }

      if (error instanceof ClientFail) return this.#from("client", { fail: truncate(error.message) });
      if (error instanceof Fail) {
        return { fail: truncate((typeof error.message === "string" && error.message) || describeError(error)) };
      }

      // The ack of a suspended job is never sent.
      if (this.#requests.isSuspended || this.#stopReason === "WORKER_STOPPING") return { release: true };

      const isAbort = this.#abortReason && error instanceof Error && error.name === "AbortError";
      const description = isAbort ? messageOf(this.#abortReason) : describeError(error);
      this.#services.logger.warn(`Attempt ${this.#job.attempt} of job '${this.#job.id}' failed: ${description}`);

      // The stop signal can also have reached the handler's child processes or closed its connections.
      return this.#services.isStopping() && !this.#abortReason ? { release: true } : { retry: truncate(description) };
    } finally {
      stopObserving?.();
    }
  }

  #from(source: ErrorSource, ack: WireAck): WireAck {
    this.#errorSource = { ack, source };
    return ack;
  }

  #ackOfCodecError({ message, cause, operation }: CodecError): WireAck {
    this.#services.logger.error(`Job '${this.#job.id}': ${message}`);
    if (cause instanceof KeyDeletedError) return { fail: truncate(message) };
    return operation === "decode" ? { unreadable_payload: truncate(message) } : { retry: truncate(message) };
  }

  // Leaves an oversized result just long enough for the cluster to mark it as truncated.
  #limit(result: string): string {
    const bytes = Buffer.byteLength(result);
    if (bytes > MAX_RESULT_BYTES) {
      this.#services.logger.warn(
        `The result of job '${this.#job.id}' has ${bytes} bytes, but the limit is ${MAX_RESULT_BYTES}, so it cannot ` +
          "be read. Return a reference.",
      );
    }

    return truncate(result, MAX_RESULT_BYTES + 1);
  }

  #context(guard: CallGuard): JobContext {
    const [lease, output, cleanups] = [this.#lease, this.#output, this.#cleanups];
    const parts = { guard, requests: this.#requests, lease, output, cleanups, logger: this.#services.logger };
    return new AttemptContext(this.#job, this.#queue, parts);
  }
}

export function runTimeoutMs({ run_timeout: timeout }: WireLease): number {
  // A lease that is about to expire can have a negative remaining time, which the API writes as "none".
  return timeout === undefined ? Infinity : timeout === "none" ? 0 : milliseconds(timeout, "run_timeout");
}
