import { randomBytes } from "node:crypto";
import type { RequestOptions as HttpOptions, IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { CaFile } from "./ca-file.js";
import { NON_IDEMPOTENT_ROUTES, NOT_APPLIED_REASONS } from "./contract.js";
import { Credentials } from "./credentials.js";
import { Deadline } from "./deadline.js";
import { Encoder } from "./encoder.js";
import { type Endpoint, Endpoints, SILENCE_MS } from "./endpoints.js";
import { messageOf, SchedError, UNAVAILABLE } from "./errors.js";
import { parseOr } from "./json.js";
import { proxySafe } from "./paths.js";
import { type BodySource, MAX_RESETS, mayBeSizeReset } from "./splitting.js";
import type { WireError } from "./wire.js";
import type { WorkerServices } from "./worker/settings.js";

// The time that a healthy node may take to respond. A long poll adds its wait time.
const RESPONSE_MS = 15_000;

// A stream without any data for this long is opened again, in case its connection is dead.
const STREAM_IDLE_MS = 60_000;

/** The headers of every request, without the API token. */
export const HEADERS = { "content-type": "application/json", "sched-client": "schedclient-node" };

const DECLARE_ORDERING = "/v1/queues:declare-ordering";

// Ordered queues are declared again after this long, because an operator can delete an empty queue.
const ORDERING_MS = 10_000;

const NON_IDEMPOTENT = new RegExp(`^(${NON_IDEMPOTENT_ROUTES.join("|")})$`);

const NO_CODEC = new Encoder();

const UNKNOWN = 2;
const RESOURCE_EXHAUSTED = 8;
const UNAUTHENTICATED = 16;

// As in gRPC, these statuses mean UNAVAILABLE if they come from a proxy.
const UNAVAILABLE_STATUSES = [429, 502, 503, 504];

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

  constructor(settings: TransportSettings) {
    this.caFile = settings.caFile ? new CaFile(settings.caFile) : undefined;
    this.endpoints = new Endpoints(settings.urls, this.caFile);
    this.timeoutMs = settings.timeoutMs;
    this.credentials = new Credentials(settings.token);
    this.namespace = settings.namespace;
    this.#encoder = settings.encoder ?? NO_CODEC;
  }

  /** The test mode records jobs as they are. */
  get encoder(): Encoder {
    return Transport.standIn ? NO_CODEC : this.#encoder;
  }

  #headers(): Record<string, string> {
    const token = this.credentials.readToken();
    return token ? { ...HEADERS, authorization: `Bearer ${token}` } : HEADERS;
  }

  async request<T>(method: string, path: string, options: RequestOptions = {}): Promise<T> {
    if (Transport.standIn) return Transport.standIn(this, method, path, options.body) as T;
    const { deadline = Deadline.after(this.timeoutMs), waitMs = 0, prefersLeader = false, signal } = options;
    if (this.orderings.size > 0 && method !== "GET" && mayCreateQueues(path)) {
      await this.#declareOrderings({ deadline, signal });
    }

    const idempotent = options.alwaysRetry || isIdempotent(method, path);
    const json = typeof options.body === "function" ? undefined : JSON.stringify(options.body);

    // All attempts have the same call ID, so that the cluster can recognize a change made by an earlier attempt.
    const callId = options.callId ?? newCallId();
    for (let failures = 0, resets = 0; ; failures++) {
      const [endpoint, headers] = [this.endpoints.choose(prefersLeader), { ...this.#headers(), "sched-call": callId }];
      const body = typeof options.body === "function" ? options.body() : json;
      try {
        const request = { method, headers, timeout: RESPONSE_MS + waitMs, signal };
        const response = await this.#send(endpoint, path, request, body, deadline);
        const content = await read(endpoint, response);
        void this.endpoints.recordSuccess(endpoint, response.headers, prefersLeader);
        return content as T;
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
      const [endpoint, headers] = [this.endpoints.choose(), { ...this.#headers(), accept: "text/event-stream" }];
      let nodes = 1;
      try {
        const response = await this.#send(endpoint, path, { method: "GET", headers, timeout: STREAM_IDLE_MS, signal });
        if (response.statusCode !== 200) await read(endpoint, response);
        for await (const { event, data } of parseEvents(response)) {
          if (event === "error") throw new SchedError(JSON.parse(data));
          failures = 0;
          yield JSON.parse(data);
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

  // Waits until the deadline, as long as the node passes health checks.
  #send(
    endpoint: Endpoint,
    path: string,
    options: HttpOptions,
    body?: string,
    deadline?: Deadline,
  ): Promise<IncomingMessage> {
    const url = new URL(endpoint.url + proxySafe(path));
    if (this.namespace) url.searchParams.set("namespace", this.namespace);
    return new Promise((resolve, reject) => {
      let received: IncomingMessage | undefined;
      const request = endpoint.request(url, options).on("response", (response) => {
        received = response;
        endpoint.recordResponse();
        resolve(response);
      });
      const watchdog = setInterval(async () => {
        if (this.endpoints.hasAlternativeTo(endpoint) && !(await endpoint.isAlive()))
          request.destroy(new Error("health check failed"));
      }, SILENCE_MS);
      const timer = deadline?.startTimer((error) => (received ?? request).destroy(error));
      request.on("close", () => {
        clearInterval(watchdog);
        clearTimeout(timer);
      });
      request.on("timeout", () => request.destroy(new Error("timeout")));
      request.on("error", reject);
      request.end(body);
    });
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

async function read(endpoint: Endpoint, response: IncomingMessage): Promise<unknown> {
  const [status, body] = [response.statusCode ?? 0, await text(response)];
  const json = parseOr(body, undefined) as Partial<WireError> | undefined;
  if (status === 200 && json) return json;
  if (status === 413 && !json?.reason) throw tooLarge(endpoint, "HTTP 413");

  const isUnavailable = !json?.reason && UNAVAILABLE_STATUSES.includes(status);
  if (typeof json?.code === "number" && json.message) {
    throw new SchedError({ ...(json as WireError), code: isUnavailable ? UNAVAILABLE : json.code });
  }

  throw new SchedError({
    code: isUnavailable ? UNAVAILABLE : UNKNOWN,
    message: `${endpoint} returned HTTP ${status}. Check that this is the URL of a Sched node.`,
  });
}

function tooLarge(endpoint: Endpoint, evidence: string): SchedError {
  const message = `The request is too large for ${endpoint} (${evidence}). Raise the proxy's size limit.`;
  return new SchedError({ code: RESOURCE_EXHAUSTED, reason: "MESSAGE_TOO_LARGE", message });
}

async function* parseEvents(response: IncomingMessage): AsyncGenerator<{ event: string; data: string }> {
  let pending = "";
  for await (const chunk of response.setEncoding("utf8")) {
    const blocks = (pending + chunk).split(/\r?\n\r?\n/);
    pending = blocks.pop() ?? "";
    for (const block of blocks) {
      const lines = block.split(/\r?\n/);
      const values = (field: string) =>
        lines.filter((line) => line.startsWith(field)).map((line) => line.slice(field.length).trimStart());
      const data = values("data:").join("\n");
      if (data) yield { event: values("event:")[0] ?? "message", data };
    }
  }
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

export function newCallId(): string {
  return `${randomBytes(8).readBigUInt64LE() >> 2n}`;
}
