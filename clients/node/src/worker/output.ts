import { messageOf } from "../errors.js";
import type { WireLease } from "../wire.js";
import type { WorkerServices } from "./settings.js";

// The maximum output per attempt, and per request.
const OUTPUT_BYTES = 1_000_000;
const PIECE_BYTES = 60_000;

const FLUSH_DELAY_MS = 1_000;

/** Buffers the output of one attempt and sends it to the cluster. */
export class JobOutput {
  readonly #services: WorkerServices;
  readonly #job: WireLease;
  #chunks: Buffer[] = [];
  #length = 0;
  #stored = 0;
  #isClosed = false;
  #timer: NodeJS.Timeout | undefined;
  #sending: Promise<void> | undefined;

  constructor(services: WorkerServices, job: WireLease) {
    this.#services = services;
    this.#job = job;
  }

  write(line: string): void {
    if (this.#isClosed || this.#length >= OUTPUT_BYTES) return;
    const chunk = Buffer.from(`${line}\n`).subarray(0, OUTPUT_BYTES - this.#length);
    this.#chunks.push(chunk);
    this.#length += chunk.length;
    this.#timer ??= setTimeout(async () => {
      await this.flush();
      this.#timer = undefined;
    }, FLUSH_DELAY_MS);
  }

  /** Sends the remaining output, and ignores later writes. Never throws. */
  close(): Promise<void> | undefined {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    return this.flush();
  }

  /** Sends the output so far. Never throws, and returns undefined if there is none. */
  flush(): Promise<void> | undefined {
    if (this.#length === 0) return undefined;
    this.#sending = (this.#sending ?? Promise.resolve())
      .then(() => this.#send())
      .catch((error) => {
        this.#services.logger.warn(`The output of job '${this.#job.id}' was not stored: ${messageOf(error)}`);
      });
    return this.#sending;
  }

  // The stored length can decrease after a leader change, so all output is kept. It is -1 if the lease is lost.
  async #send(): Promise<void> {
    const [session, token, sequence] = this.#job.lease.split(".");
    while (this.#stored >= 0 && this.#stored < this.#length) {
      const all = Buffer.concat(this.#chunks);
      this.#chunks = [all];
      const data = all.toString("base64", this.#stored, this.#stored + PIECE_BYTES);
      const piece = { job_seq: sequence, fencing_token: token, offset: `${this.#stored}`, data_base64: data };
      const { lengths } = await this.#services.transport.request<{ lengths: [string] }>(
        "POST",
        `/v1/sessions/${session}/output`,
        { body: { pieces: [piece] } },
      );
      this.#stored = Number(lengths[0]);
    }
  }
}
