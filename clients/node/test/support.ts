import { type ChildProcess, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once, setMaxListeners } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, request as forward, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createTlsServer, type ServerOptions } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json, text } from "node:stream/consumers";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { type JobContext, Sched, type SchedOptions, type Worker, type WorkerOptions } from "schedclient";

// biome-ignore lint/suspicious/noExplicitAny: Tests read raw API responses.
export type Json = any;

export const NODE_URL = process.env.SCHED_ENDPOINTS ?? "";
export const PACKAGE = fileURLToPath(new URL("..", import.meta.url));
export const SILENT = { info() {}, warn() {}, error() {} };
export const FAST_RETRY = { maxAttempts: 2, retryDelays: [1] };
export const ignore = () => {};

/** Creates a namespace for one test, and returns a client of it. */
export async function connect(options: SchedOptions = {}) {
  const namespace = `n${randomUUID()}`;
  await new Sched({ timeout: "1m" }).call("PUT", `/v1/namespaces/${namespace}`, {});
  const direct = new Sched({ namespace, timeout: "1m" });
  const client = (more: SchedOptions = {}) => new Sched({ namespace, logger: SILENT, timeout: "1m", ...more });
  const read = (path: string) => direct.call<Json>("GET", `/v1/${path}`);

  // A page of jobs can be empty although more pages follow.
  const list = async (filter = "", token = ""): Promise<Json[]> => {
    const page = await read(`jobs?${filter}${token && `&page_token=${encodeURIComponent(token)}`}`);
    return page.next_page_token ? [...page.jobs, ...(await list(filter, page.next_page_token))] : page.jobs;
  };
  return { sched: client(options), namespace, client, read, list };
}

/** Starts a worker that stops with the test. */
export function work(t: TestContext, sched: Sched, options: WorkerOptions = {}): Worker {
  const worker = sched.startWorker({ heartbeatInterval: 100, shutdownTimeout: 0, stopGrace: "1m", ...options });

  // The test need not wait for the last poll. The process does.
  t.after(() => void worker.stop().catch(() => {}));
  return worker;
}

/** Runs the job "j" until it has finished or is in the state `until`. `state` is its initial saved state. */
export async function runJob(
  t: TestContext,
  sched: Sched,
  handler: (job: JobContext) => unknown,
  { state = "", maxAttempts = 2, until = "" } = {},
) {
  const definition = sched.job("handler", FAST_RETRY, (_, job) => handler(job));
  const handle = await definition.submit(undefined, { id: "j", maxAttempts });
  if (state) {
    const poll = { session: randomUUID(), capabilities: ["saved_state"], wait: "30s" };
    const [{ lease }] = (await sched.call<Json>("POST", "/v1/queues/default:poll", poll)).jobs;
    await sched.call("POST", `/v1/leases/${lease}/state`, { number: 1, state });
    await sched.call("POST", `/v1/leases/${lease}`, { release: true });
  }

  work(t, sched);
  return until ? eventually(() => handle.get().then((job) => (job.state === until ? job : undefined))) : handle.wait();
}

/** Polls until the condition returns a truthy value, and returns that value. */
export async function eventually<T>(condition: () => T | Promise<T>): Promise<NonNullable<T>> {
  for (const deadline = performance.now() + 240_000; performance.now() < deadline; await sleep(100)) {
    const value = await condition();
    if (value) return value;
  }

  throw new Error(`Timed out waiting for ${condition}`);
}

export function deferred<T = void>() {
  let resolve!: (value: T) => void;
  const promise = new Promise<T>((onResolved) => {
    resolve = onResolved;
  });
  return { promise, resolve };
}

export async function freePort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}

export interface Exchange {
  request: IncomingMessage;
  response: ServerResponse;
  path: string;
  body: Json;
  /** Sends the request to the node, and returns the node's response without passing it on. */
  upstream(): Promise<IncomingMessage>;
  /** Sends the request to the node, and passes its response on. */
  pass(): Promise<void>;
}

/**
 * Starts a proxy in front of the node, in which a test can observe calls and inject faults. Returns its URL. Each call of
 * a multicall becomes an exchange of its own.
 */
export async function proxy(
  t: TestContext,
  handle: (exchange: Exchange) => unknown,
  tls?: ServerOptions,
): Promise<string> {
  const split = (exchange: Exchange) => (exchange.path === "/v1/multicall" ? unpack(exchange, url) : handle(exchange));
  const url = await requestProxy(t, split);
  return tls ? requestProxy(t, split, tls) : url;
}

