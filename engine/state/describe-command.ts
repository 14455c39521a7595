import { unreachable } from "../lib/assert.ts";
import type { JobsBody } from "./apply-to-jobs.ts";
import type { AttemptReport, Command, CommandBody } from "./command.ts";
import type { ScheduleCommand } from "./schedules/schedule-command.ts";

const NAMED_MAX = 3;

/** For `nl cluster log`: what an entry does, in one line. Names are cleaned by who prints them. */
export function describeCommand(command: Command): {
  readonly kind: string;
  readonly line: string;
} {
  return { kind: command.body.kind, line: lineFor(command.body) };
}

const SECRET_VERBS = {
  "set-secret": "set",
  "remove-secret": "remove",
  "reseal-secret": "seal anew",
} as const;

function lineFor(body: CommandBody): string {
  switch (body.kind) {
    case "assign-attempts":
      return `assign ${listed(
        body.assignments,
        ({ jobId, number, nodeId }) => `${jobId}.${number} to ${nodeId}`,
      )}`;
    case "report-attempts":
      return `report ${listed(body.reports, reported)}`;
    case "register-node":
      return `register ${body.node.nodeId} at ${body.node.rpcAddress}`;
    case "mark-node":
      return `mark ${body.nodeId} ${body.liveness}`;
    case "drain-node":
      return `drain ${body.nodeId} within ${Math.round(body.deadlineMillis / 1000)} s`;
    case "undrain-node":
      return `undrain ${body.nodeId}`;
    case "raise-feature-level":
      return `raise the feature level to ${body.featureLevel}`;
    case "create-join-token":
      return `create join token ${body.tokenId} for a ${body.role}`;
    case "revoke-join-token":
      return `revoke join token ${body.tokenId}`;
    case "redeem-join-token":
      return `join ${body.node.name || "a node"} at ${body.node.rpcAddress} by token ${body.tokenId}`;
    case "set-seat":
      return `make ${body.nodeId} a ${body.seat}`;
    case "leave-node":
      return `let ${body.nodeId} leave`;
    case "forget-node":
      return `forget ${body.nodeId}`;
    case "set-user":
      return `set user ${body.name}${userChange(body)}`;
    case "remove-user":
      return `remove user ${body.name}`;
    case "add-credential":
      return `give ${body.user} (${body.role}) ${body.credentialId}`;
    case "revoke-credential":
      return `revoke ${body.credentialId}`;
    case "set-quota":
      return `set the quota of ${body.user}`;
    case "note-members":
      return `members are now: ${numbered("voter", body.voters)}${numbered(", learner", body.learners)}`;
    case "set-secret":
    case "remove-secret":
    case "reseal-secret":
      return `${SECRET_VERBS[body.kind]} secret ${body.name}`;
    case "put-template":
      return `put template ${body.name}`;
    case "remove-template":
      return `remove template ${body.name}`;
    case "put-schedule":
    case "remove-schedule":
    case "pause-schedule":
    case "fire-schedule":
      return scheduleLine(body);
    default:
      return lineForJobs(body);
  }
}

function lineForJobs(body: JobsBody): string {
  switch (body.kind) {
    case "submit-jobs":
      return `submit ${listed(body.jobs, ({ jobId }) => jobId)}`;
    case "submit-flow":
      return `submit flow ${body.flow.name}: ${listed(body.flow.jobs, ({ name }) => name)}`;
    case "cancel-job":
      return `cancel ${body.jobId}`;
    case "hold-job":
      return `hold ${body.jobId}`;
    case "release-job":
      return `release ${body.jobId}`;
    case "drop-dead-letters":
      return `let be ${listed(body.jobIds, (jobId) => jobId)}`;
    case "drop-notices":
      return `told of ${listed(body.ids, (id) => id)}`;
    case "collect-jobs":
      return `let go for ${body.rule}: ${listed(body.jobIds, (jobId) => jobId)}`;
    case "remove-job":
      return `remove ${body.jobId}`;
    default:
      return unreachable(body);
  }
}

function scheduleLine(body: ScheduleCommand): string {
  switch (body.kind) {
    case "put-schedule":
      return `set schedule ${body.name}`;
    case "remove-schedule":
      return `remove schedule ${body.name}`;
    case "pause-schedule":
      return `${body.paused ? "pause" : "resume"} schedule ${body.name}`;
    case "fire-schedule":
      return `fire schedule ${body.name}: ${listed(body.jobIds, (jobId) => jobId) || "missed"}`;
    default:
      return unreachable(body);
  }
}

function userChange({ role, disabled }: Extract<CommandBody, { kind: "set-user" }>): string {
  const state = disabled === null ? "" : disabled ? " disabled" : " enabled";
  return role === "" ? state : ` ${role}${state}`;
}

const numbered = (word: string, peers: readonly number[]): string =>
  peers.length === 0 ? "" : `${word}s ${peers.join(" ")}`;

function reported(report: AttemptReport): string {
  if (report.phase !== "exited") return `${report.attemptId} ${report.phase}`;
  if (report.exitCode !== null) return `${report.attemptId} ${report.end} ${report.exitCode}`;
  return `${report.attemptId} ${report.end}`;
}

function listed<T>(items: readonly T[], nameOf: (item: T) => string): string {
  const rest = items.length - NAMED_MAX;
  const shown = items.slice(0, NAMED_MAX).map(nameOf).join(", ");
  return rest > 0 ? `${shown} and ${rest} more` : shown;
}
