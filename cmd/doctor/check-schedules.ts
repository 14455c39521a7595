import { statSync } from "node:fs";
import { hostname } from "node:os";
import {
  allOutcomeWarnings,
  type ReviewedSchedule,
} from "../../engine/documents/schedules/outcome-warnings.ts";
import { orNull } from "../../engine/lib/result.ts";
import { SUCCESS_LEVEL } from "../../engine/model/feature-level.ts";
import { listedMachines } from "../../engine/model/machine-list.ts";
import { outcomeRules } from "../schedules/outcome-rules.ts";
import { storedDefinitions } from "../schedules/stored-definitions.ts";
import { type Finding, fine, warning } from "./finding.ts";
import type { ReachedCluster } from "./reach-cluster.ts";

/** What an upgrade lists: the warnings of `nl apply` about outcomes, and the rules that apply. */
export async function findSchedules({
  client,
  status,
}: ReachedCluster): Promise<readonly Finding[]> {
  // The read would wait for a leader, whose absence has its own finding.
  if (status.leaderId === "") return [];
  const stored = await storedDefinitions(client);
  if (stored.ok) {
    const rules = status.featureLevel < SUCCESS_LEVEL ? [] : outcomeRules(stored.value);
    return [
      ...allOutcomeWarnings(stored.value).map((text) => warning("outcomes", text)),
      ...stored.value.flatMap(missingDirectories),
      ...rules.map((text) => fine("outcomes", text)),
    ];
  }
  const { code, message } = stored.error;
  // A node's own certificate cannot read schedules, and that is no problem of its machine.
  return code === "forbidden" ? [] : [warning("outcomes", `schedules not checked: ${message}`)];
}

/** A moved project or virtual environment would otherwise show only at the next run. */
function missingDirectories({ name, jobs }: ReviewedSchedule): readonly Finding[] {
  const paths = jobs.flatMap(({ spec: { here, machine, env } }) =>
    listedMachines(machine).includes(hostname()) ? [here, env["VIRTUAL_ENV"] ?? ""] : [],
  );
  const remedy = `correct the path in its file (nl schedule export ${name}), and apply that`;
  return [...new Set(paths)]
    .filter((path) => path.startsWith("/") && isMissing(path))
    .map((path) => warning("schedules", `schedule ${name}: ${path} does not exist; ${remedy}`));
}

/** A path in another user's private directory cannot be checked. */
const isMissing = (path: string): boolean =>
  orNull(() => statSync(path, { throwIfNoEntry: false }) === undefined) === true;
