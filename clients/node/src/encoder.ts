import { isUtf8 } from "node:buffer";
import { CodecError, formatEncoded, isEncoded, type PayloadCodec, parseEncoded } from "./codec.js";
import { messageOf } from "./errors.js";
import { parseOr } from "./json.js";
import type { WireScheduleSpec } from "./wire.js";

const FINGERPRINT_BYTES = 16;

// The first line of an encoded error. The cluster shows it in lists, and groups errors by it.
const ENCODED_ERROR = "The error is encoded.";

// An error is encoded in two parts, because the copy in a follow-up's header has only its first KiB.
const ERROR_PARTS = [
  [0, 384],
  [384, 3_072],
] as const;

const ERROR_FIELDS = ["error", "sched-parent-error"];

// These hold the user's own JSON or names.
const OPAQUE_FIELDS = ["payload", "result", "parent_result", "saved_state", "labels"];

const CONTROL_CHARACTER = /(?![\t\n\r])\p{Cc}/u;

type Message = Record<string, unknown>;

/**
 * Who wrote an attempt's error. The client's own errors can quote a value, so they are always encoded. The codec's stay
 * clear, because they explain why nothing can be decoded.
 */
export type ErrorSource = "handler" | "client" | "codec";

/** The fields of a job, a child or a trigger that concern its payload. */
interface WithPayload {
  type?: string | undefined;
  key?: string | undefined;
  payload?: string | undefined;
  payload_base64?: string | undefined;
  on_success?: unknown;
  on_dead?: unknown;
}

/**
 * Applies a client's codec to the JSON of the HTTP API. Without a codec, it returns what it is given.
 *
 * A `scope` identifies what the cluster compares a value for, such as a job's ID. It is part of the fingerprint, so
 * that fingerprints do not reveal equal values in different jobs. A value that is never compared has none.
 */
export class Encoder {
  readonly #codec: PayloadCodec | undefined;
  readonly #encodesErrors: boolean;

  constructor(codec?: PayloadCodec, encodesErrors = false) {
    this.#codec = codec;
    this.#encodesErrors = encodesErrors;
  }

  get hasCodec(): boolean {
    return this.#codec !== undefined;
  }

  /** Empty text stays empty. */
  async encodeText(text: string, key: string, scope?: string): Promise<string> {
    return this.#codec && text !== "" ? this.#encode(this.#codec, Buffer.from(text), key, scope) : text;
  }

