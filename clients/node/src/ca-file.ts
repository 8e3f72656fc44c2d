import { readFileSync } from "node:fs";
import { redactTokens } from "./credentials.js";
import { messageOf } from "./errors.js";

/** Node.js would treat a file without this text as a request for its default CAs. */
export const PEM_END = "-----END CERTIFICATE-----";

/** A PEM file with CA certificates. It is read for every request, so that the CA can be rotated. */
export class CaFile {
  #pem: string;

  constructor(readonly path: string) {
    try {
      this.#pem = this.#read();
    } catch (cause) {
      // The cause is left out, because it has the path.
      const message = `Cannot read certificates from '${path}' (caFile or SCHED_CA_FILE): ${messageOf(cause)}`;
      throw new Error(redactTokens(message));
    }
  }

  /** The file's content, or its last valid content while it is being replaced. */
  get pem(): string {
    try {
      this.#pem = this.#read();
    } catch {
      // The previous CAs are probably still in use.
    }
    return this.#pem;
  }

  #read(): string {
    const pem = readFileSync(this.path, "utf8");
    if (pem.includes(PEM_END)) return pem;
    throw new Error("The file has no certificate in PEM format.");
  }
}