async function unpack({ request, response, body }: Exchange, url: string): Promise<void> {
  const left = new AbortController();
  setMaxListeners(0, left.signal);
  response.on("close", () => left.abort());
  const send = async ({ method: line, number, request: content }: Json) => {
    const [method, path] = line.split(" ");
    const headers = { ...request.headers, "content-length": undefined, "sched-call": number };
    const given = Object.fromEntries(Object.entries(headers).filter(([, value]) => value !== undefined));
    const sent = forward(url + path, { method, headers: given, signal: left.signal }).on("error", ignore);
    const [received] = await once(sent.end(JSON.stringify(content)), "response");
    return { [received.statusCode === 200 ? "response" : "error"]: await json(received) };
  };
  const answer = async (call: Json, index: number) => {
    const result = await send(call).catch(() => ({ error: { code: 14, message: "The response was lost." } }));
    response.write(`data: ${JSON.stringify({ results: [{ index, ...result }] })}\n\n`);
  };
  await Promise.all(body.calls.map(answer));
  response.end();
}

/** Like `proxy`, but a multicall is one exchange. */
export async function requestProxy(
  t: TestContext,
  handle: (exchange: Exchange) => unknown,
  tls?: ServerOptions,
): Promise<string> {
  const server = (tls ? createTlsServer(tls) : createServer()).on("request", async (request, response) => {
    try {
      const raw = await text(request);
      const upstream = async () => {
        const headers = { "sched-call": request.headers["sched-call"] ?? "0" };
        const sent = forward(NODE_URL + request.url, { method: request.method, headers }).end(raw);
        return (await once(sent, "response"))[0] as IncomingMessage;
      };
      const pass = async () => {
        const received = await upstream();
        received.pipe(response.writeHead(received.statusCode ?? 500, received.headers));
        response.on("close", () => received.destroy());
      };
      const path = request.url?.split("?")[0] ?? "";
      await handle({ request, response, path, body: JSON.parse(raw || "{}"), upstream, pass });
    } catch {
      response.destroy();
    }
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  return `${tls ? "https" : "http"}://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Like `connect`, but through a proxy that records the bodies of all requests, of saves, and of calls for children. */
export async function observe(
  t: TestContext,
  handle: (exchange: Exchange) => unknown = ({ pass }) => pass(),
  options: SchedOptions = {},
): Promise<Awaited<ReturnType<typeof connect>> & Record<"requests" | "saves" | "calls", Json[]>> {
  const [requests, saves, calls]: [Json[], Json[], Json[]] = [[], [], []];
  const url = await proxy(t, (exchange) => {
    const { path, body } = exchange;
    requests.push(body);
    if (path.endsWith("/steps") && body.number) saves.push(body);
    if (path.endsWith("/children") && body.name) calls.push(body);
    return handle(exchange);
  });
  return { ...(await connect({ ...options, endpoints: [url] })), requests, saves, calls };
}

/** Returns each saved step as its name, its state and its value. */
export function savedSteps(saves: Json[]): string[] {
  const steps = saves.flatMap(({ step }) => step ?? []);
  return steps.map(({ name, state, value = "" }) => `${name} ${state.slice(5).toLowerCase()} ${value}`.trimEnd());
}

/**
 * Starts an nginx in front of the node, and returns its URL. Clients retry until it listens. tests/nginx.conf, in the
 * repository's root, lists its locations.
 */
export async function nginx(): Promise<string> {
  const [directory, address] = [mkdtempSync(join(tmpdir(), "nginx-")), `127.0.0.1:${await freePort()}`];
  const template = readFileSync(join(PACKAGE, "../../tests/nginx.conf"), "utf8");
  writeFileSync(join(directory, "nginx.conf"), template.replace("@ADDRESS@", address).replaceAll("@NODE@", NODE_URL));
  const server = spawn("/usr/sbin/nginx", ["-p", directory, "-c", "nginx.conf"], { stdio: "inherit" });
  await once(server, "spawn");

  // The workers of a finished test still need it for their last requests.
  server.unref();
  process.on("exit", () => {
    server.kill("SIGKILL");
    rmSync(directory, { recursive: true, force: true });
  });
  return `http://${address}`;
}

/** A child process that is killed when its test ends. */
export class Program {
  readonly process: ChildProcess;
  /** The exit code, or the name of the signal that killed the process. */
  readonly exit: Promise<number | string>;
  output = "";

  constructor(t: TestContext, [program = "", ...args]: string[], env: Record<string, string> = {}, cwd = PACKAGE) {
    this.process = spawn(program, args, { cwd, env: { ...process.env, ...env } });
    this.exit = once(this.process, "close").then(([code, signal]) => code ?? signal);
    for (const stream of [this.process.stdout, this.process.stderr]) {
      stream?.on("data", (data) => {
        this.output += data;
      });
    }

    t.after(() => this.process.kill("SIGKILL"));
  }

  async prints(expected: string): Promise<void> {
    await eventually(() => {
      if (this.output.includes(expected)) return true;
      if (this.process.stdout?.closed) throw new Error(`The process exited without '${expected}':\n${this.output}`);
      return false;
    });
  }
}
