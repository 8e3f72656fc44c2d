import type { IncomingMessage } from "node:http";
// Unlike the global functions, a test's fake timers do not replace these.
import { clearTimeout as clearRealTimeout, setImmediate, setTimeout } from "node:timers";
import { MAX_CALLS_PER_REQUEST } from "./contract.js";
import type { Deadline } from "./deadline.js";
import type { Endpoint } from "./endpoints.js";
import { SchedError } from "./errors.js";
import { EventParser, type HttpSender, RESPONSE_MS, readChunks, readJson } from "./http.js";
import { countThatFits, isSizeReset } from "./splitting.js";
import type { WireError } from "./wire.js";

// Further calls wait and share the next request, so requests grow with the load.
const CONCURRENT_REQUESTS = 2;

// A request that takes longer no longer counts, so that a slow call does not delay later calls.
const MAX_WAIT_MS = 10;

// After a node or a proxy has rejected a multicall, calls are sent alone for this long.
const ALONE_MS = 10_000;

/** One attempt at a call. */
export interface Call {
  method: string;
  /** With the query string. */
  path: string;
  body: string | undefined;
  callId: string | undefined;
  deadline: Deadline;
  signal: AbortSignal | undefined;
  prefersLeader: boolean;
}

interface WaitingCall {
  call: Call;
  /** The call's item in a multicall. */
  json: string;
  isSettled: boolean;
  resolve(response: unknown): void;
  reject(error: unknown): void;
  /** Runs if the caller gives up. */
  onAbandoned?: () => void;
}

interface Results {
  results: { index?: number; response?: unknown; error?: WireError }[];
}

/** What a multiplexer needs from its transport. */
export interface MultiplexerServices {
  http: HttpSender;
  sendAlone(call: Call): Promise<unknown>;
  onResponse(response: IncomingMessage, prefersLeader: boolean): unknown;
}

/**
 * Lets the concurrent calls to one node share requests. A call without company takes its own route. Each call gets the
 * response or the error that it would get alone, so its caller retries it in the same way.
 */
export class Multiplexer {
  readonly #endpoint: Endpoint;
  readonly #services: MultiplexerServices;
  #waiting: WaitingCall[] = [];
  #requests = 0;
  #isScheduled = false;
  #aloneUntil = -Infinity;

  constructor(endpoint: Endpoint, services: MultiplexerServices) {
    this.#endpoint = endpoint;
    this.#services = services;
  }

  /** Returns the call's response. */
  send(call: Call): Promise<unknown> {
    if (performance.now() < this.#aloneUntil) return this.#services.sendAlone(call);
    return new Promise((resolve, reject) => {
      call.signal?.throwIfAborted();
      this.#waiting.push(waitFor(call, resolve, reject));
      this.#scheduleSending();
    });
  }

  #scheduleSending(): void {
    if (this.#isScheduled || this.#waiting.length === 0) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#waiting = this.#waiting.filter(({ isSettled }) => !isSettled);
      while (this.#waiting.length > 0 && this.#requests < CONCURRENT_REQUESTS) {
        void this.#sendCounted(this.#waiting.splice(0, countThatFits(this.#waiting, MAX_CALLS_PER_REQUEST)));
      }
    });
  }

  async #sendCounted(calls: WaitingCall[]): Promise<void> {
    let isCounted = true;
    const release = () => {
      if (isCounted) this.#requests--;
      isCounted = false;
      this.#scheduleSending();
    };
    this.#requests++;
    const timer = setTimeout(release, MAX_WAIT_MS);
    const isShared = calls.length > 1 && performance.now() >= this.#aloneUntil;
    await (isShared ? this.#sendShared(calls, release) : this.#sendEachAlone(calls));
    clearRealTimeout(timer);
    release();
  }

  async #sendEachAlone(calls: WaitingCall[]): Promise<void> {
    const open = calls.filter(({ isSettled }) => !isSettled);
    await Promise.all(open.map(({ call, resolve, reject }) => this.#services.sendAlone(call).then(resolve, reject)));
  }

  async #sendShared(calls: WaitingCall[], onResults: () => void): Promise<void> {
    const body = `{"calls":[${calls.map(({ json }) => json).join(",")}]}`;
    const ending = new AbortController();
    const onAbandoned = () => calls.every(({ isSettled }) => isSettled) && ending.abort();
    for (const each of calls) each.onAbandoned = onAbandoned;

    // The node's keep-alive comments would keep the socket from timing out.
    const silence = setTimeout(() => {
      for (const each of calls) each.reject(new Error("timeout"));
      ending.abort();
    }, RESPONSE_MS);
    let status = 0;
    try {
      const options = { method: "POST", timeout: RESPONSE_MS, signal: ending.signal };
      const response = await this.#services.http.send(this.#endpoint, "/v1/multicall", options, body);
      status = response.statusCode ?? 0;
      if (status !== 200) await readJson(this.#endpoint, response);
      this.#services.onResponse(
        response,
        calls.some(({ call }) => call.prefersLeader),
      );
      await readResults(response, calls, () => {
        silence.refresh();
        onResults();
      });
      if (calls.some(({ isSettled }) => !isSettled)) throw new Error("the response has no result");
    } catch (error) {
      // After a rejection by a proxy or by an older node, the calls may succeed alone.
      const isRejected = status >= 400 && status < 500 && error instanceof SchedError && !error.transient;
      if (isRejected || isSizeReset(body, error)) this.#aloneUntil = performance.now() + ALONE_MS;
      if (isRejected) void this.#sendEachAlone(calls);
      else for (const each of calls) each.reject(error);
    } finally {
      clearRealTimeout(silence);
    }
  }
}

// A call also times out and is aborted while it waits, and without affecting the other calls of its request.
function waitFor(call: Call, resolve: (response: unknown) => void, reject: (error: unknown) => void): WaitingCall {
  const { method, path, body, callId, deadline, signal } = call;
  const settling = (settle: (value: unknown) => void) => (value: unknown) => {
    waiting.isSettled = true;
    clearTimeout(timer);
    signal?.removeEventListener("abort", abandon);
    settle(value);
  };
  const abandon = (cause: unknown) => {
    waiting.reject(cause);
    waiting.onAbandoned?.();
  };
  const fields = `${callId ? `,"number":"${callId}"` : ""}${body === undefined ? "" : `,"request":${body}`}`;
  const json = `{"method":${JSON.stringify(`${method} ${path}`)}${fields}}`;
  const waiting: WaitingCall = { call, json, isSettled: false, resolve: settling(resolve), reject: settling(reject) };
  const timer = deadline.startTimer(abandon);
  signal?.addEventListener("abort", abandon);
  return waiting;
}

function readResults(response: IncomingMessage, calls: WaitingCall[], onResults: () => void): Promise<void> {
  const events = new EventParser();
  return readChunks(response.setEncoding("utf8"), (text: string) => {
    try {
      for (const { results } of events.parse<Results>(text)) {
        for (const { index = 0, response, error } of results) {
          if (error) calls[index]?.reject(new SchedError(error));
          else calls[index]?.resolve(response);
        }

        onResults();
      }
    } catch (error) {
      response.destroy(error as Error);
    }
  });
}
