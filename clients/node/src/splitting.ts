// Keeps the requests that the client assembles from several items within the size limits of proxies.
import type { SchedError } from "./errors.js";

/** With its other fields, a request stays within 512 KiB. By default, nginx accepts 1 MiB. */
export const MAX_ITEM_BYTES_PER_REQUEST = 511 << 10;

/** A proxy may close the connection instead of reading a large request. A single reset is more likely a restart. */
export const MAX_RESETS = 2;
const MIN_SUSPECT_LENGTH = 32 << 10;

/** Returns the JSON text of a request for each attempt. */
export interface BodySource {
  (): string;
  /** Whether the caller sends the items in smaller requests after `MESSAGE_TOO_LARGE`. */
  canSplit?: boolean;
}

export function bodyOf(json: () => string, items: number): BodySource {
  return Object.assign(json, { canSplit: items > 1 });
}

/** Returns how many of the first items fit into one request. An item that is too large gets a request of its own. */
export function countThatFits(
  items: readonly { json: string }[],
  maxItems: number,
  maxBytes = MAX_ITEM_BYTES_PER_REQUEST,
): number {
  let [count, bytes] = [0, 0];
  for (const { json } of items) {
    bytes += Buffer.byteLength(json) + ",".length;
    if (count === maxItems || (count > 0 && bytes > maxBytes)) break;
    count++;
  }

  return count;
}

/** Whether the size of a request that can be split may have caused its connection to be closed. */
export function mayBeSizeReset(source: object | undefined, json: string | undefined, error: SchedError): boolean {
  return typeof source === "function" && (source as BodySource).canSplit === true && isSizeReset(json, error.cause);
}

/** Whether a request's size may have caused this network error. */
export function isSizeReset(json: string | undefined, error: unknown): boolean {
  const code = (error as NodeJS.ErrnoException | undefined)?.code;
  return (json?.length ?? 0) >= MIN_SUSPECT_LENGTH && (code === "ECONNRESET" || code === "EPIPE");
}
