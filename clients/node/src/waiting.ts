import { Deadline } from "./deadline.js";
import type { Transport } from "./transport.js";
import { abortSignal, fields } from "./validation.js";
import { beginWait } from "./worker/deadlock-detector.js";

// Shorter than the idle timeout of common proxies, which is 60 s.
const LONG_POLL_MS = 30_000;

const waitOptions = fields({ signal: abortSignal });

/**
 * Long-polls a job or batch until it has finished. Outages do not end the wait; only the signal does. A GET of
 * `jobsPath` returns the awaited jobs, for the deadlock detector.
 */
export async function waitUntil<T>(
  transport: Transport,
  path: string,
  isFinal: (value: T) => boolean,
  options: unknown,
  jobsPath = path,
): Promise<T> {
  const request = { ...waitOptions(options, "options"), waitMs: LONG_POLL_MS, deadline: Deadline.forRetries(Infinity) };
  const endWait = beginWait(jobsPath);
  try {
    for (;;) {
      const value = await transport.request<T>("GET", `${path}?wait=${LONG_POLL_MS}ms`, request);
      if (isFinal(value)) return value;
    }
  } finally {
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
    for await (const value of transport.events<T>(`${path}:watch`, waitOptions(options, "options").signal)) {
      yield value;
      if (isFinal(value)) return;
    }
  } finally {
    endWait();
  }
}
