import { randomFillSync } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { CaFile } from "./ca-file.js";
import { NON_IDEMPOTENT_ROUTES, NOT_APPLIED_REASONS } from "./contract.js";
import { Credentials, TokenError } from "./credentials.js";
import { Deadline } from "./deadline.js";
import { Encoder } from "./encoder.js";
import { type Endpoint, Endpoints } from "./endpoints.js";
import { messageOf, SchedError, UNAVAILABLE } from "./errors.js";
import { EventParser, HttpSender, RESPONSE_MS, readJson, tooLarge } from "./http.js";
import { type Call, Multiplexer } from "./multicall.js";
import { proxySafe } from "./paths.js";
import { type BodySource, MAX_RESETS, mayBeSizeReset } from "./splitting.js";
import type { WorkerServices } from "./worker/settings.js";

// A larger call gains little from sharing a request.
const MAX_SHARED_LENGTH = 16 << 10;

// A stream without any data for this long is opened again, in case its connection is dead.
const STREAM_IDLE_MS = 60_000;

const DECLARE_ORDERING = "/v1/queues:declare-ordering";

// Ordered queues are declared again after this long, because an operator can delete an empty queue.
const ORDERING_MS = 10_000;

const NON_IDEMPOTENT = new RegExp(`^(${NON_IDEMPOTENT_ROUTES.join("|")})$`);

const NO_CODEC = new Encoder();

const UNAUTHENTICATED = 16;

const NOT_CONNECTED = ["ECONNREFUSED", "ENOTFOUND", "EAI_AGAIN"];
const UNTRUSTED = /SELF_SIGNED_CERT|UNABLE_TO_VERIFY_LEAF_SIGNATURE|UNABLE_TO_GET_ISSUER_CERT|CERT_SIGNATURE_FAILURE/;

export interface TransportSettings {
  urls: readonly string[];
  token: string | undefined;
  caFile: string | undefined;
  namespace: string | undefined;
  timeoutMs: number;
  encoder?: Encoder;
}

export interface RequestOptions {
  /** Set if other requests of the same call may repeat this one's items. */
  callId?: string;
  /** A value to serialize, or a function that returns the JSON text for each attempt. */
  body?: object | BodySource | undefined;
  /** Default: the client's timeout. */
  deadline?: Deadline;
  /** How long the node may hold a long poll. */
  waitMs?: number;
  /** Never shares a request with other calls. A long poll never does. */
  isAlone?: boolean;
  /** Repeats the request after a lost response even if its route is not idempotent. */
  alwaysRetry?: boolean;
  /** Goes directly to a reachable leader even if its URL is not configured. Only for requests that may be repeated. */
  prefersLeader?: boolean;
  signal?: AbortSignal | undefined;
}

/** Sends HTTP API requests, and retries transient failures on other nodes. */
export class Transport {
  /** In test mode, it answers the requests of all clients instead of a cluster. */
  static standIn:
    | ((transport: Transport, method: string, path: string, body?: RequestOptions["body"]) => unknown)
    | undefined;

  /** What the test mode needs to run the jobs that it receives through this transport. */
  client!: Pick<WorkerServices, "handlers" | "middleware" | "logger">;
  readonly endpoints: Endpoints;
  readonly credentials: Credentials;
  readonly timeoutMs: number;
  /** Undefined for the CAs of Node.js. */
  readonly caFile: CaFile | undefined;
  /** The ordering of each declared queue. */
  readonly orderings = new Map<string, string>();
  readonly namespace: string | undefined;
  readonly #orderingDue = new Map<string, number>();
  readonly #encoder: Encoder;
  readonly #http: HttpSender;
  readonly #multiplexers = new WeakMap<Endpoint, Multiplexer>();

  constructor(settings: TransportSettings) {
    this.caFile = settings.caFile ? new CaFile(settings.caFile) : undefined;
    this.endpoints = new Endpoints(settings.urls, this.caFile);
    this.timeoutMs = settings.timeoutMs;
    this.credentials = new Credentials(settings.token);
    this.namespace = settings.namespace;
    this.#encoder = settings.encoder ?? NO_CODEC;
    this.#http = new HttpSender(this.endpoints, this.credentials);
  }

