import type { Result } from "../../lib/result.ts";
import type { Index, UnixMillis } from "../../model/ids.ts";
import type { overrideLimits } from "../../model/limits.ts";
import type { ApplyStop, Change, CommittedEntry } from "../apply.ts";
import type { Bootstrap, Command } from "../command.ts";
import type { SnapshotWalk } from "../snapshot/state-walk.ts";

/** A state of the frozen machine. Its records have the types of that release. */
export type FrozenState = {
  readonly featureLevel: number;
  readonly appliedIndex: Index;
  readonly appliedAt: UnixMillis;
  readonly changeCount: number;
  stateHash(): string;
};

export type FrozenChange = Pick<Change, "outcomes"> & {
  readonly facts: readonly { readonly kind: string; readonly recordKind?: string }[];
};

/** The exports of `scripts/frozen/entry-1.6.0.js`. */
export type FrozenMachine = {
  apply(state: FrozenState, entry: CommittedEntry): Result<FrozenChange, ApplyStop>;
  forceFeatureLevel(state: FrozenState, index: Index, command: Command): FrozenChange;
  restoreState(saved: FrozenState, bootstrap: Bootstrap, uploads: ReadonlySet<string>): FrozenState;
  decodeState(bytes: Uint8Array): Result<FrozenState, string>;
  encodeState(state: FrozenState): Uint8Array;
  encodeKinds(state: FrozenState, names: readonly string[]): Uint8Array;
  readonly StateWalk: new (state: FrozenState) => SnapshotWalk;
  readonly overrideLimits: typeof overrideLimits;
};

/** Loads the state machine of 1.6.0 on first use, so that a new cluster never pays for it. */
export const frozenMachine = (): FrozenMachine => require("./machine-1.6.0.js");
