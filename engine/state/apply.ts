import { assert } from "../lib/assert.ts";
import { err, ok, type Result } from "../lib/result.ts";
import { FEATURE_LEVEL, OLDEST_LEVEL } from "../model/feature-level.ts";
import type { Index, UnixMillis } from "../model/ids.ts";
import { Applying } from "./applying.ts";
import type { Command, CommandBody, Outcome } from "./command.ts";
import { type CommandDecodeError, decodeCommand } from "./command-codec.ts";
import { declarationOf } from "./command-table.ts";
import type { ClusterState } from "./create-state.ts";
import type { Fact } from "./fact.ts";
import { followJobs } from "./flows/follow-jobs.ts";

/** A committed log entry. Raft's entry type is assignable to it. */
export type CommittedEntry = {
  readonly index: Index;
  readonly kind: "normal" | "noop" | "conf";
  readonly data: Uint8Array;
};

export type Change = {
  /** One per submitted job, one for every other command, none for entries without a command. */
  readonly outcomes: readonly Outcome[];
  readonly facts: readonly Fact[];
  /** What was applied; null for entries without a command. */
  readonly command: Command | null;
};

/** This version cannot interpret the entry. Apply stops, and the node serves no stale data. */
export type ApplyStop = {
  readonly kind: "unknown-command";
  readonly index: Index;
  /** A message for the operator: what happened and what to do. */
  readonly sentence: string;
};

const NOTHING: Change = { outcomes: [], facts: [], command: null };

/**
 * Applies one committed entry; the same entries give the same state on every node. After a stop
 * the state is as before the entry, and the entry must not be skipped.
 */
export function apply(state: ClusterState, entry: CommittedEntry): Result<Change, ApplyStop> {
  assert(state.featureLevel >= OLDEST_LEVEL, "the frozen machine applies the older levels");
  if (entry.kind !== "normal") {
    state.advanceIndex(entry.index);
    return ok(NOTHING);
  }
  const decoded = decodeCommand(entry.data);
  if (!decoded.ok) return err(stopAt(entry.index, decoded.error));
  const command = decoded.value;
  state.advanceIndex(entry.index);
  state.advanceTime(command.at);
  return ok(applyCommand(state, entry.index, command));
}

function applyCommand(state: ClusterState, index: Index, command: Command): Change {
  if (command.level > state.featureLevel) {
    const rejection = { kind: "feature-level", featureLevel: state.featureLevel } as const;
    const outcomes = Array.from(
      { length: outcomeCount(command.body) },
      (): Outcome => ({ kind: "refused", rejection }),
    );
    return { outcomes, facts: [], command };
  }
  const at: UnixMillis = state.appliedAt;
  const applying = new Applying({ state, index, at, principal: command.principal, by: command.by });
  const result = declarationOf(command.body).apply(applying, command.body);
  followJobs(applying);
  return { outcomes: "kind" in result ? [result] : result, facts: applying.facts, command };
}

const outcomeCount = (body: CommandBody): number =>
  body.kind === "submit-jobs" ? body.jobs.length : 1;

function stopAt(index: Index, error: CommandDecodeError): ApplyStop {
  const sentence =
    error.kind === "level"
      ? `entry ${index} needs feature level ${error.level}, but this version supports ${FEATURE_LEVEL}: upgrade this node`
      : `entry ${index} is not a command that this version supports (${error.detail}): upgrade this node`;
  return { kind: "unknown-command", index, sentence };
}
