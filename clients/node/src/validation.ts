// Checks options at run time, for callers without a type checker, and converts their values for the HTTP API.
import { inspect } from "node:util";
import { redact } from "./credentials.js";
import { suggestOption } from "./hints.js";

/** Milliseconds, or a string such as `500ms`, `30s`, `1h30m` or `2d`. */
export type Duration = number | `${number}${"ms" | "s" | "m" | "h" | "d"}${string}`;

/** A `Date`, or a time with a UTC offset such as `2031-07-01T06:00:00Z`. */
export type Time = Date | string;

/** Makes every field optional. A field that is `undefined` counts as absent. */
export type Optional<T> = { [Name in keyof T]?: T[Name] | undefined };

/** Checks and converts one value. `path` names the value in error messages. */
export type Converter<T = unknown> = (value: unknown, path: string) => T;

/** A converter for every option, so that the compiler reports an option that was left out. */
export type Schema<Options> = Record<keyof Options, Converter>;

const UNIT_MS: Record<string, number> = { ms: 1, s: 1e3, m: 60e3, h: 3_600e3, d: 86_400e3 };

export function invalid(path: string, expected: string, value: unknown): never {
  throw new TypeError(
    `${path} must be ${expected}, not ${redact(inspect(value, { depth: 0, maxStringLength: 100 }))}.`,
  );
}

export const text: Converter<string> = (value, path) =>
  typeof value === "string" ? value : invalid(path, "a string", value);

export const nonEmptyText: Converter<string> = (value, path) =>
  text(value, path) || invalid(path, "a non-empty string", value);

export const flag: Converter<boolean> = (value, path) =>
  typeof value === "boolean" ? value : invalid(path, "true or false", value);

export const integer: Converter<number> = (value, path) =>
  Number.isSafeInteger(value) ? (value as number) : invalid(path, "an integer", value);

export const positiveInteger: Converter<number> = (value, path) =>
  integer(value, path) > 0 ? (value as number) : invalid(path, "at least 1", value);

/** Accepts only the listed strings. */
export function oneOf<const Choice extends string>(...choices: Choice[]): Converter<Choice> {
  return (value, path) =>
    choices.includes(value as Choice) ? (value as Choice) : invalid(path, `one of ${choices.join(", ")}`, value);
}

export const unchanged: Converter = (value) => value;

export const abortSignal: Converter<AbortSignal> = (value, path) =>
  value instanceof AbortSignal ? value : invalid(path, "an AbortSignal", value);

export const duration: Converter<string> = (value, path) => {
  const ms = milliseconds(value, path);

  // Text stays as it is, because a schedule shows its intervals as written.
  return typeof value === "string" ? value : `${Math.round(ms)}ms`;
};

export const milliseconds: Converter<number> = (value, path) => {
  if (typeof value === "number" && Number.isFinite(value) && value >= 0) return value;
  if (typeof value !== "string" || !/^(\d+(\.\d+)?(ms|s|m|h|d))+$/.test(value)) {
    return invalid(path, 'a duration of 0 or more: milliseconds, or text such as "1h30m"', value);
  }

  const parts = [...value.matchAll(/([\d.]+)([a-z]+)/g)];
  return parts.reduce((sum, [, count, unit = ""]) => sum + Number(count) * (UNIT_MS[unit] ?? 0), 0);
};

/** Accepts a duration in a range, and returns whole milliseconds. */
export function between(min: Duration, max: Duration): Converter<number> {
  return (value, path) => {
    const ms = milliseconds(value, path);
    const isInRange = ms >= milliseconds(min, path) && ms <= milliseconds(max, path);
    return isInRange ? Math.round(ms) : invalid(path, `between ${min} and ${max}`, value);
  };
}

export const time: Converter<string> = (value, path) => {
  if (typeof value === "string") return value;
  const isValid = value instanceof Date && !Number.isNaN(value.getTime());
  return isValid ? value.toISOString() : invalid(path, "a valid Date or an RFC 3339 string", value);
};

export const textMap: Converter<Record<string, string>> = (value, path) =>
  Object.fromEntries(entriesOf(value, path).map(([name, item]) => [name, text(item, `${path}.${name}`)]));

/** Accepts an array or a single item. */
export function list<T>(item: Converter<T>): Converter<T[]> {
  return (value, path) => (Array.isArray(value) ? value : [value]).map((each) => item(each, path));
}

/** Accepts an object with only the schema's fields, and keeps their names. */
export function fields<S extends Record<string, Converter>>(schema: S) {
  const known = Object.keys(schema);
  return (value: unknown, path: string) => {
    const converted: Record<string, unknown> = {};
    for (const [name, item] of entriesOf(value, path, known)) {
      converted[name] = schema[name]?.(item, `${path}.${name}`);
    }

    return converted as { [Name in keyof S]?: ReturnType<S[Name]> };
  };
}

/** Like `fields`, but renames the fields to snake case. */
export function message(schema: Record<string, Converter>): Converter<Record<string, unknown>> {
  const convert = fields(schema);
  const snakeCase = (name: string) => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
  const wireNames = new Map(Object.keys(schema).map((name) => [name, snakeCase(name)]));
  return (value, path) => {
    const renamed: Record<string, unknown> = {};
    for (const [name, item] of Object.entries(convert(value, path))) renamed[wireNames.get(name) ?? name] = item;
    return renamed;
  };
}

// Omits undefined values, which would otherwise override defaults.
function entriesOf(value: unknown, path: string, known?: string[]): [string, unknown][] {
  if (Object.prototype.toString.call(value) !== "[object Object]") invalid(path, "an object", value);
  const entries = Object.entries(value as object);
  const unknown = known && entries.find(([name]) => !known.includes(name));
  if (unknown) throw new TypeError(`${path} has no field '${unknown[0]}'. ${suggestOption(unknown[0], known)}`);
  return entries.filter(([, item]) => item !== undefined);
}
