import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { listedMachines } from "../../engine/model/jobs/machine-list.ts";
import { contentFiles, MAIL_PASSWORD } from "../../engine/model/node/shared-settings.ts";
import type { BackupNode, GivenSettings } from "../../engine/model/wire/backup-manifest.ts";
import type { RestoreReport } from "../../engine/node/restore-cluster.ts";
import { counted } from "../../engine/ui/view/format.ts";
import { shellWord } from "../cli/program-name.ts";
import type { ResumeFile } from "./snapshot-resume.ts";

export type Restored = {
  readonly root: string;
  readonly report: RestoreReport;
  /** The nodes of the old cluster; null for a plain snapshot. */
  readonly oldNodes: readonly BackupNode[] | null;
  /** The hosts in the addresses of the old servers. */
  readonly oldHosts: readonly string[];
  readonly personalWorkers: readonly string[];
  /** Null for a cluster on this machine. */
  readonly servers: readonly { readonly id: string; readonly rpcAddress: string }[] | null;
  readonly droppedSecrets: readonly string[];
  /** How the user calls nl. */
  readonly program: string;
};

type RestoredJob = RestoreReport["jobs"][number];

const RESUME_FILE = "resume.json";
const LISTED_MAX = 10;
/** It may contain a token. */
const UNPRINTED_SETTING = "notify-command";

/** The files that a restore adds to the cluster's directory, by relative path. */
export function restoreFiles(restored: Restored, nodeIds: readonly string[]) {
  const { report, oldNodes } = restored;
  const { clusterId, index, suspended } = report;
  const resume: ResumeFile = { clusterId, index, ...suspended };
  const files: Record<string, string> = Object.fromEntries(
    nodeIds.flatMap((id) => contentsOf(id, restored)),
  );
  if (hasSuspended(report)) files[RESUME_FILE] = `${JSON.stringify(resume, null, 2)}\n`;
  for (const { id, settings } of oldNodes ?? []) {
    if (settings !== null) files[settingsFile(id)] = settingsYaml(settings);
  }
  return files;
}

/** What would run again, what the nodes need, and how to start and resume the cluster. */
export function restoreText(restored: Restored): string {
  const lines = [
    ...jobLines(restored),
    ...scheduleLines(restored),
    ...boundLines(restored),
    ...lossLines(restored),
    ...section(
      "job data is copied from object storage; the servers need a working store setting and its keys",
      restored.report.dataLocations,
    ),
    ...nodeLines(restored),
    ...passwordLines(restored),
    ...section(
      `personal workers stop until their owners repeat ${restored.program} worker up`,
      restored.personalWorkers,
    ),
    stopLine(restored),
    ...startLines(restored),
    ...resumeLines(restored),
  ];
  return lines.map((line) => `${cleanLine(line)}\n`).join("");
}

function contentsOf(id: string, restored: Restored): readonly [string, string][] {
  // The nodes of one machine start with the same settings.
  const old = predecessor(restored.servers === null ? "" : id, restored);
  return contentFiles(old?.contents ?? {}).flatMap(([file, text]) =>
    text === null ? [] : [[join(id, file), text]],
  );
}

function jobLines({ report: { jobs }, oldNodes, program }: Restored): readonly string[] {
  const ofKind = (kind: RestoredJob["kind"]) =>
    jobs.filter((job) => job.kind === kind).map(jobLabel);
  const waiting = jobs
    .filter(({ kind }) => kind === "waiting")
    .sort((a, b) => Number(b.isOnce) - Number(a.isOnce));
  const withoutInputs = jobs
    .filter(({ lostInputs }) => lostInputs.length > 0)
    .map((job) => `${jobLabel(job)}: first run ${program} rerun ${job.lostInputs.join(" ")}`);
  return [
    ...section("jobs that were running will run again", ofKind("interrupted")),
    ...section("jobs that were running have failed, and will not run again", ofKind("abandoned")),
    ...section("completed jobs will run again, as other jobs need their files", ofKind("repeated")),
    ...section(
      "waiting jobs will run, even if they ran after the backup was saved",
      oldNodes === null ? [] : waiting.map(jobLabel),
    ),
    ...section("jobs may fail because the files of earlier jobs are lost", withoutInputs),
  ];
}

const jobLabel = ({ id, name, isOnce }: RestoredJob): string =>
  `${id} ${name}${isOnce ? " (once)" : ""}`.trimEnd();

function scheduleLines({ report, oldNodes }: Restored): readonly string[] {
  const { suspended, overdueSchedules, restrictedSchedules } = report;
  const overdue = overdueSchedules.map((name) => `${name} (overdue: a missed run may start)`);
  const others = suspended.schedules.filter((name) => !overdueSchedules.includes(name));
  const why = oldNodes === null ? ", as a plain snapshot does not restore their owners" : "";
  return [
    ...section(`schedules are paused${why}`, [...overdue, ...others]),
    ...section(
      "schedules stay paused, as their owners were disabled or demoted",
      restrictedSchedules,
    ),
  ];
}

/** No node runs yet, so only host names can be compared. `nl snapshot resume` checks the rest. */
function boundLines({ report, servers }: Restored): readonly string[] {
  const elsewhere = report.boundSchedules.filter(
    ({ machine }) => servers !== null || !listedMachines(machine).includes(hostname()),
  );
  return section(
    "schedules with here cannot run until a node has their host name or shares their directory (nl help machines)",
    elsewhere.map(({ name, machine }) => `${name} needs ${listedMachines(machine).join(" or ")}`),
  );
}

