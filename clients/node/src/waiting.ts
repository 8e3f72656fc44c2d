import { Deadline } from "./deadline.js";
import type { Transport } from "./transport.js";
import { abortSignal, fields } from "./validation.js";

// Shorter than the idle timeout of common proxies, which is 60 s.
const LONG_POLL_MS = 30_000;

const waitOptions = fields({ signal: abortSignal });

/**
 * Long-polls a job or batch until it has finished. Outages do not end the wait; only the signal does. `beforeWaiting`
 * costs an extra request, and receives the current value unless it is final.
 */
export async function waitUntil<T>(
  transport: Transport,
  path: string,
  isFinal: (value: T) => boolean,
  options: unknown,
  beforeWaiting?: (value: T) => void,
): Promise<T> {
  const request = { ...waitOptions(options, "options"), waitMs: LONG_POLL_MS, deadline: Deadline.forRetries(Infinity) };
  if (beforeWaiting) {
    const current = await transport.request<T>("GET", path, request);
    if (isFinal(current)) return current;
    beforeWaiting(current);
  }

  for (;;) {
    const value = await transport.request<T>("GET", `${path}?wait=${LONG_POLL_MS}ms`, request);
    if (isFinal(value)) return value;
  }
}

/** Streams the updates of a job or batch, up to and including the final update. */
export async function* watchUntil<T>(
  transport: Transport,
  path: string,
  isFinal: (value: T) => boolean,
  options: unknown,
): AsyncGenerator<T, void> {
  for await (const value of transport.events<T>(`${path}:watch`, waitOptions(options, "options").signal)) {
    yield value;
    if (isFinal(value)) return;
  }
}