  /** The test mode records jobs as they are. */
  get encoder(): Encoder {
    return Transport.standIn ? NO_CODEC : this.#encoder;
  }

  async request<T>(method: string, path: string, options: RequestOptions = {}): Promise<T> {
    if (Transport.standIn) return Transport.standIn(this, method, path, options.body) as T;
    const { deadline = Deadline.after(this.timeoutMs), waitMs = 0, prefersLeader = false, signal } = options;
    if (this.orderings.size > 0 && method !== "GET" && mayCreateQueues(path)) {
      await this.#declareOrderings({ deadline, signal });
    }

    const json = typeof options.body === "function" ? undefined : JSON.stringify(options.body);

    // All attempts have the same call ID, so that the cluster can recognize a change made by an earlier attempt.
    const callId = method === "GET" ? undefined : (options.callId ?? newCallId());

    // The calls of a rejected multicall are sent again, and a proxy can reject it after it has run.
    const idempotent = options.alwaysRetry || isIdempotent(method, path);
    for (let failures = 0, resets = 0; ; failures++) {
      const endpoint = this.endpoints.choose(prefersLeader);
      const body = typeof options.body === "function" ? options.body() : json;
      const call = { method, path: this.#target(path), body, callId, deadline, signal, prefersLeader };
      const isAlone = options.isAlone || !idempotent || waitMs > 0 || (body?.length ?? 0) > MAX_SHARED_LENGTH;
      try {
        return (await (isAlone
          ? this.#sendAlone(endpoint, call, waitMs)
          : this.#multiplexer(endpoint).send(call))) as T;
      } catch (cause) {
        const error = this.#transientError(endpoint, cause, signal);
        if (mayBeSizeReset(options.body, body, error) && ++resets === MAX_RESETS) {
          throw tooLarge(endpoint, "the connection was reset");
        }

        if (!deadline.allowsRetry || (!idempotent && mayHaveApplied(error))) throw error;
        await backOff(failures, signal, deadline, this.#countNodesAfter(error));
        if (!deadline.allowsRetry) throw error;
      }
    }
  }

  /** Yields server-sent events, and reconnects whenever the stream ends, until the caller stops iterating. */
  async *events<T>(path: string, signal: AbortSignal | undefined): AsyncGenerator<T, never> {
    while (Transport.standIn) yield Transport.standIn(this, "GET", path) as T;
    for (let failures = 0; ; failures++) {
      const [endpoint, headers] = [this.endpoints.choose(), { accept: "text/event-stream" }];
      let nodes = 1;
      try {
        const options = { method: "GET", headers, timeout: STREAM_IDLE_MS, signal };
        const response = await this.#http.send(endpoint, this.#target(path), options);
        if (response.statusCode !== 200) await readJson(endpoint, response);
        const events = new EventParser();
        for await (const text of response.setEncoding("utf8")) {
          for (const data of events.parse<T>(text)) {
            failures = 0;
            yield data;
          }
        }
      } catch (cause) {
        nodes = this.#countNodesAfter(this.#transientError(endpoint, cause, signal));
      }

      await backOff(failures, signal, undefined, nodes);
    }
  }

  // The nodes that share the longest delay. An overloaded cluster counts as one, because all forward to one leader.
  #countNodesAfter(error: SchedError): number {
    return error.code === UNAVAILABLE ? this.endpoints.urls.length : 1;
  }

  // Creates the ordered queues before a job, batch or schedule can create them unordered.
  async #declareOrderings(options: RequestOptions): Promise<void> {
    const now = performance.now();
    const queues = [...this.orderings]
      .filter(([name]) => (this.#orderingDue.get(name) ?? now) <= now)
      .map(([name, ordering]) => ({ name, ordering }));
    if (queues.length === 0) return;
    try {
      const request = { ...options, body: { queues } };
      const response = await this.request<{ missing_queues?: string[] }>("POST", DECLARE_ORDERING, request);
      for (const { name } of queues) {
        if (!response.missing_queues?.includes(name)) this.#orderingDue.set(name, now + ORDERING_MS);
      }
    } catch (error) {
      // A submission would be rejected for the same reason, but the caller's request may be of another kind.
      const isDenied =
        error instanceof SchedError && ["PERMISSION_DENIED", "NAMESPACE_NOT_FOUND"].includes(error.reason);
      if (!isDenied) throw error;
    }
  }

  // Returns the error of a failed attempt if a retry may succeed, and throws it otherwise.
  #transientError(endpoint: Endpoint, cause: unknown, signal: AbortSignal | undefined): SchedError {
    signal?.throwIfAborted();
    if (cause instanceof TokenError) throw cause;

    // The load balancer that an unlisted leader bypasses may be what adds the API token.
    const needsProxy = (cause as SchedError).code === UNAUTHENTICATED && !this.endpoints.isListed(endpoint);
    if (cause instanceof SchedError && !cause.transient && !needsProxy) throw cause;
    this.endpoints.failOver(endpoint);
    if (cause instanceof SchedError) return cause;
    const problem = codeOf(cause) ?? messageOf(cause);
    const message = UNTRUSTED.test(problem)
      ? `The certificate of ${endpoint} is not trusted (${problem}). Set caFile or SCHED_CA_FILE to the CA's file.`
      : `${endpoint} is not responding (${problem}).`;
    return new SchedError({ code: UNAVAILABLE, message }, { cause });
  }

  #target(path: string): string {
    const safe = proxySafe(path);
    if (!this.namespace) return safe;
    const [base, query] = safe.split(/\?(.*)/s);
    const parameters = new URLSearchParams(query);
    parameters.set("namespace", this.namespace);
    return `${base}?${parameters}`;
  }

  async #sendAlone(endpoint: Endpoint, call: Call, waitMs = 0): Promise<unknown> {
    const { method, path, body, callId, deadline, signal, prefersLeader } = call;
    const options = { method, headers: callId ? { "sched-call": callId } : {}, timeout: RESPONSE_MS + waitMs, signal };
    const response = await this.#http.send(endpoint, path, options, body, deadline);
    const content = await readJson(endpoint, response);
    void this.endpoints.recordSuccess(endpoint, response.headers, prefersLeader);
    return content;
  }

  #multiplexer(endpoint: Endpoint): Multiplexer {
    let multiplexer = this.#multiplexers.get(endpoint);
    if (!multiplexer) {
      multiplexer = new Multiplexer(endpoint, {
        http: this.#http,
        sendAlone: (call) => this.#sendAlone(endpoint, call),
        onResponse: (response, prefersLeader) =>
          this.endpoints.recordSuccess(endpoint, response.headers, prefersLeader),
      });
      this.#multiplexers.set(endpoint, multiplexer);
    }

    return multiplexer;
  }
}

