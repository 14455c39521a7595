import { statSync } from "node:fs";
import { hostname } from "node:os";
import {
  allOutcomeWarnings,
  type ReviewedSchedule,
} from "../../engine/documents/schedules/outcome-warnings.ts";
import { warningTexts } from "../../engine/documents/warnings.ts";
import { orNull } from "../../engine/lib/result.ts";
import { listedMachines } from "../../engine/model/jobs/machine-list.ts";
import { type StoredDefinition, storedDefinitions } from "../schedules/stored-definitions.ts";
import { type Finding, warning } from "./finding.ts";
import type { ReachedCluster } from "./reach-cluster.ts";

const NAMED_MAX = 10;

/** The warnings of `nl apply` that the schedules have not accepted, and failures that reach nobody. */
export async function findSchedules({
  client,
  status,
}: ReachedCluster): Promise<readonly Finding[]> {
  // The read would wait for a leader, whose absence has its own finding.
  if (status.leaderId === "") return [];
  const stored = await storedDefinitions(client);
  if (stored.ok) {
    return [
      ...allOutcomeWarnings(stored.value).map((text) => warning("outcomes", text)),
      ...stored.value.flatMap(missingDirectories),
      ...missingReceivers(stored.value),
    ];
  }
  const { code, message } = stored.error;
  // A node's own certificate cannot read schedules, and that is no problem of its machine.
  return code === "forbidden" ? [] : [warning("outcomes", `schedules not checked: ${message}`)];
}

function missingReceivers(schedules: readonly StoredDefinition[]): readonly Finding[] {
  const names = schedules.filter(({ lacksReceiver }) => lacksReceiver).map(({ name }) => name);
  if (names.length === 0) return [];
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : "";
  const subject = `${names.length === 1 ? "schedule" : "schedules"} ${names.slice(0, NAMED_MAX).join(", ")}${more}`;
  const remedy =
    "as the owner, run nl notify default RECEIVER (nl help alerts), or set notify: none";
  return [warning("receivers", `the failures of ${subject} reach nobody; ${remedy}`)];
}

/** A moved project or virtual environment would otherwise show only at the next run. */
function missingDirectories({ name, jobs, accept }: ReviewedSchedule): readonly Finding[] {
  const paths = jobs.flatMap(({ spec: { here, machine, env } }) =>
    listedMachines(machine).includes(hostname()) ? [here, env["VIRTUAL_ENV"] ?? ""] : [],
  );
  const remedy = `correct the path in its file (nl schedule export ${name}), and apply that`;
  const missing = [...new Set(paths)]
    .filter((path) => path.startsWith("/") && isMissing(path))
    .map((path) => `schedule ${name}: ${path} does not exist; ${remedy}`)
    .map((sentence) => ({ name: "missing-path", sentence }) as const);
  return warningTexts(missing, { accept }).map((text) => warning("schedules", text));
}

/** A path in another user's private directory cannot be checked. */
const isMissing = (path: string): boolean =>
  orNull(() => statSync(path, { throwIfNoEntry: false }) === undefined) === true;