function lossLines({ report, droppedSecrets, program }: Restored): readonly string[] {
  const { missingUploads, droppedNotifications } = report;
  const secrets = droppedSecrets.join(", ");
  return [
    secrets && `set these secrets again (they are restored only with --ca-key FILE): ${secrets}`,
    missingUploads > 0 &&
      `${counted(missingUploads, "upload")} not restored: run ${program} apply -f FILE for ` +
        "schedules and templates, and submit unfinished jobs with an upload again",
    droppedNotifications > 0 &&
      `${counted(droppedNotifications, "undelivered notification")} dropped`,
  ].filter((line): line is string => typeof line === "string" && line !== "");
}

function nodeLines({ root, report, oldNodes, program }: Restored): readonly string[] {
  if (oldNodes === null)
    return ["users, credentials and node settings are not in a plain snapshot"];
  const settings = oldNodes.map(({ id, settings }) => `${id}: ${settingsLine(settings)}`);
  const workers = oldNodes.filter(({ isServer }) => !isServer).map(({ id }) => id);
  return [
    ...section(`give the nodes their settings, saved in ${join(root, "settings")}`, settings),
    ...section(
      `worker nodes must join again, with new names (${program} cluster join --worker)`,
      workers,
    ),
    ...workers
      .slice(0, 1)
      .map(
        (id) =>
          `then change what names them, such as require: {node: ${id}}, to a new name or a label`,
      ),
    "certificates and tokens work as when the backup was saved: repeat later revocations",
    `${join(root, "client")} has a new administrator certificate for ${report.user}`,
  ];
}

export function passwordLines(restored: Restored): readonly string[] {
  const { servers } = restored;
  const ids = servers?.map(({ id }) => id) ?? [""];
  const files = ids.flatMap((id) => predecessor(id, restored)?.settings?.[MAIL_PASSWORD] ?? []);
  const missing = files.map(String).filter((file) => servers !== null || !existsSync(file));
  return section("a backup has no mail password, so email needs these files", [
    ...new Set(missing),
  ]);
}

function settingsLine(settings: GivenSettings | null): string {
  if (settings === null) return "unknown, the node did not report them";
  const flags = Object.entries(settings).flatMap(([name, value]) => {
    if (name === UNPRINTED_SETTING) return `--${name} ...`;
    if (typeof value === "boolean") return value ? `--${name}` : [];
    return [value].flat().map((one) => `--${name} ${shellWord(one)}`);
  });
  return flags.length === 0 ? "defaults" : flags.join(" ");
}

function stopLine({ oldHosts, program }: Restored): string {
  const line =
    "if the old cluster is still running, stop it first: it would continue independently";
  if (oldHosts.length <= 1) return line;
  return `! ${line}. It has servers on ${oldHosts.join(", ")}, and ${program} down stops only one machine: run ${program} node stop on the others`;
}

function startLines(restored: Restored): readonly string[] {
  const { root, servers, program } = restored;
  const configOf = (id: string): string | null => {
    const node = predecessor(id, restored);
    return node === undefined ? null : shellWord(join(root, settingsFile(node.id)));
  };
  if (servers === null) {
    const config = configOf("");
    const variable = config === null ? "" : `NL_CONFIG=${config} `;
    return [`start the new one: ${variable}${program} up --data ${shellWord(root)}`];
  }
  const commands = servers.map(({ id }) => {
    const config = configOf(id);
    const flag = config === null ? "" : ` --config ${config}`;
    return `  ${program} agent --dir ${shellWord(join(root, id))}${flag}`;
  });
  return [
    "start the new one: on each machine, with a copy of its files",
    ...commands,
    `to run each as a service, with upgrades and restarts: ${program} cluster add --server --dir DIR HOST`,
  ];
}

/** A server takes the settings of the old one with its name, or else of the next that is left. */
function predecessor(id: string, { oldNodes, servers }: Restored): BackupNode | undefined {
  const ids = servers?.map((server) => server.id) ?? [];
  const known = (oldNodes ?? []).filter(({ isServer, settings }) => isServer && settings !== null);
  const unnamed = known.filter((old) => !ids.includes(old.id));
  const renamed = ids.filter((one) => !known.some((old) => old.id === one));
  return known.find((old) => old.id === id) ?? unnamed[renamed.indexOf(id)] ?? known[0];
}

function resumeLines({ root, report, servers, program }: Restored): readonly string[] {
  if (!hasSuspended(report)) return [];
  const { schedules, pauseEnds = {}, orderedJobs, jobs } = report.suspended;
  const held = counted(orderedJobs.length + jobs.length, "held job");
  const paused = counted(schedules.length + Object.keys(pauseEnds).length, "paused schedule");
  const address = servers?.[0] === undefined ? "" : ` --addr ${servers[0].rpcAddress}`;
  const file = shellWord(join(root, RESUME_FILE));
  const resume = `${program} snapshot resume ${file} --data ${shellWord(root)}${address}`;
  return [`then resume ${held} and ${paused}: ${resume}`];
}

const hasSuspended = ({ suspended }: RestoreReport): boolean =>
  suspended.pauseEnds !== undefined || Object.values(suspended).some((list) => list.length > 0);

function section(title: string, items: readonly string[]): readonly string[] {
  if (items.length === 0) return [];
  const more = items.length > LISTED_MAX ? [`and ${items.length - LISTED_MAX} more`] : [];
  const listed = [...items.slice(0, LISTED_MAX), ...more];
  return [`${title}: ${items.length}`, ...listed.map((item) => `  ${item}`)];
}

const settingsFile = (id: string): string => join("settings", `${id}.yaml`);

/** JSON values are valid YAML. */
const settingsYaml = (settings: GivenSettings): string =>
  Object.entries(settings)
    .map(([name, value]) => `${name}: ${JSON.stringify(value)}\n`)
    .join("") || "{}\n";
