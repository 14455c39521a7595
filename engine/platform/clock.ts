import type { UnixMillis } from "../model/ids.ts";

export interface Clock {
  /** Wall-clock time: for what users read and what the leader stamps. May jump. */
  now(): UnixMillis;
  /** Milliseconds since an arbitrary start, never going back, counting suspend (leases). */
  monotonicMillis(): number;
}

/** A time for which the machine was suspended, or the node paused. In Unix milliseconds. */
export type Sleep = { readonly fromMillis: number; readonly untilMillis: number };

/** Keeps a server's sleeps across its restarts. If they are lost, they count toward timeouts. */
export interface SleepStore {
  read(): readonly Sleep[];
  write(sleeps: readonly Sleep[]): void;
}
