import { mapping } from "../../engine/documents/flows/each-job.ts";
import type { Values } from "../../engine/model/job-fields/field.ts";
import { INHERITED_VARIABLE } from "../../engine/model/jobs/here.ts";
import { listedMachines } from "../../engine/model/jobs/machine-list.ts";
import { isProxyVariable } from "../../engine/model/node/proxy-variables.ts";
import type { RunEffect } from "../../engine/records/schedule-record.ts";
import type { World } from "../cli/world.ts";
import { ownUmask } from "../jobs/submit/here.ts";
import { linkEffects } from "./link-effects.ts";

/** The fields of a schedule, or of one of its jobs. */
type Versions = { readonly before: Values; readonly after: Values };

const KEEP_VARIABLES =
  "this shell differs, so apply from the earlier shell, or set env in the file; for Python, run .venv/bin/python";
const WRITE_VARIABLES =
  "a job with machine takes nothing from your shell, so set what it needs in the file";
const KEEP_UMASK = "new files get other permissions; to keep them, write that line in the file";
const KEEP_DIRECTORY = "to keep it there, apply the files in the earlier directory";

/**
 * A job with `here` takes its directory from the location of the file, and variables from the
 * caller's shell. An unchanged file can therefore break a schedule, and no review shows it.
 */
export function hereEffects(
  schedule: string,
  fields: Versions,
  { shell, usesShell }: { readonly shell: World["env"]; readonly usesShell: boolean },
): RunEffect[] {
  const all = hereJobs(fields);
  const jobs = all.filter(({ before }) => before["here"]);
  const newDirectories = all.flatMap(({ before, after: { here } }) =>
    here === before["here"] ? [] : String(here),
  );
  const effect = (kind: string, verb: string, parts: readonly string[], remedy: string) => {
    const message = `schedule ${schedule} ${verb} ${[...new Set(parts)].join(", ")}; ${remedy}`;
    return parts.length === 0 ? [] : [{ kind, schedule, instants: [], message }];
  };
  // A job that names its machine has only the values of the file, even if the shell has the same.
  const inheriting = usesShell ? jobs : [];
  const lost = inheriting.flatMap((job) => lostVariables(job, shell));
  return [
    ...effect("moved", "moves", jobs.flatMap(moves), KEEP_DIRECTORY),
    ...effect("environment", "loses", lost, KEEP_VARIABLES),
    ...effect("umask", "loses", inheriting.flatMap(lostUmask), KEEP_UMASK),
    ...effect("machine", "no longer gets your", jobs.flatMap(lostWithList), WRITE_VARIABLES),
    ...linkEffects(schedule, newDirectories, shell),
  ];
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

const hereJobs = ({ before, after }: Versions): readonly Versions[] =>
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

function moves({ before, after }: Versions): readonly string[] {
  const isSameMachine = machinesOf(before)[0] === machinesOf(after)[0];
  const [from, to] = [before, after].map(({ here, machine }) =>
    isSameMachine || !machine ? here : `${machine}:${here}`,
  );
  return from === to ? [] : [`from ${from} to ${to}`];
}

function lostVariables({ before, after }: Versions, shell: World["env"]): readonly string[] {
  const env = mapping(after["env"]);
  return Object.entries(mapping(before["env"])).flatMap(([name, was]) => {
    // A value that is not the shell's was written in the file.
    if (was === env[name] || env[name] !== shell[name]) return [];
    // The address of a proxy can contain a password.
    if (isProxyVariable(name)) return [`its ${name}`];
    if (name !== "PATH") return INHERITED_VARIABLE.test(name) ? [`${name}=${was}`] : [];
    return lostPath(`${was}`, shell[name]);
  });
}

function lostUmask({ before, after }: Versions): readonly string[] {
  const [was, now] = [before, after].map(({ umask = "" }) => umask);
  const isFromShell = now === ownUmask() && machinesOf(after).length < 2;
  return was !== "" && was !== now && isFromShell ? [`umask: "${was}"`] : [];
}

function lostPath(before: string, after = ""): readonly string[] {
  const lost = before.split(":").filter((one) => !after.split(":").includes(one));
  return lost.length === 0 ? [] : [`${lost.join(":")} from PATH`];
}
