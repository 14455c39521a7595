import { type Access, OPERATIONS } from "../../engine/model/operations.ts";
import type { Role } from "../../engine/security/identity.ts";
import { markdownTable } from "./markdown-table.ts";

const ROLES: readonly Role[] = ["viewer", "submitter", "operator", "admin"];
const CELLS: Readonly<Record<Access, string>> = { all: "yes", own: "own", none: "-" };

/**
 * The API operation that decides who may use each command. A command that has several modes has a
 * row for each. Permissions are never written here: they come from the table that the API enforces.
 */
export const COMMAND_OPERATIONS: Readonly<Record<string, string>> = {
  run: "Jobs.SubmitJob",
  map: "Jobs.SubmitJob",
  submit: "Jobs.SubmitJob",
  ps: "Jobs.ListJobs",
  inspect: "Jobs.GetJob",
  wait: "Jobs.WaitJob",
  history: "History.GetHistory",
  timeline: "History.GetTimeline",
  queue: "Queue.ListQueue",
  explain: "Queue.ExplainJob",
  logs: "Jobs.ReadOutput",
  cp: "Jobs.ReadArtifacts",
  result: "Jobs.ReadArtifacts",
  exec: "Programs.Exchange",
  signal: "Jobs.SignalJob",
  cancel: "Jobs.CancelJob",
  hold: "Jobs.HoldJob",
  release: "Jobs.ReleaseJob",
  rerun: "Jobs.RerunJob",
  rm: "Jobs.RemoveJob",
  "dlq ls": "Jobs.ListJobs",
  "dlq get": "Jobs.GetJob",
  "dlq retry": "Jobs.RerunJob",
  "dlq drop": "Jobs.DropDeadLetters",
  "flow run": "Flows.SubmitFlow",
  "flow ls": "Flows.ListFlows",
  "flow show": "Flows.GetFlow",
  "flow wait": "Flows.GetFlow",
  "flow cancel": "Jobs.CancelJob",
  "flow rerun": "Flows.RerunFlow",
  "apply (schedules)": "Schedules.PutSchedule",
  "apply (templates)": "Templates.PutTemplate",
  "apply --take-over": "Schedules.RemoveSchedule",
  "schedule add": "Schedules.PutSchedule",
  "schedule ls": "Schedules.ListSchedules",
  "schedule get": "Schedules.GetSchedule",
  "schedule next": "Schedules.GetSchedule",
  "schedule history": "Schedules.GetSchedule",
  "schedule run": "Schedules.RunSchedule",
  "schedule run --param": "Schedules.PutSchedule",
  "schedule backfill": "Schedules.BackfillSchedule",
  "schedule backfill --cancel": "Schedules.CancelBackfill",
  "schedule pause": "Schedules.PauseSchedule",
  "schedule resume": "Schedules.PauseSchedule",
  "schedule rm": "Schedules.RemoveSchedule",
  "template ls": "Templates.ListTemplates",
  "template get": "Templates.GetTemplate",
  "template render": "Templates.RenderTemplate",
  "template apply": "Templates.PutTemplate",
  "template rm": "Templates.RemoveTemplate",
  "secret ls": "Secrets.ListSecrets",
  "secret set": "Secrets.SetSecret",
  "secret rm": "Secrets.RemoveSecret",
  "notify test": "Notifications.TestNotification",
  usage: "Shares.ListUsage",
  "quota ls": "Shares.ListQuotas",
  "quota set": "Shares.SetQuota",
  "quota rm": "Shares.SetQuota",
  "resource ls": "Shares.ListResources",
  "resource set": "Shares.SetResource",
  "resource rm": "Shares.SetResource",
  "defaults ls": "Shares.GetJobDefaults",
  "defaults set": "Shares.SetJobDefaults",
  "defaults rm": "Shares.SetJobDefaults",
  status: "Cluster.GetStatus",
  top: "Watch.Watch",
  ui: "Access.CreateLogin",
  "node ls": "Nodes.ListNodes",
  drain: "Nodes.DrainNode",
  undrain: "Nodes.UndrainNode",
  "cluster status": "Cluster.GetStatus",
  "cluster members": "Cluster.ListMembers",
  "cluster join": "Cluster.CreateJoinToken",
  "cluster leave": "Cluster.RemoveMember",
  "cluster promote": "Cluster.PromoteMember",
  "cluster log": "Cluster.ListLog",
  "transfer-leader": "Cluster.TransferLeader",
  "snapshot save": "Cluster.SaveSnapshot",
  "snapshot save --recipient": "Cluster.SaveBackup",
  "snapshot resume": "Jobs.ReleaseJob",
  "config reload": "Upkeep.ReloadSettings",
  whoami: "Access.WhoAmI",
  login: "Access.LogIn",
  "token create": "Access.CreateToken",
  "token ls": "Access.ListCredentials",
  "token revoke": "Access.RevokeCredential",
  "certs issue": "Access.IssueCertificate",
  "certs ls": "Access.ListCredentials",
  "certs revoke": "Access.RevokeCredential",
  "certs rotate": "Access.RenewCertificate",
  "certs rotate --node": "Upkeep.RenewNode",
  "certs rotate --authority": "Upkeep.RotateAuthority",
  "user ls": "Access.ListUsers",
  "user set": "Access.SetUser",
  "user disable": "Access.SetUser",
  "user enable": "Access.SetUser",
  "user rm": "Access.RemoveUser",
};

/** Commands that work on this machine's files and processes, which no role protects. */
export const LOCAL_COMMANDS: readonly string[] = [
  "up",
  "down",
  "agent",
  "service install",
  "node kill",
  "node start",
  "cluster init",
  "cluster repair",
  "cluster recover",
  "snapshot inspect",
  "snapshot restore",
  "certs init",
  "certs show",
  "config show",
  "config validate",
  "validate",
  "schema",
  "audit tail",
  "audit verify",
  "schedule import",
  "context ls",
  "context add",
  "context use",
  "context current",
  "context rm",
  "doctor",
  "completion",
  "version",
];

/** The reference part of `nl help roles`. */
export function roleTable(): string {
  const rows = Object.entries(COMMAND_OPERATIONS).map(([name, needed]) => {
    const grants = OPERATIONS[needed]?.roles ?? {};
    return [`\`nl ${name}\``, ...ROLES.map((role) => CELLS[grants[role] ?? "none"])];
  });
  return `${markdownTable([["Command", ...ROLES], ...rows])}
## Local commands

These commands need no role. They work on the files and processes of this machine.

${LOCAL_COMMANDS.map((name) => `- \`nl ${name}\`\n`).join("")}`;
}