  /**
   * Returns a copy with the payloads of the job and its follow-ups encoded. An empty payload is encoded too, to keep the
   * job from workers without the codec. A trigger, which has no type, keeps its schedule's payload if it has none.
   */
  async encodeJob<Job extends WithPayload>(job: Job, scope: string | undefined, inheritedKey = ""): Promise<Job> {
    if (!this.#codec || (job.type ?? job.payload ?? job.payload_base64) === undefined) return job;
    const key = job.key || inheritedKey;
    const data = job.payload_base64 ? Buffer.from(job.payload_base64, "base64") : Buffer.from(job.payload ?? "");
    return {
      ...job,
      payload: await this.#encode(this.#codec, data, key, scope),
      payload_base64: undefined,
      on_success: await this.encodeFollowUp(job.on_success, scope, key),
      on_dead: await this.encodeFollowUp(job.on_dead, scope, key),
    };
  }

  /** Takes the result of `prepare`, or undefined. */
  async encodeFollowUp(job: unknown, scope: string | undefined, inheritedKey = ""): Promise<unknown> {
    const prepared = job as { toJSON(): WithPayload } | undefined;
    return prepared && this.#codec ? this.encodeJob(prepared.toJSON(), scope, inheritedKey) : job;
  }

  /** The first byte of the scope lets a codec have the schedule encrypted with a new key. */
  async encodeSchedule(schedule: WireScheduleSpec): Promise<WireScheduleSpec> {
    return { ...schedule, job: await this.encodeJob(schedule.job as WithPayload, `\x01${schedule.name}`) };
  }

  /** Encodes an attempt's error, if the client should. Never throws. */
  async encodeError(error: string, key: string, source: ErrorSource): Promise<string> {
    const [codec, isSecret] = [this.#codec, source === "handler" ? this.#encodesErrors : source === "client"];
    if (!codec || !isSecret || error === "") return error;
    const headline = error.startsWith("RUN_TIMEOUT") ? `RUN_TIMEOUT: ${ENCODED_ERROR}` : ENCODED_ERROR;
    const parts = ERROR_PARTS.map(([start, end]) => Buffer.from(error).subarray(start, end));
    try {
      const encoded = await Promise.all(parts.map((part) => part.length > 0 && this.#encode(codec, part, key)));
      return [headline, ...encoded].filter(Boolean).join("\n");
    } catch (failure) {
      return `${headline} Its text was lost. ${messageOf(failure)}`;
    }
  }

  /** Returns the secret that keeps the hashes of a job's children from revealing their payloads. */
  async saltOfChildren(parentId: string, key: string): Promise<Buffer | undefined> {
    return this.#codec && this.#fingerprint(this.#codec, Buffer.from(`\0${parentId}`), key);
  }

  /**
   * Decodes a response in place: its errors as far as possible, and these bytes fields at any depth.
   *
   * @throws {CodecError} A field cannot be decoded.
   */
  decode<T extends object>(response: T, ...fields: string[]): Promise<T> {
    return this.#walk(response, fields, true);
  }

  /** Like `decode`, but a field that cannot be decoded stays as it is, beside a `codec_error`. */
  tryDecode<T extends object>(response: T, ...fields: string[]): Promise<T> {
    return this.#walk(response, fields, false);
  }

  async #walk<T extends object>(response: T, fields: string[], mustDecode: boolean): Promise<T> {
    for (const [message, name, value] of findEncoded(response as Message, fields)) {
      try {
        if (fields.includes(name)) setBytes(message, name, await this.#decode(value));
        else message[name] = await this.#decodeError(value);
      } catch (error) {
        if (mustDecode) throw error;
        message.codec_error = messageOf(error);
      }
    }

    return response;
  }

  async #encode(codec: PayloadCodec, data: Buffer, key: string, scope?: string): Promise<string> {
    const scoped = scope ? Buffer.concat([Buffer.from(`${scope}\0`), data]) : undefined;
    const fingerprint = scoped ? await this.#fingerprint(codec, scoped, key) : Buffer.alloc(0);
    return formatEncoded(codec.name, key, fingerprint, await callCodec("encode", () => codec.encode(data, key)));
  }

  async #fingerprint(codec: PayloadCodec, data: Buffer, key: string): Promise<Buffer> {
    const hash = await callCodec("encode", () => codec.fingerprint(data, key));
    if (hash.length >= FINGERPRINT_BYTES) return hash.subarray(0, FINGERPRINT_BYTES);
    throw new CodecError("encode", `The codec's fingerprint has ${hash.length} bytes, but needs ${FINGERPRINT_BYTES}.`);
  }

  async #decode(value: string): Promise<Buffer> {
    const [codec, { codec: name, key, data }] = [this.#codec, parseEncoded(value)];
    if (codec?.name === name) return callCodec("decode", () => codec.decode(data, key));
    throw new CodecError("decode", `It was encoded with '${name}', which is not this client's codec. Configure it.`);
  }

  async #decodeError(error: string): Promise<string> {
    const [headline = "", ...lines] = error.split("\n");
    const parts: Buffer[] = [];
    for (const line of lines) {
      const part = await this.#decode(line).catch(() => undefined);
      if (!part) break;
      parts.push(part);
    }

    return parts.length > 0 ? Buffer.concat(parts).toString() : headline;
  }
}

function* findEncoded(message: Message, fields: string[]): Generator<[Message, string, string]> {
  for (const [name, value] of Object.entries(message)) {
    if (typeof value === "string") {
      const isError = ERROR_FIELDS.includes(name) && value.split("\n", 1)[0]?.endsWith(ENCODED_ERROR);
      if (isError || (fields.includes(name) && isEncoded(value) && !message[`${name}_truncated`])) {
        yield [message, name, value];
      }
    } else if (typeof value === "object" && value !== null && !OPAQUE_FIELDS.includes(name)) {
      yield* findEncoded(value as Message, name === "headers" ? [] : fields);
    }
  }
}

// Sets a bytes field as the HTTP API would have returned it.
function setBytes(message: Message, name: string, data: Buffer): void {
  const text = isUtf8(data) ? data.toString() : undefined;
  if (text === "") {
    delete message[name];
  } else if (text === undefined || CONTROL_CHARACTER.test(text)) {
    delete message[name];
    message[`${name}_base64`] = data.toString("base64");
  } else {
    message[name] = name === "payload" && !message.content_type && /^[[{]/.test(text) ? parseOr(text, text) : text;
  }
}

async function callCodec(operation: CodecError["operation"], call: () => Promise<Uint8Array>): Promise<Buffer> {
  try {
    const bytes = await call();
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  } catch (cause) {
    throw new CodecError(operation, messageOf(cause), { cause });
  }
}
