import { Deadline } from "./deadline.js";
import type { Transport } from "./transport.js";
import { abortSignal, between, fields } from "./validation.js";
import { beginWait } from "./worker/attempt-scope.js";

// Shorter than the idle timeout of common proxies, which is 60 s.
const LONG_POLL_MS = 30_000;

const watchOptions = fields({ signal: abortSignal });

// Node.js fires a longer timer immediately.
const waitOptions = fields({ signal: abortSignal, timeout: between("0s", "24d") });

/**
 * Long-polls a job or batch until it has finished. Outages do not end the wait; only the options do. A GET of
 * `jobsPath` returns the awaited jobs, for the deadlock detector. `subject` names the job or batch in an error.
 */
export async function waitUntil<T>(
  transport: Transport,
  subject: string,
  path: string,
  isFinal: (value: T) => boolean,
  options: unknown,
  jobsPath = path,
): Promise<T> {
  const { signal: given, timeout } = waitOptions(options, "options");
  const expiry = new AbortController();
  const message = `${subject} has not finished within ${timeout} ms. The timeout does not cancel it.`;
  const expire = () => expiry.abort(new DOMException(message, "TimeoutError"));
  const timer = timeout === undefined ? undefined : setTimeout(expire, timeout);
  const signal = timer ? AbortSignal.any(given ? [given, expiry.signal] : [expiry.signal]) : given;
  const request = { signal, waitMs: LONG_POLL_MS, deadline: Deadline.forRetries(Infinity) };
  const endWait = beginWait(jobsPath);
  try {
    for (;;) {
      const value = await transport.request<T>("GET", `${path}?wait=${LONG_POLL_MS}ms`, request);
      if (isFinal(value)) return value;
    }
  } finally {
    clearTimeout(timer);
    endWait();
  }
}

/** Streams the updates of a job or batch, up to and including the final update. See `waitUntil` for `jobsPath`. */
export async function* watchUntil<T>(
  transport: Transport,
  path: string,
  isFinal: (value: T) => boolean,
  options: unknown,
  jobsPath = path,
): AsyncGenerator<T, void> {
  const endWait = beginWait(jobsPath);
  try {
    for await (const value of transport.events<T>(`${path}:watch`, watchOptions(options, "options").signal)) {
      yield value;
      if (isFinal(value)) return;
    }
  } finally {
    endWait();
  }
}
