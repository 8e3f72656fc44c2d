// Reads the API token, and keeps secrets out of messages.
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import type { Converter } from "./validation.js";

/** The API token cannot be read or sent, which no retry changes. */
export class TokenError extends Error {}

// What an HTTP header can carry.
const TOKEN_PATTERN = /^[!-~]*$/;

/** Hides API tokens. Unlike `redact`, it suits any text, because it keeps IDs such as "welcome:anna@example". */
export function redactTokens(text: string): string {
  return text.replace(/sched_[\w-]{43}/g, "***");
}

/** Hides a URL's user and password, and an API token that was given instead of a path or URL. */
export function redact(text: string): string {
  return redactTokens(text).replace(/[^/\s']+:[^/\s]+(?=@)/g, "***");
}

/** Like `text`, but its error does not show the value. */
export const secretText: Converter<string> = (value, path) => {
  if (typeof value === "string") return value;
  throw new TypeError(`${path} must be a string, not a value of type ${typeof value}.`);
};

export class Credentials {
  readonly #given: string | undefined;
  // A handler may change the working directory.
  readonly #directory = process.cwd();

  constructor(token: string | undefined) {
    this.#given = token;
  }

  /** The API token, or the file that contains it. */
  get source(): { token: string | undefined; tokenFile: string | undefined } {
    const { SCHED_TOKEN, SCHED_TOKEN_FILE: file } = process.env;
    const tokenFile = file && this.#given === undefined ? resolve(this.#directory, file) : undefined;
    return { token: this.#given ?? SCHED_TOKEN, tokenFile };
  }

  /** Returns "" if there is no API token. Its file is read every time, so that it can be rotated. */
  readToken(): string {
    const { token: given = "", tokenFile } = this.source;

    // A byte-order mark counts as white space.
    const token = (tokenFile ? readTokenFile(tokenFile) : given).trim();
    if (TOKEN_PATTERN.test(token)) return token;
    const [place, fix] = tokenFile
      ? [`SCHED_TOKEN_FILE ('${redact(tokenFile)}')`, "Save only the token in that file, as UTF-8."]
      : [this.#given === undefined ? "SCHED_TOKEN" : "'token'", "Set it to only the token."];
    throw new TokenError(`The API token in ${place} has characters other than visible ASCII. ${fix}`);
  }
}

function readTokenFile(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    // The cause is left out, because it has the path.
    throw new TokenError(`Cannot read the file in SCHED_TOKEN_FILE: ${redact((error as Error).message)}.`);
  }
}
