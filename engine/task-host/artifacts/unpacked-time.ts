import { appendFileSync, statSync } from "node:fs";
import { join } from "node:path";
import type { JobSpec } from "../../model/job-spec.ts";

/**
 * An artifact pattern can match a file of the upload, which is not the job's work. The change
 * time (ctime) separates the two, because no job can set it. A file records when unpacking ended: it
 * has the clock of the file system, and outlives the task host.
 */

const MARK = "unpacked";
/** With a coarser clock, the last files of the upload count as changed. */
const TICK_MILLIS_MAX = 50;

const mayKeepUpload = ({ artifacts, upload }: JobSpec): boolean =>
  upload !== "" && artifacts.length > 0;

/** `directory` is the task's directory. */
export async function recordUnpackedTime(spec: JobSpec, directory: string): Promise<void> {
  if (!mayKeepUpload(spec)) return;
  const mark = (): number | null => {
    appendFileSync(join(directory, MARK), ".");
    return unpackedTime(spec, directory);
  };
  // That clock advances in ticks, and the last file of the upload must be older than the mark.
  const first = mark();
  for (let waited = 0; waited < TICK_MILLIS_MAX && mark() === first; waited++) await Bun.sleep(1);
}

/** Null if no artifact can be a file of the upload. */
export function unpackedTime(spec: JobSpec, directory: string): number | null {
  if (!mayKeepUpload(spec)) return null;
  return statSync(join(directory, MARK), { throwIfNoEntry: false })?.ctimeMs ?? null;
}
