import type { CoreImage } from "./core.ts";
import type { Boot, Effects, Input, ProposeResult, RaftConfig } from "./types.ts";

/** The serialisable part of a node's configuration. */
export type RecordedConfig = Omit<RaftConfig, "rng" | "trace">;

/**
 * Everything that determines a node's behaviour, in order. Random numbers follow the input that
 * drew them, so that a recorded node can keep its own random source.
 */
export type Recorded =
  /** A replay can begin here. In the middle of a recording it is what a replay must have reached. */
  | { readonly kind: "start"; readonly config: RecordedConfig; readonly from: RecordedStart }
  | { readonly kind: "input"; readonly input: Input }
  | { readonly kind: "draw"; readonly value: number }
  | { readonly kind: "answer"; readonly result: ProposeResult }
  | { readonly kind: "take"; readonly effects: Effects | null }
  /** The preceding input or take broke an invariant, and the node stopped. */
  | { readonly kind: "broken"; readonly invariant: string };

type RecordedStart =
  | { readonly kind: "boot"; readonly boot: Boot }
  | { readonly kind: "image"; readonly image: CoreImage };

/**
 * Stores recorded events within its own size limit. Must not throw; the node runs on without it.
 */
export interface RecordKeeper {
  add(event: Recorded): void;
  /** Called after every take. Returns true to restart the recording with a new image. */
  wantsStart(): boolean;
}
