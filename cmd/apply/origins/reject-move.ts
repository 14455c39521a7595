import { isAbsolute, relative, resolve } from "node:path";
import { eachJob } from "../../../engine/documents/flows/each-job.ts";
import { realPath } from "../../cli/input/typed-path.ts";
import { nlFailure } from "../../cli/nl-failure.ts";
import type { NamedResource } from "../desired-resource.ts";
import type { DesiredFiles } from "../desired-set.ts";
import { hereJobs, type Versions } from "../here-effects.ts";
import { directoryNames } from "./path-names.ts";

type Location = { readonly here: string; readonly machine: string };

/**
 * All checkouts of a file are one source, but each gives `here` its own directory and machine.
 * Throws if a schedule would move for that reason, which no review of the file shows.
 */
export async function rejectMove(
  { file, asWritten }: NamedResource,
  versions: Versions,
  { files, takeOver }: { readonly files: DesiredFiles; readonly takeOver: boolean },
): Promise<void> {
  if (files.origins === undefined || takeOver) return;
  const written = { hasRelativePath: false, hasMachine: false };
  await eachJob(asWritten, (job) => {
    const { here } = job;
    if (typeof here === "string" && !isAbsolute(here)) written.hasRelativePath = true;
    if ("machine" in job) written.hasMachine = true;
    return job;
  });
  for (const job of hereJobs(versions).filter(({ before }) => before["here"])) {
    const [from, to] = [locationOf(job.before), locationOf(job.after)];
    if (!written.hasMachine && from.machine !== "" && from.machine !== to.machine)
      throw moveFailure(`${from.machine}:${from.here}`, `${to.machine}:${to.here}`);
    if (written.hasRelativePath && isOtherCopy(from.here, to.here, file))
      throw moveFailure(from.here, to.here);
  }
}

const locationOf = ({ here, machine = "" }: Versions["before"]): Location => ({
  here: `${here}`,
  machine: `${machine}`,
});

/** Whether the two are the same directory of two checkouts, or of two copies of the file. */
function isOtherCopy(stored: string, wanted: string, file: string): boolean {
  const [from, to, own] = [realPath(stored), realPath(wanted), realPath(file)];
  if (from === null || to === null || from === to) return false;
  const names = directoryNames(to, {}).all;
  if (directoryNames(from, {}).all.some((name) => names.includes(name))) return true;
  const copy = own === null ? null : realPath(resolve(from, relative(to, own)));
  return copy !== null && copy !== own;
}

const moveFailure = (from: string, to: string) =>
  nlFailure(
    "wrong_state",
    `would move from ${from} to ${to}`,
    "to keep it there, apply the files in that checkout; to move it, add --take-over",
  );