/**
 * Waits before a retry: about 100 ms at first, and up to 2 s after many failures, but not beyond the deadline. If the
 * retries take turns on several nodes, these share the 2 s, so that a node that is down does not add as much again.
 */
export async function backOff(failures: number, signal?: AbortSignal, deadline?: Deadline, nodes = 1): Promise<void> {
  const delayMs = Math.min(2_000 / nodes, 100 * 1.3 ** failures) * (0.5 + Math.random() / 2);
  const remainingMs = Math.max(0, (deadline?.retryUntil ?? Infinity) - performance.now());
  await sleep(Math.min(delayMs, remainingMs), undefined, { signal }).catch(() => signal?.throwIfAborted());
}

function mayCreateQueues(path: string): boolean {
  return path.endsWith("/children") || !/^\/v1\/(queues|leases|sessions)/.test(path);
}

function isIdempotent(method: string, path: string): boolean {
  return !NON_IDEMPOTENT.test(`${method.toUpperCase()} ${path.split("?")[0]}`);
}

function mayHaveApplied(error: SchedError): boolean {
  return !NOT_APPLIED_REASONS.includes(error.reason) && !NOT_CONNECTED.includes(codeOf(error.cause) ?? "");
}

function codeOf(error: unknown): string | undefined {
  return (error as NodeJS.ErrnoException | undefined)?.code;
}

// Each request for random bytes costs more than the rest of a shared call.
const randomNumbers = new BigUint64Array(256);
let usedNumbers = 0;

export function newCallId(): string {
  usedNumbers %= randomNumbers.length;
  if (usedNumbers === 0) randomFillSync(randomNumbers);
  return `${(randomNumbers[usedNumbers++] ?? 0n) >> 2n}`;
}
