import { once } from "node:events";
import http from "node:http";
import https from "node:https";
import { urlToHttpOptions } from "node:url";
import type { CaFile } from "./ca-file.js";
import { redact } from "./credentials.js";
import { lookup } from "./lookup.js";

/** A node that has sent no response for this long gets a health check, with a timeout of half this duration. */
export const SILENCE_MS = 2_000;

// A node that fails the health check is tried last for this long.
const AVOID_MS = 30_000;

// A leader's address is checked at most this often, so that an unreachable or overloaded leader costs little.
const LEADER_CHECK_MS = 10_000;

// A leader that is not among the configured URLs is used for this long after one of those has responded. A worker needs
// them to keep its leases, so it must not take jobs without them.
const BYPASS_MS = 3_000;

const CLUSTER_ID = "sched-cluster-id";

const ignore = () => {};

/** One node's URL, and what is known about its health. */
export class Endpoint {
  readonly #ca: CaFile | undefined;
  #respondedAt = -Infinity;
  #failedAt = -Infinity;
  #check: Promise<boolean> | undefined;

  constructor(
    readonly url: string,
    ca: CaFile | undefined,
  ) {
    this.#ca = ca;
  }

  /** The URL for messages. */
  toString(): string {
    return redact(this.url);
  }

  get isAvoided(): boolean {
    return performance.now() - this.#failedAt < AVOID_MS;
  }

  /** Opens a request that trusts the client's CA. Redirects are not followed: the API token is only for this URL. */
  request(url: URL, options: http.RequestOptions): http.ClientRequest {
    const request = (url.protocol === "https:" ? https : http).request(url, { ...options, lookup, ca: this.#ca?.pem });

    // If a request is aborted just as its response ends, Node.js removes the socket's error listener before it emits
    // the error, which would crash the process. A reused socket already has this listener.
    return request.on("socket", (socket) => socket.off("error", ignore).on("error", ignore));
  }

  /** Detects a frozen node, whose connections stay open. All requests that wait for the node share one check. */
  async isAlive(): Promise<boolean> {
    if (performance.now() - this.#respondedAt < SILENCE_MS / 2) return true;
    this.#check ??= this.#checkHealth().finally(() => {
      this.#check = undefined;
    });
    return this.#check;
  }

  recordResponse(): void {
    this.#respondedAt = performance.now();
  }

  /** Whether this node is reachable and leads the cluster. The check sends no API token. */
  async leads(clusterId: string): Promise<boolean> {
    const response = await this.#getHealth("leader").catch(() => undefined);
    return response?.statusCode === 200 && response.headers[CLUSTER_ID] === clusterId;
  }

  async #getHealth(check: string): Promise<http.IncomingMessage> {
    const signal = AbortSignal.timeout(SILENCE_MS / 2);
    const request = this.request(new URL(`${this.url}/health/${check}`), { signal });

    // The timeout can also fire after the response has started.
    const [response] = await once(request.on("error", ignore).end(), "response");
    await response.toArray();
    this.recordResponse();
    return response;
  }

  async #checkHealth(): Promise<boolean> {
    const startedAt = performance.now();
    try {
      await this.#getHealth("live");
      return true;
    } catch {
      // A timeout that fires very late shows that this process was blocked, and says nothing about the node.
      if (this.#respondedAt > startedAt || performance.now() - startedAt > SILENCE_MS) return true;
      this.#failedAt = performance.now();
      return false;
    }
  }
}

/**
 * The nodes of a cluster. Requests go to one node until it fails, or until it names a leader that is reachable. If that
 * leader is not among the configured URLs, as behind a load balancer, it receives only polls and acks.
 */
export class Endpoints {
  readonly #all: Endpoint[];
  readonly #ca: CaFile | undefined;
  #current: Endpoint;
  #unlistedLeader: Endpoint | undefined;
  #bypassUntil = -Infinity;
  #lastLeaderCheck = { url: "", at: -Infinity };

  constructor(urls: readonly string[], ca: CaFile | undefined) {
    this.#all = urls.map((url) => new Endpoint(normalize(url), ca));
    if (!this.#all[0]) throw new TypeError('endpoints is empty. Write endpoints: ["http://127.0.0.1:7070"].');
    this.#ca = ca;
    this.#current = this.#all[0];
  }

  /** The node for the next attempt. */
  choose(prefersLeader = false): Endpoint {
    return (prefersLeader && performance.now() < this.#bypassUntil && this.#unlistedLeader) || this.#current;
  }

  isListed(endpoint: Endpoint): boolean {
    return this.#all.includes(endpoint);
  }

  hasAlternativeTo(endpoint: Endpoint): boolean {
    return this.#all.some((other) => other !== endpoint);
  }

  /** All URLs, starting with the current one. */
  get urls(): string[] {
    return this.#from(this.#all.indexOf(this.#current)).map((endpoint) => endpoint.url);
  }

  /** The distinct host names and IP addresses of all URLs. */
  get hosts(): string[] {
    return [...new Set(this.#all.map(({ url }) => urlToHttpOptions(new URL(url)).hostname ?? ""))];
  }

  /** Moves to the next node, unless a concurrent request has already done so. */
  failOver(failed: Endpoint): void {
    if (failed === this.#unlistedLeader) this.#unlistedLeader = undefined;
    if (failed !== this.#current) return;
    const candidates = this.#from(this.#all.indexOf(failed) + 1);
    this.#current = candidates.find((endpoint) => !endpoint.isAvoided) ?? candidates[0] ?? failed;
  }

  /** If the response to a successful request names the leader, moves to it after checking it in the background. */
  async recordSuccess(from: Endpoint, headers: http.IncomingHttpHeaders, prefersLeader: boolean): Promise<void> {
    if (this.isListed(from)) this.#bypassUntil = performance.now() + BYPASS_MS;
    const { "sched-leader": address, [CLUSTER_ID]: clusterId } = headers;
    if (!address || !clusterId) return;
    const [url, now] = [`${from.url.split(":")[0]}://${address}`, performance.now()];
    const listed = this.#all.find((endpoint) => endpoint.url === url);
    const isChecked = url === this.#lastLeaderCheck.url && now - this.#lastLeaderCheck.at < LEADER_CHECK_MS;
    if (isChecked || url === this.#unlistedLeader?.url || !(listed || prefersLeader)) return;

    this.#lastLeaderCheck = { url, at: now };
    const leader = listed ?? new Endpoint(url, this.#ca);
    if (!(await leader.leads(`${clusterId}`))) return;
    this.#unlistedLeader = listed ? undefined : leader;
    this.#current = listed ?? this.#current;
  }

  #from(index: number): Endpoint[] {
    return [...this.#all.slice(index), ...this.#all.slice(0, index)];
  }
}

function normalize(url: string): string {
  const trimmed = url.trim().replace(/\/$/, "");
  if (/^https?:\/\//.test(trimmed) && URL.canParse(trimmed)) return trimmed;
  throw new TypeError(`'${redact(url)}' is not an HTTP URL. Write a URL such as http://127.0.0.1:7070.`);
}
