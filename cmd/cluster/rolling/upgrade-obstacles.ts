import type { Client } from "../../../engine/client/client.ts";
import { orNull } from "../../../engine/lib/result.ts";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import { removedFieldText } from "../../../engine/model/jobs/removed-fields.ts";
import { specFromMessage } from "../../../engine/model/wire/spec-message.ts";
import { counted } from "../../../engine/ui/view/format.ts";
import { switchFlag } from "../../cli/args.ts";
import { asFailure, nlFailure, orFail } from "../../cli/nl-failure.ts";
import { jobPages } from "../../jobs/select/job-pages.ts";
import { storedDefinitions } from "../../schedules/stored-definitions.ts";
import { describePersonal } from "../../worker/describe-personal.ts";
import { changedSchedules } from "./changed-schedules.ts";
import { savesPlainSnapshot } from "./saves-plain-snapshot.ts";

/** A task host from before 1.6.0 that has jobs. */
export type OldTaskHost = { readonly nodeId: string; readonly directory: string };

type Upgrade = {
  readonly client: Client;
  readonly featureLevel: number;
  /** The highest level of the new binary; null if it is unknown. */
  readonly supportedLevel: number | null;
  readonly oldTaskHosts: readonly OldTaskHost[];
  readonly isForced: boolean;
  readonly warn: (line: string) => void;
};

type Obstacle = {
  /** Completes "cannot check the …". */
  readonly subject: string;
  /** Returns a line with the remedy for each thing that the upgrade would stop or change. */
  readonly find: (upgrade: Upgrade) => Promise<readonly string[]> | readonly string[];
};

/** Each `find` must work with the servers of the previous release. */
const OBSTACLES: readonly Obstacle[] = [
  { subject: "schedules", find: ({ client }) => scheduleObstacles(client) },
  { subject: "backup schedules", find: ({ client }) => backupObstacles(client) },
  { subject: "unfinished jobs", find: ({ client }) => jobObstacles(client) },
  { subject: "personal workers", find: ({ client }) => workerObstacles(client) },
  { subject: "task hosts", find: ({ oldTaskHosts }) => oldTaskHosts.map(describeTaskHost) },
];

/** These schedules keep running, so the upgrade only names them. */
const CHANGES: Obstacle = {
  subject: "changes to schedules",
  find: ({ client }) => changedSchedules(client),
};

export const FORCE_ARG = switchFlag("Upgrade despite the listed problems (nl help upgrades)");

/** Prints what an upgrade would break, and then fails unless it is forced. */
export async function rejectObstacles(upgrade: Upgrade): Promise<void> {
  const { featureLevel, supportedLevel, isForced, warn } = upgrade;
  // A rollback, or another build of the cluster's release, brings no new rule.
  if (supportedLevel !== null && supportedLevel <= featureLevel) return;
  const lines = (await Promise.all(OBSTACLES.map((one) => linesOf(one, upgrade)))).flat();
  for (const line of [...(await linesOf(CHANGES, upgrade)), ...lines]) warn(cleanLine(line));
  if (lines.length === 0 || isForced) return;
  throw nlFailure(
    "refused",
    `the upgrade did not start, because of the ${counted(lines.length, "problem")} above`,
    "fix each one and repeat the command, or add --force (nl help upgrades)",
  );
}

/** A line for each stored step that this version does not run. */
export async function scheduleObstacles(client: Client): Promise<readonly string[]> {
  return orFail(await storedDefinitions(client)).flatMap(({ name, jobs }) =>
    jobs.flatMap((job) => {
      const text = removedFieldText(job.spec);
      return text === null ? [] : cleanLine(`schedule ${name}: ${job.name} will fail: ${text}`);
    }),
  );
}

/** A line for each stored step that saves a plain snapshot, which fails once the cluster has a secret. */
export async function backupObstacles(client: Client): Promise<readonly string[]> {
  return orFail(await storedDefinitions(client))
    .filter(({ jobs }) => jobs.some(({ spec }) => savesPlainSnapshot(spec)))
    .map(
      ({ name }) =>
        `schedule ${name}: nl snapshot save will fail if the cluster has secrets; ` +
        "add --passphrase-file or --recipient, or --no-secrets after the upgrade",
    );
}

/** What cannot be checked is an obstacle too. */
async function linesOf({ subject, find }: Obstacle, upgrade: Upgrade): Promise<readonly string[]> {
  try {
    return await find(upgrade);
  } catch (cause) {
    return [`cannot check the ${subject}: ${asFailure(cause).message}`];
  }
}

async function jobObstacles(client: Client): Promise<readonly string[]> {
  const lines: string[] = [];
  for await (const { jobs } of jobPages(client, { states: ["pending", "assigned", "running"] })) {
    for (const { id, state, spec: message } of jobs) {
      const spec = message && specFromMessage(message);
      if (!spec?.ok) throw nlFailure("invalid_spec", `this nl cannot read job ${id}`);
      const text = removedFieldText(spec.value);
      if (text !== null) lines.push(`job ${id} is ${state}, and its next start will fail: ${text}`);
    }
  }
  return lines;
}

/** A node's level is not in the API. A worker that has never registered has no version. */
async function workerObstacles(client: Client): Promise<readonly string[]> {
  const isOld = (version: string): boolean =>
    version !== "" && (orNull(() => Bun.semver.order(version, "1.6.0")) ?? -1) < 0;
  return orFail(await client.listNodes())
    .nodes.filter(({ owner, version }) => owner && isOld(version))
    .map(
      (node) =>
        `${describePersonal([node])} runs nl ${node.version}, and will get no jobs; ` +
        "its owner installs nl 1.6.0 or later, and runs: nl worker up",
    );
}

const describeTaskHost = ({ nodeId, directory }: OldTaskHost): string =>
  `${nodeId} cannot be upgraded while jobs run in ${directory}, whose task host is older than ` +
  `1.6.0; let them end, or cancel them (nl ps --node ${nodeId})`;
