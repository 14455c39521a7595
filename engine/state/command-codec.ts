import * as wire from "../../proto/gen/nl/v1/command.ts";
import { unreachable } from "../lib/assert.ts";
import { err, ok, type Result } from "../lib/result.ts";
import { toBytes } from "../lib/to-bytes.ts";
import type { AttemptId, Index, JobId, NodeId, PeerId, UnixMillis } from "../model/ids.ts";
import type { AttemptEnd } from "../model/run-facts.ts";
import { accessFromWire, accessToWire } from "./access/access-codec.ts";
import type { AttemptCause, NodeRole } from "./cluster-state.ts";
import type { AttemptReport, Command, CommandBody, JoiningNode, RegisterNode } from "./command.ts";
import { FEATURE_LEVEL } from "./feature-level.ts";
import { jobFromWire, jobToWire, submittedFromWire, submittedToWire } from "./jobs/job-codec.ts";
import { parseEnum } from "./parse-enum.ts";
import { scheduleFromWire, scheduleToWire } from "./schedules/schedule-codec.ts";
import type { ExpiryRule } from "./store/expired-jobs.ts";

export type CommandDecodeError =
  | { readonly kind: "level"; readonly level: number }
  | { readonly kind: "unknown"; readonly detail: string };

export function encodeCommand(command: Command): Uint8Array {
  const { level, at, principal, body } = command;
  return toBytes(wire.Command, { level, at, principal, kind: toWire(body) });
}

/** Refuses what it does not know, word by word: a command half understood is not understood. */
export function decodeCommand(bytes: Uint8Array): Result<Command, CommandDecodeError> {
  try {
    const message = wire.Command.decode(bytes);
    if (message.level > FEATURE_LEVEL) return err({ kind: "level", level: message.level });
    return ok({
      level: message.level,
      at: message.at as UnixMillis,
      principal: message.principal,
      body: fromWire(message.kind),
    });
  } catch (cause) {
    return err({ kind: "unknown", detail: cause instanceof Error ? cause.message : "unreadable" });
  }
}

type WireKind = NonNullable<wire.Command["kind"]>;

function toWire(body: CommandBody): WireKind {
  switch (body.kind) {
    case "submit-jobs":
      return { $case: "submitJobs", value: submissionToWire(body) };
    case "cancel-job":
      return { $case: "cancelJob", value: { jobId: body.jobId } };
    case "collect-jobs":
      return { $case: "collectJobs", value: { jobIds: [...body.jobIds], rule: body.rule } };
    case "remove-job":
      return { $case: "removeJob", value: { jobId: body.jobId } };
    case "assign-attempts":
      return { $case: "assignAttempts", value: { assignments: [...body.assignments] } };
    case "report-attempts":
      return { $case: "reportAttempts", value: { reports: body.reports.map(reportToWire) } };
    case "register-node":
      return { $case: "registerNode", value: registerToWire(body.node) };
    case "mark-node":
      return { $case: "markNode", value: { nodeId: body.nodeId, liveness: body.liveness } };
    case "drain-node": {
      const { nodeId, deadlineMillis, message } = body;
      return { $case: "drainNode", value: { nodeId, deadlineMillis, message } };
    }
    case "undrain-node":
      return { $case: "undrainNode", value: { nodeId: body.nodeId } };
    case "raise-feature-level":
      return { $case: "raiseFeatureLevel", value: { featureLevel: body.featureLevel } };
    case "submit-flow":
    case "hold-job":
    case "release-job":
    case "drop-dead-letters":
    case "drop-notices":
      return jobToWire(body);
    case "set-user":
    case "remove-user":
    case "add-credential":
    case "revoke-credential":
    case "set-quota":
      return accessToWire(body);
    case "put-schedule":
    case "remove-schedule":
    case "pause-schedule":
    case "fire-schedule":
      return scheduleToWire(body);
    default:
      return otherToWire(body);
  }
}

type OtherBody = Extract<
  CommandBody,
  {
    kind:
      | "create-join-token"
      | "revoke-join-token"
      | "redeem-join-token"
      | "set-seat"
      | "leave-node"
      | "forget-node"
      | "note-members"
      | "set-secret"
      | "remove-secret"
      | "put-template"
      | "remove-template"
      | "reseal-secret";
  }
>;

