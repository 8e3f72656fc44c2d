import { MAX_ACKS_PER_REQUEST } from "../contract.js";
import { Deadline } from "../deadline.js";
import { countThatFits } from "../splitting.js";
import type { Transport } from "../transport.js";
import type { WireAck } from "../wire.js";

// Further acks wait and share the next request, so requests grow with the load.
const CONCURRENT_REQUESTS = 2;

// After this long, the acks of a request are sent alone.
const TIMEOUT_MS = 5_000;

interface WaitingAck {
  json: string;
  resolve(isAccepted: boolean): void;
}

/** Combines the acks of a worker's jobs into shared requests. It neither retries nor interprets errors. */
export class AckBatcher {
  readonly #transport: Transport;
  readonly #waiting: WaitingAck[] = [];
  #requests = 0;
  #isScheduled = false;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /**
   * Returns whether the cluster has confirmed the ack. If not, the caller sends the ack alone, which is idempotent. So
   * sharing a request never fails an ack, whether the cause is another ack, a proxy's size limit or an older node.
   */
  tryAck(lease: string, ack: WireAck): Promise<boolean> {
    return new Promise((resolve) => {
      this.#waiting.push({ json: JSON.stringify({ lease, ...ack }), resolve });
      this.#scheduleSending();
    });
  }

  #scheduleSending(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      while (this.#waiting.length > 0 && this.#requests < CONCURRENT_REQUESTS) void this.#send(this.#take());
    });
  }

  #take(): WaitingAck[] {
    return this.#waiting.splice(0, countThatFits(this.#waiting, MAX_ACKS_PER_REQUEST));
  }

  async #send(acks: WaitingAck[]): Promise<void> {
    this.#requests++;
    const body = () => `{"acks":[${acks.map(({ json }) => json).join(",")}]}`;
    const options = { body, deadline: Deadline.forOneAttempt(TIMEOUT_MS), prefersLeader: true, isAlone: true };
    const response = await this.#transport
      .request<{ results?: { acked?: object }[] }>("POST", "/v1/leases:ack", options)
      .catch(() => undefined);
    for (const [index, { resolve }] of acks.entries()) resolve(response?.results?.[index]?.acked !== undefined);
    this.#requests--;
    this.#scheduleSending();
  }
}
