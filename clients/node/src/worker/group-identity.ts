// Computes what the cluster compares a group's children by. All clients compute the same bytes.
// See docs/reference/state-machine.md#comparing-children.
import { createHash } from "node:crypto";
import type { WireChildSpec, WireGroupIdentity } from "../wire.js";

const [VERSION, SALTED_VERSION] = ["01", "02"];
const MAX_COLUMNS = 32;
const CONSTANT = "ff".repeat(8);

// From here on, JSON.stringify writes an integer with an exponent.
const MIN_EXPONENTIAL = 1e21;

// Serializers can omit these.
const DEFAULTS = ["", "0", "false"];

type Child = readonly [type: string, payload: Buffer];

/** One value in a child's payload. */
interface Cell {
  child: number;
  /** The value's index in each array that contains it, such as `.0.2`. */
  indexes: string;
  value: string;
}

/** With a secret `salt`, the hashes do not let anyone test a guess of a payload. */
export function identityOf(name: string, specs: WireChildSpec[], salt?: Buffer): WireGroupIdentity {
  const children = specs.map(
    ({ type, payload = "", payload_base64: base64 }): Child => [
      type,
      base64 ? Buffer.from(base64, "base64") : Buffer.from(payload),
    ],
  );
  const hash = createHash("sha256").update(salt ?? "");
  const length = Buffer.alloc(4);
  for (const part of children.flatMap(([type, payload]) => [Buffer.from(type), payload])) {
    length.writeUInt32BE(part.length);
    hash.update(length).update(part);
  }

  const fingerprint = fingerprintOf(children, salt).toString("base64");
  return { name, count: specs.length, hash_base64: hash.digest("base64"), fingerprint_base64: fingerprint };
}

export function fingerprintOf(children: readonly Child[], salt?: Buffer): Buffer {
  const types = new Map<string, { count: number; columns: Map<string, Cell[]> }>();
  for (const [child, [type, payload]] of children.entries()) {
    const ofType = types.get(type) ?? { count: 0, columns: new Map<string, Cell[]>() };
    types.set(type, ofType);
    ofType.count++;
    for (const [path, indexes, value] of valuesOf(payload)) {
      const column = ofType.columns.get(path) ?? [];
      ofType.columns.set(path, column);
      column.push({ child, indexes, value });
    }
  }

  const typeCells = children.map(([type], child) => ({ child, indexes: "", value: type }));
  const hashes = [...types].flatMap(([type, { count, columns }]) =>
    [...columns].map(([path, cells]) => columnOf(type + path, cells, count, salt)),
  );
  hashes.push(columnOf("", typeCells, children.length, salt));
  const version = salt ? SALTED_VERSION : VERSION;
  return Buffer.from(version + [...new Set(hashes)].sort().slice(0, MAX_COLUMNS).join(""), "hex");
}

function columnOf(path: string, cells: Cell[], childCount: number, salt: Buffer | undefined): string {
  const distinctCount = new Set(cells.map(({ indexes, value }) => `${indexes}=${value}`)).size;

  // Any value of a type's only child may be its item.
  const varies = (childCount === 1 && path !== "") || distinctCount * childCount > cells.length;
  return (varies ? hashOf(cells, salt) : CONSTANT) + createHash("sha256").update(path).digest("hex").slice(0, 8);
}

function hashOf(column: Cell[], salt: Buffer | undefined): string {
  // A constant in the items of arrays varies only in its positions.
  const isConstant =
    column.length > 1 && column.every(({ indexes, value }) => indexes !== "" && value === column[0]?.value);
  const hash = createHash("sha256").update(salt ?? "");
  for (const { child, indexes, value } of column) hash.update(`${child}${indexes}=${isConstant ? "" : value}\0`);
  return hash.digest("hex").slice(0, 16);
}

function valuesOf(payload: Buffer): [path: string, indexes: string, value: string][] {
  try {
    return [...flatten(JSON.parse(payload.toString() || "null"), "", "")].filter((each) => !DEFAULTS.includes(each[2]));
  } catch {
    return [["", "", createHash("sha256").update(payload).digest("hex").toUpperCase()]];
  }
}

function* flatten(value: unknown, path: string, indexes: string): Generator<[string, string, string]> {
  if (Array.isArray(value)) {
    for (const [index, item] of value.entries()) yield* flatten(item, `${path}\0[`, `${indexes}.${index}`);
  } else if (typeof value === "object") {
    for (const [name, member] of Object.entries(value ?? {})) yield* flatten(member, `${path}\0.${name}`, indexes);
  } else {
    yield [path, indexes, typeof value === "number" ? normalize(value) : `${value}`];
  }
}

function normalize(number: number): string {
  if (Number.isInteger(number) && Math.abs(number) < MIN_EXPONENTIAL) return `${number}`;
  const bits = Buffer.alloc(8);
  bits.writeDoubleBE(number);
  return bits.toString("hex").toUpperCase();
}
