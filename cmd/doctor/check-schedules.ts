import { statSync } from "node:fs";
import { hostname } from "node:os";
import { checkText, errorsAmong } from "../../engine/documents/checks.ts";
import { orNull } from "../../engine/lib/result.ts";
import { listedMachines } from "../../engine/model/jobs/machine-list.ts";
import { type StoredDefinition, storedDefinitions } from "../schedules/stored-definitions.ts";
import { storedErrors } from "../schedules/stored-errors.ts";
import { type Finding, warning } from "./finding.ts";
import type { ReachedCluster } from "./reach-cluster.ts";

/** The checks that stored schedules fail. */
export async function findSchedules({
  client,
  status,
}: ReachedCluster): Promise<readonly Finding[]> {
  // The read would wait for a leader, whose absence has its own finding.
  if (status.leaderId === "") return [];
  const stored = await storedDefinitions(client);
  if (stored.ok) {
    return [
      ...stored.value.flatMap((one) => failedChecks(one, stored.value)),
      ...stored.value.flatMap(missingDirectories),
    ];
  }
  const { code, message } = stored.error;
  // A node's own certificate cannot read schedules, and that is no problem of its machine.
  return code === "forbidden" ? [] : [warning("outcomes", `schedules not checked: ${message}`)];
}

/** `missingDirectories` has the remedy for a stored path. */
const failedChecks = (schedule: StoredDefinition, all: readonly StoredDefinition[]): Finding[] =>
  storedErrors(schedule, all)
    .filter(({ name }) => name !== "missing-path")
    .map((check) => warning("outcomes", `schedule ${schedule.name}: ${checkText(check)}`));

/** A moved project or virtual environment would otherwise show only at the next run. */
function missingDirectories({ name, jobs, accept }: StoredDefinition): readonly Finding[] {
  const paths = jobs.flatMap(({ spec: { here, machine, env } }) =>
    listedMachines(machine).includes(hostname()) ? [here, env["VIRTUAL_ENV"] ?? ""] : [],
  );
  const remedy = `correct the path in its file (nl schedule export ${name}), and apply that`;
  const missing = [...new Set(paths)]
    .filter((path) => path.startsWith("/") && isMissing(path))
    .map((path) => `schedule ${name}: ${path} does not exist; ${remedy}`)
    .map((sentence) => ({ name: "missing-path", sentence }) as const);
  return errorsAmong(missing, accept).map((check) => warning("schedules", checkText(check)));
}

/** A path in another user's private directory cannot be checked. */
const isMissing = (path: string): boolean =>
  orNull(() => statSync(path, { throwIfNoEntry: false }) === undefined) === true;
