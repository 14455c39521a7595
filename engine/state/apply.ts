import { err, ok, type Result } from "../lib/result.ts";
import type { Index, UnixMillis } from "../model/ids.ts";
import { applyAddCredential } from "./access/add-credential.ts";
import { applyRemoveUser } from "./access/remove-user.ts";
import { applyRevokeCredential } from "./access/revoke-credential.ts";
import { applySetUser } from "./access/set-user.ts";
import { applyToJobs } from "./apply-to-jobs.ts";
import { Applying } from "./applying.ts";
import { applyCreateJoinToken } from "./cluster/create-join-token.ts";
import { applyForgetNode } from "./cluster/forget-node.ts";
import { applyLeaveNode } from "./cluster/leave-node.ts";
import { applyRaiseFeatureLevel } from "./cluster/raise-feature-level.ts";
import { applyRedeemJoinToken } from "./cluster/redeem-join-token.ts";
import { applyRevokeJoinToken } from "./cluster/revoke-join-token.ts";
import { applySetRaftRole } from "./cluster/set-raft-role.ts";
import type { Command, CommandBody, Outcome } from "./command.ts";
import { type CommandDecodeError, decodeCommand } from "./command-codec.ts";
import type { ClusterState } from "./create-state.ts";
import type { Fact } from "./fact.ts";
import { FEATURE_LEVEL } from "./feature-level.ts";
import { followJobs } from "./flows/follow-jobs.ts";
import { applyAssignAttempts } from "./jobs/attempts/assign-attempts.ts";
import { applyReportAttempts } from "./jobs/attempts/report-attempts.ts";
import { applyDrainNode } from "./nodes/drain-node.ts";
import { applyMarkNode } from "./nodes/mark-node.ts";
import { applyRegisterNode } from "./nodes/register-node.ts";
import { applyUndrainNode } from "./nodes/undrain-node.ts";
import { applySetQuota } from "./quotas/set-quota.ts";
import { applyScheduleCommand } from "./schedules/change-schedule.ts";
import { applyRemoveSecret } from "./secrets/remove-secret.ts";
import { applyResealSecret } from "./secrets/reseal-secret.ts";
import { applySetSecret } from "./secrets/set-secret.ts";
import { applyPutTemplate } from "./templates/put-template.ts";
import { applyRemoveTemplate } from "./templates/remove-template.ts";

/** A committed log entry; Raft's own shape fits. */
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

/** This nl cannot know what the entry means: apply ends here, and the node serves nothing stale. */
export type ApplyStop = {
  readonly kind: "unknown-command";
  readonly index: Index;
  /** For people: what happened and what to do. */
  readonly sentence: string;
};

const NOTHING: Change = { outcomes: [], facts: [], command: null };

/**
 * Applies one committed entry; the same entries give the same state on every node. After a stop
 * the state is as before the entry, and the entry must not be skipped.
 */
export function apply(state: ClusterState, entry: CommittedEntry): Result<Change, ApplyStop> {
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
  const applying = new Applying({ state, index, at, principal: command.principal });
  const outcomes = applyBody(applying, command.body);
  followJobs(applying);
  return { outcomes, facts: applying.facts, command };
}

function applyBody(applying: Applying, body: CommandBody): readonly Outcome[] {
  switch (body.kind) {
    case "assign-attempts":
      return [applyAssignAttempts(applying, body)];
    case "report-attempts":
      return [applyReportAttempts(applying, body)];
    case "register-node":
      return [applyRegisterNode(applying, body)];
    case "mark-node":
      return [applyMarkNode(applying, body)];
    case "drain-node":
      return [applyDrainNode(applying, body)];
    case "undrain-node":
      return [applyUndrainNode(applying, body)];
    case "raise-feature-level":
      return [applyRaiseFeatureLevel(applying, body)];
    case "create-join-token":
      return [applyCreateJoinToken(applying, body)];
    case "revoke-join-token":
      return [applyRevokeJoinToken(applying, body)];
    case "redeem-join-token":
      return [applyRedeemJoinToken(applying, body)];
    case "set-seat":
      return [applySetRaftRole(applying, body)];
    case "leave-node":
      return [applyLeaveNode(applying, body)];
    case "forget-node":
      return [applyForgetNode(applying, body)];
    case "set-user":
      return [applySetUser(applying, body)];
    case "remove-user":
      return [applyRemoveUser(applying, body)];
    case "add-credential":
      return [applyAddCredential(applying, body)];
    case "revoke-credential":
      return [applyRevokeCredential(applying, body)];
    case "set-quota":
      return [applySetQuota(applying, body)];
    case "note-members":
      applying.noteMembers(body.voters, body.learners);
      return [applying.done()];
    case "set-secret":
      return [applySetSecret(applying, body)];
    case "remove-secret":
      return [applyRemoveSecret(applying, body)];
    case "put-template":
      return [applyPutTemplate(applying, body)];
    case "remove-template":
      return [applyRemoveTemplate(applying, body)];
    case "put-schedule":
    case "remove-schedule":
    case "pause-schedule":
    case "fire-schedule":
      return [applyScheduleCommand(applying, body)];
    case "reseal-secret":
      return [applyResealSecret(applying, body)];
    default:
      return applyToJobs(applying, body);
  }
}

const outcomeCount = (body: CommandBody): number =>
  body.kind === "submit-jobs" ? body.jobs.length : 1;

function stopAt(index: Index, error: CommandDecodeError): ApplyStop {
  const sentence =
    error.kind === "level"
      ? `entry ${index} needs feature level ${error.level}, this nl supports ${FEATURE_LEVEL}: upgrade this node`
      : `entry ${index} is not a command this nl knows (${error.detail}): upgrade this node`;
  return { kind: "unknown-command", index, sentence };
}
