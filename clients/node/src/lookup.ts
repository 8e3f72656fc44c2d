import dns, { type LookupAddress } from "node:dns";
import type { LookupFunction } from "node:net";
import { promisify } from "node:util";

/** The options with which Node.js resolves a host name for a connection. */
export const LOOKUP_OPTIONS = { all: true, hints: process.platform === "win32" ? 0 : dns.ADDRCONFIG } as const;

// How long a connection waits for current addresses before it uses the previous addresses.
const WAIT_MS = 250;

const known = new Map<string, LookupAddress[]>();
const pending = new Map<string, Promise<LookupAddress[]>>();

/** Resolves a host name and remembers its addresses. Concurrent calls share one lookup. */
export function resolveHost(host: string): Promise<LookupAddress[]> {
  const result =
    pending.get(host) ??
    promisify(dns.lookup)(host, LOOKUP_OPTIONS)
      .then((addresses) => {
        known.set(host, addresses);
        return addresses;
      })
      .finally(() => pending.delete(host));
  pending.set(host, result);
  return result;
}

/** Replaces `dns.lookup`, which waits for libuv's thread pool. Handlers can fill that pool for longer than a lease. */
export const lookup: LookupFunction = (host, { all }, callback) => {
  const previous = known.get(host);
  new Promise<LookupAddress[]>((resolve, reject) => {
    const timer = previous && setTimeout(resolve, WAIT_MS, previous);
    resolveHost(host)
      .then(resolve, reject)
      .finally(() => clearTimeout(timer));
  }).then(
    (addresses) => callback(null, all ? addresses : (addresses[0]?.address ?? ""), addresses[0]?.family),
    (error) => callback(error, []),
  );
};
