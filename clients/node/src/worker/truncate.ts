// More than the cluster stores of an error.
const ACK_BYTES = 16_384;

/** The round trip through UTF-8 also replaces unpaired surrogates, which the cluster would reject. */
export function truncate(value: string, maxBytes = ACK_BYTES): string {
  return Buffer.from(value).toString("utf8", 0, maxBytes);
}
