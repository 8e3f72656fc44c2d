import type { RequestOptions as HttpOptions, IncomingMessage } from "node:http";
import type { Credentials } from "./credentials.js";
import type { Deadline } from "./deadline.js";
import { type Endpoint, type Endpoints, SILENCE_MS } from "./endpoints.js";
import { SchedError, UNAVAILABLE } from "./errors.js";
import { parseOr } from "./json.js";
import type { WireError } from "./wire.js";

/** The time that a healthy node may take to respond. A long poll adds its wait time. */
export const RESPONSE_MS = 15_000;

/** The headers of every request, without the API token. */
export const HEADERS = { "content-type": "application/json", "sched-client": "schedclient-node" };

const UNKNOWN = 2;
const RESOURCE_EXHAUSTED = 8;

// As in gRPC, these statuses mean UNAVAILABLE if they come from a proxy.
const UNAVAILABLE_STATUSES = [429, 502, 503, 504];

/** Sends single HTTP requests, without retries. */
export class HttpSender {
  readonly #endpoints: Endpoints;
  readonly #credentials: Credentials;

  constructor(endpoints: Endpoints, credentials: Credentials) {
    this.#endpoints = endpoints;
    this.#credentials = credentials;
  }

  /**
   * Resolves when the response starts. Waits until the deadline, as long as the node passes health checks. Throws
   * `TokenError` before sending if the API token is unusable.
   */
  send(
    endpoint: Endpoint,
    path: string,
    options: HttpOptions,
    body?: string,
    deadline?: Deadline,
  ): Promise<IncomingMessage> {
    const token = this.#credentials.readToken();
    const headers = { ...HEADERS, ...(token && { authorization: `Bearer ${token}` }), ...options.headers };
    return new Promise((resolve, reject) => {
      let received: IncomingMessage | undefined;
      const request = endpoint.request(new URL(endpoint.url + path), { ...options, headers });
      request.on("response", (response) => {
        received = response;
        endpoint.recordResponse();
        resolve(response);
      });
      const watchdog = setInterval(async () => {
        if (this.#endpoints.hasAlternativeTo(endpoint) && !(await endpoint.isAlive()))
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

/** Returns the JSON of a successful response, and throws the error of any other. */
export async function readJson(endpoint: Endpoint, response: IncomingMessage): Promise<unknown> {
  const chunks: Buffer[] = [];
  await readChunks(response, (chunk: Buffer) => chunks.push(chunk));
  const status = response.statusCode ?? 0;
  const json = parseOr(Buffer.concat(chunks).toString(), undefined) as Partial<WireError> | undefined;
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

/** Resolves at the end of the body. Iterating over the response would take a quarter of a request's CPU time. */
export function readChunks<T>(response: IncomingMessage, onChunk: (chunk: T) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    response.on("data", onChunk).on("end", resolve).on("error", reject);
  });
}

export function tooLarge(endpoint: Endpoint, evidence: string): SchedError {
  const message = `The request is too large for ${endpoint} (${evidence}). Raise the proxy's size limit.`;
  return new SchedError({ code: RESOURCE_EXHAUSTED, reason: "MESSAGE_TOO_LARGE", message });
}

/** Parses a stream of server-sent events whose data is JSON. */
export class EventParser {
  #line = "";
  #isError = false;
  #data: string[] = [];

  /** Yields the data of the events that this text completes. Throws the error of an event named "error". */
  *parse<T>(text: string): Generator<T> {
    const lines = text.split("\n");
    lines[0] = this.#line + lines[0];
    this.#line = lines.pop() ?? "";
    for (const line of lines) {
      if (line.startsWith("data:")) this.#data.push(line.slice("data:".length));
      else if (line.startsWith("event:")) this.#isError = line.slice("event:".length).trim() === "error";
      else if (line.trim() === "" && this.#data.length > 0) {
        const data = JSON.parse(this.#data.splice(0).join("\n"));
        if (this.#isError) throw new SchedError(data);
        yield data;
      }
    }
  }
}
