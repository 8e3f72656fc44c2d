/**
 * Encodes user data before it leaves the process, for example to encrypt it. `key` is the job's fairness key, or empty.
 * The methods can be called concurrently. See docs/develop/encryption.md.
 */
export interface PayloadCodec {
  /** Marks the data that this codec has encoded: 1 to 64 letters, digits, dots, hyphens and underscores. */
  readonly name: string;
  /** Returns the bytes to store. They may differ in each call. */
  encode(data: Buffer, key: string): Promise<Uint8Array>;
  /**
   * Reverses `encode`. After an error, the job waits for a worker that can decode it, without using an attempt.
   *
   * @throws {KeyDeletedError} No worker will ever be able to.
   */
  decode(data: Buffer, key: string): Promise<Uint8Array>;
  /**
   * Returns a keyed hash of at least 16 bytes, such as an HMAC. It must not change when encryption keys rotate, unless
   * the data starts with the byte 1. That marks a schedule, which is encrypted again only if its hash changes.
   */
  fingerprint(data: Buffer, key: string): Promise<Uint8Array>;
}

/** Throw this from a codec if an encryption key is gone for good. A job that needs the key fails permanently. */
export class KeyDeletedError extends Error {
  override readonly name = "KeyDeletedError";
}

/** A value could not be encoded or decoded. The codec's own error is the `cause`. */
export class CodecError extends Error {
  override readonly name = "CodecError";

  constructor(
    readonly operation: "encode" | "decode",
    problem: string,
    options?: ErrorOptions,
  ) {
    super(`CODEC_FAILED: cannot ${operation} a value. ${problem}`, options);
  }
}

const PREFIX = "sched-encoded:";

/** Whether a stored value is the output of a codec. See docs/reference/clients.md#encoded-values. */
export function isEncoded(value: unknown): value is `sched-encoded:${string}` {
  return typeof value === "string" && value.startsWith(PREFIX);
}

export function formatEncoded(codec: string, key: string, fingerprint: Uint8Array, data: Uint8Array): string {
  return PREFIX + [codec, ...[key, fingerprint, data].map((each) => Buffer.from(each).toString("base64"))].join(":");
}

export function parseEncoded(value: string): { codec: string; key: string; data: Buffer } {
  const [, codec = "", key = "", , data = ""] = value.split(":");
  return { codec, key: Buffer.from(key, "base64").toString(), data: Buffer.from(data, "base64") };
}