function otherToWire(body: OtherBody): WireKind {
  switch (body.kind) {
    case "create-join-token": {
      const { kind: _, ...value } = body;
      return { $case: "createJoinToken", value };
    }
    case "revoke-join-token":
      return { $case: "revokeJoinToken", value: { tokenId: body.tokenId } };
    case "redeem-join-token": {
      const { tokenId, secretHash, node } = body;
      return { $case: "redeemJoinToken", value: { tokenId, secretHash, ...joiningToWire(node) } };
    }
    case "set-seat":
      return { $case: "setSeat", value: { nodeId: body.nodeId, seat: body.seat } };
    case "leave-node": {
      const { nodeId, deadlineMillis } = body;
      return { $case: "leaveNode", value: { nodeId, deadlineMillis } };
    }
    case "forget-node":
      return { $case: "forgetNode", value: { nodeId: body.nodeId } };
    case "note-members": {
      const value = { voters: [...body.voters], learners: [...body.learners] };
      return { $case: "noteMembers", value };
    }
    case "set-secret": {
      const { kind: _, users, ...value } = body;
      return { $case: "setSecret", value: { ...value, users: [...users] } };
    }
    case "remove-secret": {
      const { name, mayChangeAny } = body;
      return { $case: "removeSecret", value: { name, mayChangeAny } };
    }
    case "put-template": {
      const { name, definition } = body;
      return { $case: "putTemplate", value: { name, definition } };
    }
    case "remove-template":
      return { $case: "removeTemplate", value: { name: body.name } };
    case "reseal-secret": {
      const { kind: _, ...value } = body;
      return { $case: "resealSecret", value };
    }
    default:
      return unreachable(body);
  }
}

function fromWire(kind: wire.Command["kind"]): CommandBody {
  switch (kind?.$case) {
    case "submitJobs":
      return submissionFromWire(kind.value);
    case "cancelJob":
      return { kind: "cancel-job", jobId: kind.value.jobId as JobId };
    case "collectJobs": {
      const { jobIds, rule } = kind.value;
      return { kind: "collect-jobs", jobIds: jobIds as JobId[], rule: parseEnum(RULES, rule) };
    }
    case "removeJob":
      return { kind: "remove-job", jobId: kind.value.jobId as JobId };
    case "assignAttempts":
      return {
        kind: "assign-attempts",
        assignments: kind.value.assignments.map(assignmentFromWire),
      };
    case "reportAttempts":
      return { kind: "report-attempts", reports: kind.value.reports.map(reportFromWire) };
    case "registerNode":
      return { kind: "register-node", node: registerFromWire(kind.value) };
    case "markNode": {
      const liveness = parseEnum(LIVENESS, kind.value.liveness);
      return { kind: "mark-node", nodeId: kind.value.nodeId as NodeId, liveness };
    }
    case "drainNode": {
      const { nodeId, deadlineMillis, message } = kind.value;
      return { kind: "drain-node", nodeId: nodeId as NodeId, deadlineMillis, message };
    }
    case "undrainNode":
      return { kind: "undrain-node", nodeId: kind.value.nodeId as NodeId };
    case "raiseFeatureLevel":
      return { kind: "raise-feature-level", featureLevel: kind.value.featureLevel };
    case "submitFlow":
    case "holdJob":
    case "releaseJob":
    case "dropDeadLetters":
    case "dropNotices":
      return jobFromWire(kind);
    case "setUser":
    case "removeUser":
    case "addCredential":
    case "revokeCredential":
    case "setQuota":
      return accessFromWire(kind);
    case "putSchedule":
    case "removeSchedule":
    case "pauseSchedule":
    case "fireSchedule":
      return scheduleFromWire(kind);
    default:
      return otherFromWire(kind);
  }
}

function otherFromWire(kind: wire.Command["kind"]): OtherBody {
  switch (kind?.$case) {
    case "createJoinToken":
      return { kind: "create-join-token", ...kind.value, role: parseEnum(ROLES, kind.value.role) };
    case "revokeJoinToken":
      return { kind: "revoke-join-token", tokenId: kind.value.tokenId };
    case "redeemJoinToken": {
      const { tokenId, secretHash } = kind.value;
      const node = joiningFromWire(kind.value);
      return { kind: "redeem-join-token", tokenId, secretHash, node };
    }
    case "setSeat": {
      const seat = parseEnum(ASSIGNABLE_RAFT_ROLES, kind.value.seat);
      return { kind: "set-seat", nodeId: kind.value.nodeId as NodeId, seat };
    }
    case "leaveNode": {
      const { nodeId, deadlineMillis } = kind.value;
      return { kind: "leave-node", nodeId: nodeId as NodeId, deadlineMillis };
    }
    case "forgetNode":
      return { kind: "forget-node", nodeId: kind.value.nodeId as NodeId };
    case "noteMembers": {
      const { voters, learners } = kind.value;
      const members = { voters: voters as PeerId[], learners: learners as PeerId[] };
      return { kind: "note-members", ...members };
    }
    case "setSecret":
      return { kind: "set-secret", ...kind.value };
    case "removeSecret":
      return { kind: "remove-secret", ...kind.value };
    case "putTemplate":
      return { kind: "put-template", ...kind.value };
    case "removeTemplate":
      return { kind: "remove-template", ...kind.value };
    case "resealSecret":
      return { kind: "reseal-secret", ...kind.value };
    default:
      throw new Error("it names no command");
  }
}

