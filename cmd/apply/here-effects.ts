import { mapping } from "../../engine/documents/flows/each-job.ts";
import type { Values } from "../../engine/model/job-fields/field.ts";
import { INHERITED_VARIABLE } from "../../engine/model/jobs/here.ts";
import { listedMachines } from "../../engine/model/jobs/machine-list.ts";
import { isProxyVariable } from "../../engine/model/node/proxy-variables.ts";
import type { RunEffect } from "../../engine/records/schedule-record.ts";
import type { World } from "../cli/world.ts";

/** The fields of a schedule, or of one of its jobs. */
export type Versions = { readonly before: Values; readonly after: Values };

const WRITE_VARIABLES =
  "a job with machine takes nothing from your shell, so set what it needs in the file";

/** A job that gets a list of machines loses what it had taken from the caller's shell. */
export function machineEffects(schedule: string, fields: Versions): RunEffect[] {
  const jobs = hereJobs(fields).filter(({ before }) => before["here"]);
  const lost = [...new Set(jobs.flatMap(lostWithList))].join(", ");
  const message = `schedule ${schedule} no longer gets your ${lost}; ${WRITE_VARIABLES}`;
  return lost === "" ? [] : [{ kind: "machine", schedule, instants: [], message }];
}

/**
 * An export has the paths of the previous owner. The new owner's job either cannot enter them, and
 * may find other programs on its PATH, or runs programs that the previous owner can still change.
 */
export function takeOverEffects(
  { name: schedule, previousOwner }: { readonly name: string; readonly previousOwner?: string },
  fields: Versions,
  shell: World["env"],
): RunEffect[] {
  if (previousOwner === undefined) return [];
  const kept = new Set(hereJobs(fields).flatMap((job) => previousOwnerFields(job, shell)));
  if (kept.size === 0) return [];
  const message =
    `schedule ${schedule} will run as you, but keeps its previous owner's paths in ${[...kept].join(", ")}; ` +
    "you may lack access to them, and that user can still change their files; " +
    "write your own paths in the file, and apply it again";
  return [{ kind: "owner", schedule, instants: [], message }];
}

function previousOwnerFields({ before, after }: Versions, shell: World["env"]): readonly string[] {
  const home = mapping(before["env"])["HOME"];
  // A job with `machine` records no home directory, so its directory may be in it.
  if (home === undefined) return before["here"] === after["here"] ? ["here"] : [];
  if (home === shell["HOME"]) return [];
  const inHome = new RegExp(`(^|[\\s:,=<>"'])${RegExp.escape(`${home}`)}($|[/:])`);
  const { here, entrypoint, command, run } = after;
  return Object.entries({ here, ...mapping(after["env"]), entrypoint, command, run })
    .filter(([, value]) => inHome.test(`${value}`))
    .map(([name]) => name);
}

export const hereJobs = ({ before, after }: Versions): readonly Versions[] =>
  ["jobs", "finally"]
    .flatMap((part) =>
      Object.entries(mapping(after[part])).map(([name, job]) => ({
        before: mapping(mapping(before[part])[name]),
        after: mapping(job),
      })),
    )
    .filter((job) => job.after["here"]);

const machinesOf = ({ machine = "" }: Values): readonly string[] => listedMachines(`${machine}`);

/** What a job had from the shell before it got its list of machines. */
function lostWithList({ before, after }: Versions): readonly string[] {
  if (machinesOf(before).length > 1 || machinesOf(after).length < 2) return [];
  const variables = Object.keys(mapping(before["env"]))
    .filter((name) => INHERITED_VARIABLE.test(name) || isProxyVariable(name))
    .filter((name) => !(name in mapping(after["env"])));
  return before["umask"] && !after["umask"] ? [...variables, "umask"] : variables;
}
