import { createCipheriv, createDecipheriv, createHmac, randomBytes } from "node:crypto";
import { KeyDeletedError, type PayloadCodec } from "./codec.js";

const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const MAX_ID_BYTES = 255;

/** A key has 32 random bytes, which a string holds in Base64. `openssl rand -base64 32` prints one. */
export interface AesGcmOptions {
  /** The encryption keys by ID, with all that stored data still needs. `null` marks a key as gone for good. */
  keys: Readonly<Record<string, string | Uint8Array | null>>;
  /** The ID of the key that encrypts new data. It is stored in the clear. */
  currentKeyId: string;
  /** The key for fingerprints. Keep it when you rotate the others. */
  fingerprintKey: string | Uint8Array;
}

/** Encrypts with AES-256-GCM and a random nonce. All clients read each other's data. */
export class AesGcmCodec implements PayloadCodec {
  readonly name = "aes-gcm";
  readonly #keys: Map<string, Buffer | null>;
  readonly #currentKeyId: string;
  readonly #fingerprintKey: Buffer;

  /** @throws {TypeError} A key is malformed, or the current key is missing. */
  constructor({ keys, currentKeyId, fingerprintKey }: AesGcmOptions) {
    const entries = Object.entries(keys);
    this.#keys = new Map(entries.map(([id, key]) => [id, key === null ? null : readKey(`The key '${id}'`, key)]));
    this.#currentKeyId = currentKeyId;
    this.#fingerprintKey = readKey("The fingerprint key", fingerprintKey);
    if (!this.#keys.get(currentKeyId) || Buffer.byteLength(currentKeyId) > MAX_ID_BYTES) {
      throw new TypeError(`currentKeyId is '${currentKeyId}', but must name a key, in up to ${MAX_ID_BYTES} bytes.`);
    }
  }

  async encode(data: Buffer, key: string): Promise<Buffer> {
    const [id, nonce] = [Buffer.from(this.#currentKeyId), randomBytes(NONCE_BYTES)];
    const cipher = createCipheriv("aes-256-gcm", this.#findKey(this.#currentKeyId), nonce).setAAD(Buffer.from(key));
    return Buffer.concat([Buffer.of(id.length), id, nonce, cipher.update(data), cipher.final(), cipher.getAuthTag()]);
  }

  async decode(data: Buffer, key: string): Promise<Buffer> {
    const nonceStart = 1 + data.readUInt8();
    const id = data.toString("utf8", 1, nonceStart);
    const [secret, nonce] = [this.#findKey(id), data.subarray(nonceStart, nonceStart + NONCE_BYTES)];
    try {
      const decipher = createDecipheriv("aes-256-gcm", secret, nonce, { authTagLength: TAG_BYTES });
      decipher.setAAD(Buffer.from(key)).setAuthTag(data.subarray(-TAG_BYTES));
      return Buffer.concat([decipher.update(data.subarray(nonceStart + NONCE_BYTES, -TAG_BYTES)), decipher.final()]);
    } catch (cause) {
      throw new Error(`The key '${id}' is not the one that encrypted the data, or the data was changed.`, { cause });
    }
  }

  async fingerprint(data: Buffer, key: string): Promise<Buffer> {
    const keyId = data[0] === 1 ? this.#currentKeyId : "";
    return createHmac("sha256", this.#fingerprintKey).update(`${key}\0${keyId}`).update(data).digest();
  }

  #findKey(id: string): Buffer {
    const key = this.#keys.get(id);
    if (key === null) throw new KeyDeletedError(`The key '${id}' was deleted.`);
    if (key === undefined) throw new Error(`The key '${id}' is unknown. Add it to the codec's keys.`);
    return key;
  }
}

// The error must not show the key.
function readKey(subject: string, key: string | Uint8Array | undefined): Buffer {
  const bytes = typeof key === "string" ? Buffer.from(key, "base64") : Buffer.from(key ?? []);
  if (bytes.length === KEY_BYTES) return bytes;
  throw new TypeError(
    `${subject} has ${bytes.length} bytes, but needs ${KEY_BYTES}. Create one with: openssl rand -base64 32`,
  );
}
