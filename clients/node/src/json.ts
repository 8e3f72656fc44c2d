// Payloads and results are stored as JSON text, so that every client reads the same value, including a bare string.
import { inspect, types } from "node:util";
import { ClientFail, messageOf, ResultError } from "./errors.js";
import type { WireLease, WireResult } from "./wire.js";

const JSON_TYPE = "application/json";

/** The start of the text that is stored in place of a result that cannot be stored. */
export const NOT_STORED = "The handler's result could not be stored:";

/** The type of a value after a round trip through JSON. For example, a `Date` becomes a string. */
export type Serialized<T> = T extends { toJSON(): infer Json }
  ? Json
  : T extends object
    ? { [Name in keyof T]: Serialized<T[Name]> }
    : T;

/** Returns the payload fields of a job. Bytes, and a string with a content type other than JSON, are sent as is. */
export function encodePayload(payload: unknown, contentType: unknown): Record<string, string> {
  if (payload === undefined) return {};
  if (payload instanceof Uint8Array) {
    return {
      payload_base64: Buffer.from(payload).toString("base64"),
      content_type: `${contentType ?? "application/octet-stream"}`,
    };
  }

  const type = `${contentType ?? JSON_TYPE}`;
  const isText = typeof payload === "string" && !isJson(type);
  return { payload: isText ? payload : JSON.stringify(payload, rejectChangedPayload), content_type: type };
}

export function decodePayload(job: WireLease): unknown {
  const { payload, payload_base64: base64, content_type: type = "" } = job;
  if (job.codec_error) throw new Error(job.codec_error);

  // The API returns text with control characters as base64, and bytes that happen to be text as a string.
  if (base64 !== undefined) {
    const bytes = Buffer.from(base64, "base64");
    return isJson(type) ? parsePayload(bytes.toString()) : type.startsWith("text/") ? bytes.toString() : bytes;
  }

  if (type === "application/octet-stream") return Buffer.from(`${payload ?? ""}`);
  return typeof payload === "string" && isJson(type) ? parsePayload(payload) : payload;
}

// No other build can read invalid JSON either, so a retry would not help.
function parsePayload(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch (error) {
    throw new ClientFail(`The payload is not valid JSON: ${messageOf(error)}`);
  }
}

/** Never throws. The handler has done its work, so an explanation replaces a result that is not JSON. */
export function encodeResult(result: unknown): string | null {
  try {
    return JSON.stringify(result, rejectLostValue) ?? null;
  } catch (error) {
    return `${NOT_STORED} ${messageOf(error)}`;
  }
}

/** Returns the result of a successful job. A result that is not JSON, as from a shell worker, is text or bytes. */
export function decodeResult(job: WireResult): unknown {
  if (job.deleted) throw new ResultError(job.id, "The job was deleted.");
  if (job.redacted) throw new ResultError(job.id, "This API token may not read it. Use the submitter's token.");
  if (job.codec_error) throw new ResultError(job.id, job.codec_error);
  if (job.result_truncated) {
    throw new ResultError(
      job.id,
      "It was truncated. A result can have 256 KiB, so store larger data elsewhere, and return a reference to it. If " +
        "it was only read together with too many others, read it by the job's ID.",
    );
  }

  const bytes = job.result_base64 === undefined ? undefined : Buffer.from(job.result_base64, "base64");
  const result = bytes?.toString() ?? job.result;
  if (typeof result !== "string") return result;
  if (result.startsWith(NOT_STORED)) throw new ResultError(job.id, result);
  return parseOr(result, bytes ?? result);
}

export function encodeCursor(cursor: unknown): string | undefined {
  return JSON.stringify(cursor, rejectChangedPayload);
}

/** Unlike a cursor, a step's value may have a valid `Date`, because its type is `Serialized`. */
export function encodeStepValue(stepValue: unknown): string | undefined {
  return JSON.stringify(stepValue, function (this: Record<string, unknown>, key, value: unknown) {
    return types.isDate(this[key]) && value !== null ? value : rejectChangedPayload.call(this, key, value);
  });
}

/** Returns JSON text, so that the string "42" and the number 42 stay distinct. */
export function encodeSignal(value: unknown): string {
  const json = encodeStepValue(value) ?? "true";
  if (json === "null") throw new TypeError("A signal's value cannot be null. Omit the value, or pass false.");
  return json;
}

/** Decodes a bytes field. Content that is not JSON, as from a shell worker, is text or bytes. */
export function decodeText(content: unknown, base64: string | undefined): unknown {
  if (base64 === undefined) return typeof content === "string" ? parseOr(content, content) : content;
  const bytes = Buffer.from(base64, "base64");
  return parseOr(bytes.toString(), bytes);
}

export function parseOr(json: string, fallback: unknown): unknown {
  try {
    return JSON.parse(json);
  } catch {
    return fallback;
  }
}

function isJson(contentType: string): boolean {
  return /^application\/([^;]+\+)?json\b/i.test(contentType);
}

// A handler would receive a string where its payload type promises a Date, and a plain object for a Buffer.
function rejectChangedPayload(this: Record<string, unknown>, key: string, value: unknown): unknown {
  const original = this[key];
  const isChanged = typeof original === "object" && (types.isDate(original) || ArrayBuffer.isView(original));
  if (isChanged || ["function", "symbol", "bigint"].includes(typeof value)) throw notJson(key, this[key]);
  return rejectLostValue.call(this, key, value);
}

// JSON.stringify would silently write {} or null for these values.
function rejectLostValue(this: Record<string, unknown>, key: string, value: unknown): unknown {
  if (value === null && types.isDate(this[key])) throw notJson(key, this[key]);
  if (typeof value === "number" ? !Number.isFinite(value) : hasHiddenContent(value)) throw notJson(key, value);
  return value;
}

// Built-in classes such as Map, Error, RegExp and Headers keep their content outside their enumerable properties, and
// so does a class with only private fields.
function hasHiddenContent(value: unknown): boolean {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return false;

  // A plain object can come from another realm, as under Jest, and then has another Object.prototype.
  const prototype = Object.getPrototypeOf(value);
  if (prototype === Object.prototype || prototype === null || Object.getPrototypeOf(prototype) === null) return false;
  return types.isNativeError(value) || types.isPromise(value) || Object.keys(value).length === 0;
}

function notJson(key: string, value: unknown): TypeError {
  const place = key ? ` in '${key}'` : "";
  return new TypeError(`JSON cannot represent ${inspect(value)}${place}. Use a string, number, array or plain object.`);
}
