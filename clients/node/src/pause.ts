import type { WirePause } from "./wire.js";

/** Who paused a key or a queue. Each source has its own pause, which no other source shortens or ends. */
export type PauseSource = "OPERATOR" | "APPLICATION" | "HANDLER";

/** A pause that is in effect. */
export interface Pause {
  source: PauseSource;
  /** When the pause ends. Undefined if it lasts until it is resumed. */
  until: Date | undefined;
  /** The reason that was given for the pause. */
  note: string;
  /** The paused fairness key. Undefined if the whole queue is paused. */
  key: string | undefined;
}

export function pausesOf({ pauses = [] }: { pauses?: WirePause[] }): Pause[] {
  return pauses.map(({ source, until, note = "", key }) => ({
    source,
    until: until ? new Date(until) : undefined,
    note,
    key,
  }));
}
