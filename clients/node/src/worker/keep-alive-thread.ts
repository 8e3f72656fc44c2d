import { Worker as Thread } from "node:worker_threads";
import { PEM_END } from "../ca-file.js";
import { SILENCE_MS } from "../endpoints.js";
import { messageOf } from "../errors.js";
import { HEADERS } from "../http.js";
import { LOOKUP_OPTIONS } from "../lookup.js";
import type { WireLease } from "../wire.js";
import type { WorkerServices } from "./settings.js";

// The thread's code is a string, because a bundler would not include a separate file. It writes to the file descriptor
// of standard error, because the logger and the console need the main thread. It never waits for libuv's thread pool,
// which it shares with the handlers: it reads files synchronously, and resolves host names in the background.
const SOURCE = `
import dns from "node:dns/promises";
import { readFileSync, writeSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { json } from "node:stream/consumers";
import { parentPort, workerData } from "node:worker_threads";

const { ticks, sessionTtlMs, ownsProcess, headers, tokenFile, caFile, hosts } = workerData;
let { urls, token, ca } = workerData;
const [sessions, jobs] = [new Map(), new Map()];
parentPort.on("message", (message) => {
  const [kind, changes] = JSON.parse(message);
  const map = kind === "session" ? sessions : jobs;
  for (const [name, value] of changes) {
    if (value) map.set(name, value);
    else map.delete(name);
  }
});

const [addresses, resolving] = [new Map(), new Set()];
async function resolveHost(host) {
  if (resolving.has(host)) return;
  resolving.add(host);
  addresses.set(host, await dns.lookup(host, ${JSON.stringify(LOOKUP_OPTIONS)}).catch(() => addresses.get(host)));
  resolving.delete(host);
}

function lookup(host, { all }, callback) {
  const found = addresses.get(host);
  if (found) setImmediate(callback, null, all ? found : found[0].address, found[0].family);
  else setImmediate(callback, new Error("Cannot resolve " + host));
}

function send(url, body) {
  const authorization = token?.trim() ? { authorization: "Bearer " + token.trim() } : {};
  const signal = AbortSignal.timeout(${SILENCE_MS});
  const options = { method: "POST", headers: { ...headers, ...authorization }, ca, lookup, signal };
  return new Promise((resolve, reject) => {
    const request = (url.startsWith("https:") ? https : http).request(url, options, resolve);
    request.on("error", reject).end(JSON.stringify(body));
  });
}

// Returns the cluster's response, or undefined if no node handled the request. A node that fails is tried last.
async function post(path, body) {
  for (const url of urls) {
    const response = await send(url + path, body).catch(() => undefined);
    const content = response && (await json(response).catch(() => undefined));
    if (content && [200, 410].includes(response.statusCode)) return { ...content, isGone: response.statusCode === 410 };
    urls = [...urls.filter((other) => other !== url), url];
  }
}

async function checkLease(lease, job) {
  const response = await post("/v1/leases/" + lease, { heartbeat: true });
  if (response?.isGone || response?.cancelling) job.stoppedAt ??= performance.now();
}

let lastTick = -1;
let blockedChecks = 0;
function watchEventLoop() {
  const tick = Atomics.load(ticks, 0);
  blockedChecks = tick === lastTick ? blockedChecks + 1 : 0;
  lastTick = tick;
  if (blockedChecks === 0) return;
  for (const [lease, job] of jobs) checkLease(lease, job);
  const ids = [...jobs.values()].map((job) => job.id).join(", ");
  if (blockedChecks === 1 && ids) {
    writeSync(2, "The event loop is blocked. A thread keeps the leases of these jobs: " + ids + "\\n");
  }

  const hung = [...jobs.values()].find((job) => performance.now() - job.stoppedAt > sessionTtlMs);
  if (hung && blockedChecks >= 4 && ownsProcess) {
    writeSync(2, "Killing the worker: job '" + hung.id + "' must stop, but the event loop is still blocked.\\n");
    process.kill(process.pid, "SIGKILL");
  }
}

// If a file is being replaced, the previous API token or CA may still be valid.
function tryRead(file) {
  try {
    return file ? readFileSync(file, "utf8") : undefined;
  } catch {
    return undefined;
  }
}

setInterval(() => {
  token = tryRead(tokenFile) ?? token;
  const pem = tryRead(caFile);
  if (pem?.includes("${PEM_END}")) ca = pem;
  for (const [session, body] of sessions) post("/v1/sessions/" + session + ":renew", body);
  watchEventLoop();
  for (const host of hosts) resolveHost(host);
}, sessionTtlMs / 4);

Promise.all(hosts.map(resolveHost)).then(() => parentPort.postMessage("ready"));
`;

/**
 * Sends keep-alives from a separate thread, because a handler that blocks the event loop also blocks all timers. If the
 * loop stays blocked for a session TTL after a job was asked to stop, all slots are lost, and the thread kills a
 * process that the worker owns.
 */
export class KeepAliveThread {
  /** Resolves when the thread has started and tried to resolve all host names, or has exited. */
  readonly ready: Promise<unknown>;
  readonly #thread: Thread;
  readonly #ticker: NodeJS.Timeout;
  readonly #releasedJobs: [lease: string][] = [];

  constructor({ settings: { sessionTtlMs, ownsProcess }, transport, logger }: WorkerServices) {
    const ticks = new Int32Array(new SharedArrayBuffer(4));
    this.#ticker = setInterval(() => Atomics.add(ticks, 0, 1), sessionTtlMs / 10);

    // Without execArgv, the thread would also load the application's preloaded modules.
    const url = new URL(`data:text/javascript,${encodeURIComponent(SOURCE)}`);
    const { urls, hosts } = transport.endpoints;
    const { path: caFile, pem: ca } = transport.caFile ?? {};
    const connection = { urls, hosts, caFile, ca, headers: HEADERS, ...transport.credentials.source };
    this.#thread = new Thread(url, { workerData: { ticks, sessionTtlMs, ownsProcess, ...connection }, execArgv: [] });
    this.ready = new Promise((resolve) => this.#thread.once("message", resolve).once("exit", resolve));
    this.#thread.on("error", (error) => {
      logger.error(`Jobs that block the event loop may run twice: ${messageOf(error)}`);
    });
  }

  /** Starts the keep-alives of a session, or changes the slots that they report. */
  keepSession(session: string, slots: number): void {
    this.#change("session", [[session, { slots }]]);
  }

  releaseSession(session: string): void {
    this.#change("session", [[session]]);
  }

  /** While the event loop is blocked, the thread checks whether these jobs must stop. */
  watchJobs(jobs: readonly WireLease[]): void {
    if (jobs.length > 0)
      this.#change(
        "job",
        jobs.map(({ lease, id }) => [lease, { id }]),
      );
  }

  /**
   * Call this before the ack, after which the lease would look lost. The jobs of one tick share a message, which is
   * sent before any request.
   */
  releaseJob({ lease }: WireLease): void {
    if (this.#releasedJobs.push([lease]) > 1) return;
    process.nextTick(() => this.#change("job", this.#releasedJobs.splice(0)));
  }

  async stop(): Promise<void> {
    clearInterval(this.#ticker);
    await this.#thread.terminate();
  }

  // A name without a value is removed. JSON is several times faster than a structured clone.
  #change(kind: "session" | "job", changes: [name: string, value?: object][]): void {
    this.#thread.postMessage(JSON.stringify([kind, changes]));
  }
}
