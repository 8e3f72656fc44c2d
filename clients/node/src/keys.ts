import { MAX_KEYS_PER_PAGE } from "./contract.js";
import { type Pause, pausesOf } from "./pause.js";
import { type RateLimit, rateLimit } from "./queue-options.js";
import type { Transport } from "./transport.js";
import {
  type Duration,
  duration,
  message,
  nonEmptyText,
  type Optional,
  positiveInteger,
  type Schema,
  type Time,
  text,
  time,
} from "./validation.js";
import type { WireKeyLimits, WireKeyPage, WireKeySettings } from "./wire.js";

/** The limits and weight of one fairness key. The queue's own limits still apply. */
export type KeyLimits = Optional<{
  /** The maximum number of leased jobs. A key of an ordered queue still runs one job at a time. */
  maxConcurrency: number;
  /** The rate limit on starts. */
  rate: RateLimit;
  /** The key's share of starts within a priority, from 1 to 100. Default: 1. */
  weight: number;
}>;

/** Set `until` or `duration`. Without either, the pause lasts until `resume`. */
export type PauseOptions = Optional<{
  /** A time in the past ends the application's pause. */
  until: Time;
  /** From 1 s to 366 days. */
  duration: Duration;
  /** The reason for the pause, up to 200 characters. */
  note: string;
}>;

/** What limits one fairness key in one queue. */
export interface KeySettings {
  queue: string;
  key: string;
  /** Undefined if the key has no override. */
  override: KeyLimits | undefined;
  /** The override, completed from the queue's per-key limits. An undefined limit means unlimited. */
  effectiveLimits: KeyLimits;
  /** The pauses of the key, then those of its queue. */
  pauses: Pause[];
}

const keyLimits = message({
  maxConcurrency: positiveInteger,
  rate: rateLimit,
  weight: positiveInteger,
} satisfies Schema<KeyLimits>);

const pauseOptions = message({ until: time, duration, note: text } satisfies Schema<PauseOptions>);

/**
 * Manages the limits, weights and pauses of single fairness keys. Changes are idempotent, and return the key's new
 * settings. They throw `SchedError` with the reason `FEATURE_NOT_ENABLED` if the cluster's feature level is below 2.
 */
export class Keys {
  readonly #transport: Transport;

  /** @internal */
  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /**
   * Replaces a key's whole override. Set at least one limit; the others keep the queue's per-key settings. It applies
   * to waiting jobs, but stops no running job. Throws `SchedError` if the namespace's quota is used up.
   */
  async setOverride(queue: string, key: string, limits: KeyLimits): Promise<KeySettings> {
    return this.#change(queue, key, "override", keyLimits(limits, "limits"));
  }

  /** Returns a key to the queue's per-key limits and to weight 1. Succeeds if the key has no override. */
  async removeOverride(queue: string, key: string): Promise<KeySettings> {
    return this.#change(queue, key, "reset", {});
  }

  /** Stops starting a key's jobs. The key still accepts jobs. This replaces the application's previous pause. */
  async pause(queue: string, key: string, options: PauseOptions = {}): Promise<KeySettings> {
    return this.#change(queue, key, "pause", { ...pauseOptions(options, "options"), source: "APPLICATION" });
  }

  /** Ends the application's pause of a key, if there is one. An operator's or a handler's pause remains. */
  async resume(queue: string, key: string): Promise<KeySettings> {
    return this.#change(queue, key, "resume", { source: "APPLICATION" });
  }

  /** Reads any key's settings. Throws `SchedError` with the reason `QUEUE_NOT_FOUND` for an unknown queue. */
  async get(queue: string, key: string): Promise<KeySettings> {
    const query = new URLSearchParams({ key: nonEmptyText(key, "The key") });
    return settingsOf(await this.#transport.request<WireKeySettings>("GET", `${pathOf(queue)}/key?${query}`));
  }

  /** Yields the keys of a queue that have an override or a pause. */
  async *list(queue: string): AsyncGenerator<KeySettings, void> {
    const query = new URLSearchParams({ page_size: `${MAX_KEYS_PER_PAGE}` });
    while (true) {
      const page = await this.#transport.request<WireKeyPage>("GET", `${pathOf(queue)}/keys?${query}`);
      yield* page.keys.map(settingsOf);
      if (!page.next_page_token) return;
      query.set("page_token", page.next_page_token);
    }
  }

  async #change(queue: string, key: string, verb: string, fields: object): Promise<KeySettings> {
    const path = `${pathOf(queue)}/keys:${verb}`;
    const body = { key: nonEmptyText(key, "The key"), ...fields };
    const { settings } = await this.#transport.request<{ settings: WireKeySettings }>("POST", path, { body });
    return settingsOf(settings);
  }
}

function pathOf(queue: string): string {
  return `/v1/queues/${encodeURIComponent(nonEmptyText(queue, "The queue name"))}`;
}

function settingsOf(settings: WireKeySettings): KeySettings {
  return {
    queue: settings.queue,
    key: settings.key,
    override: settings.override && limitsOf(settings.override),
    effectiveLimits: limitsOf(settings.effective_limits ?? {}),
    pauses: pausesOf(settings),
  };
}

function limitsOf(limits: WireKeyLimits): KeyLimits {
  return { maxConcurrency: limits.max_concurrency, rate: limits.rate, weight: limits.weight };
}
