import { Worker as Thread } from "node:worker_threads";
import { SILENCE_MS } from "../endpoints.js";
import { messageOf } from "../errors.js";
import type { WireLease } from "../wire.js";
import type { WorkerServices } from "./settings.js";

// The thread's code is a string, because a bundler would not include a separate file. It writes to the file descriptor
// of standard error, because the logger and the console need the main thread.
const SOURCE = `
import { writeSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { json } from "node:stream/consumers";
import { parentPort, workerData } from "node:worker_threads";

const { ticks, sessionTtlMs, ownsProcess, ca } = workerData;
const jobs = new Map();
parentPort.on("message", ([lease, job]) => (job ? jobs.set(lease, job) : jobs.delete(lease)));

function sendHeartbeat(url, headers) {
  const options = { method: "POST", headers, ca, signal: AbortSignal.timeout(${SILENCE_MS}) };
  return new Promise((resolve, reject) => {
    const request = (url.startsWith("https:") ? https : http).request(url, options, resolve);
    request.on("error", reject).end('{"heartbeat":true}');
  });
}

async function renew(lease, job) {
  for (const url of job.urls) {
    const response = await sendHeartbeat(url + "/v1/leases/" + lease, job.headers).catch(() => undefined);
    const body = response && (await json(response).catch(() => undefined));
    if (response?.statusCode === 410 || body?.cancelling) job.stoppedAt ??= performance.now();
    if (response?.statusCode === 200 || response?.statusCode === 410) return;
  }
}

let lastTick = -1;
let blockedChecks = 0;
setInterval(() => {
  const tick = Atomics.load(ticks, 0);
  blockedChecks = tick === lastTick ? blockedChecks + 1 : 0;
  lastTick = tick;
  for (const [lease, job] of jobs) renew(lease, job);
  const ids = [...jobs.values()].map((job) => job.id).join(", ");
  if (blockedChecks === 1 && ids) {
    writeSync(2, "The event loop is blocked. A thread keeps the leases of these jobs: " + ids + "\\n");
  }

  const hung = [...jobs.values()].find((job) => performance.now() - job.stoppedAt > sessionTtlMs);
  if (hung && blockedChecks >= 4 && ownsProcess) {
    writeSync(2, "Killing the worker: job '" + hung.id + "' must stop, but the event loop is still blocked.\\n");
    process.kill(process.pid, "SIGKILL");
  }
}, sessionTtlMs / 4);
`;

/**
 * Sends heartbeats from a separate thread, because a handler that blocks the event loop also blocks all timers. If the
 * loop stays blocked for a session TTL after a job was asked to stop, all slots are lost, and the thread kills a
 * process that the worker owns.
 */
export class HeartbeatThread {
  readonly #services: WorkerServices;
  readonly #thread: Thread;
  readonly #ticker: NodeJS.Timeout;

  constructor(services: WorkerServices) {
    const { sessionTtlMs, ownsProcess } = services.settings;
    const ticks = new Int32Array(new SharedArrayBuffer(4));
    this.#services = services;
    this.#ticker = setInterval(() => Atomics.add(ticks, 0, 1), sessionTtlMs / 10);

    // Without execArgv, the thread would also load the application's preloaded modules.
    const url = new URL(`data:text/javascript,${encodeURIComponent(SOURCE)}`);
    const workerData = { ticks, sessionTtlMs, ownsProcess, ca: services.transport.ca };
    this.#thread = new Thread(url, { workerData, execArgv: [] });
    this.#thread.on("error", (error) => this.#reportFailure(error));
  }

  /** Starts the heartbeats of a lease, or updates their URLs and API token. */
  hold({ lease, id }: WireLease): void {
    const { transport } = this.#services;
    try {
      this.#thread.postMessage([lease, { id, urls: transport.endpoints.urls, headers: transport.headers() }]);
    } catch (error) {
      this.#reportFailure(error);
    }
  }

  release({ lease }: WireLease): void {
    this.#thread.postMessage([lease]);
  }

  async stop(): Promise<void> {
    clearInterval(this.#ticker);
    await this.#thread.terminate();
  }

  #reportFailure(error: unknown): void {
    this.#services.logger.error(`Jobs that block the event loop may run twice: ${messageOf(error)}`);
  }
}