const joiningToWire = ({ seat, ...node }: JoiningNode) => ({
  ...node,
  learner: seat === "learner",
});

const joiningFromWire = (node: wire.RedeemJoinToken): JoiningNode => ({
  name: node.name as NodeId | "",
  storeId: node.storeId,
  rpcAddress: node.rpcAddress,
  httpAddress: node.httpAddress,
  seat: node.learner ? "learner" : "voter",
  featureLevel: node.featureLevel,
  version: node.version,
});

type SubmitJobs = Extract<CommandBody, { kind: "submit-jobs" }>;

const submissionToWire = ({ jobs, mayUseAll }: SubmitJobs): wire.SubmitJobs => ({
  jobs: jobs.map(submittedToWire),
  mayUseAll: mayUseAll === true,
});

const submissionFromWire = ({ jobs, mayUseAll }: wire.SubmitJobs): SubmitJobs => ({
  kind: "submit-jobs",
  jobs: jobs.map(submittedFromWire),
  ...(mayUseAll ? { mayUseAll } : {}),
});

const assignmentFromWire = (assignment: wire.Assignment) => ({
  jobId: assignment.jobId as JobId,
  number: assignment.number,
  nodeId: assignment.nodeId as NodeId,
  cause: parseEnum(CAUSES, assignment.cause),
});

/** Field by field: a `null` must become an absent field, and nothing else may slip in. */
export const reportToWire = (report: AttemptReport): wire.AttemptReport => ({
  attemptId: report.attemptId,
  nodeId: report.nodeId,
  fence: report.fence,
  phase: report.phase,
  startedAt: report.startedAt ?? 0,
  finishedAt: report.finishedAt ?? 0,
  end: report.end ?? "",
  exitCode: report.exitCode ?? undefined,
  signal: report.signal,
  detail: report.detail,
  stdoutBytes: report.stdoutBytes,
  stderrBytes: report.stderrBytes,
  outputAtLeast: report.outputAtLeast,
  driver: report.driver,
  peakMemoryBytes: report.peakMemoryBytes,
});

export const reportFromWire = (report: wire.AttemptReport): AttemptReport => ({
  attemptId: report.attemptId as AttemptId,
  nodeId: report.nodeId as NodeId,
  fence: report.fence as Index,
  phase: parseEnum(PHASES, report.phase),
  startedAt: report.startedAt === 0 ? null : (report.startedAt as UnixMillis),
  finishedAt: report.finishedAt === 0 ? null : (report.finishedAt as UnixMillis),
  end: report.end === "" ? null : parseEnum(ENDS, report.end),
  exitCode: report.exitCode ?? null,
  signal: report.signal,
  detail: report.detail,
  stdoutBytes: report.stdoutBytes,
  stderrBytes: report.stderrBytes,
  outputAtLeast: report.outputAtLeast,
  driver: report.driver,
  peakMemoryBytes: report.peakMemoryBytes,
});

export const registerToWire = (node: RegisterNode): wire.RegisterNode => ({
  ...node,
  roles: [...node.roles],
  drivers: [...node.drivers],
  labels: { ...node.labels },
});

export const registerFromWire = (node: wire.RegisterNode): RegisterNode => ({
  ...node,
  nodeId: node.nodeId as NodeId,
  peerId: node.peerId as PeerId,
  roles: node.roles.map((role) => parseEnum(ROLES, role)),
});

const RULES = ["age", "room", "request"] as const satisfies readonly ExpiryRule[];
const LIVENESS = ["alive", "lost"] as const;
const PHASES = ["starting", "running", "exited", "declined"] as const;
const ROLES = ["server", "worker"] as const satisfies readonly NodeRole[];
const ASSIGNABLE_RAFT_ROLES = ["voter", "learner"] as const;
const CAUSES = [
  "first",
  "retry",
  "node-lost",
  "drain",
  "declined",
  "agent-fault",
] as const satisfies readonly AttemptCause[];
const ENDS = [
  "exited",
  "signalled",
  "timeout",
  "start-timeout",
  "oom-killed",
  "cancelled",
  "output-limit",
  "not-started",
  "no-docker",
  "no-image",
  "lease-lost",
  "drained",
  "agent-fault",
] as const satisfies readonly AttemptEnd[];
