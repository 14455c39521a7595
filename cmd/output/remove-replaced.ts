import { existsSync, lstatSync, realpathSync, rmSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import type { ArtifactPiece, Client, Job } from "../../engine/client/client.ts";
import { orFail } from "../cli/nl-failure.ts";
import { destinationOf } from "./write-artifacts.ts";

type Collected = {
  readonly client: Pick<Client, "getJob" | "readArtifacts">;
  /** The requested path; empty = everything. */
  readonly path: string;
  /** The directory of the job's files, with a final slash. */
  readonly target: string;
  /** Has the files that the present copy has written. */
  readonly writers: ReadonlyMap<string, unknown>;
};

const RUNS_MAX = 100;

/** `standing` is that of the job, or of any run of an element's array. */
export const isRerunOf = ({ id, array }: Job, standing: Job["standing"]): boolean =>
  (standing?.firstJobId ?? (array || id)) !== (array || id);

/**
 * Deletes what an earlier copy has taken from the failed runs of a job, and its rerun has not
 * overwritten. Only a file with the size and the time that it was copied with is deleted.
 */
export async function removeReplaced(jobId: string, collected: Collected): Promise<void> {
  const { client } = collected;
  let earlier = orFail(await client.getJob(jobId)).job?.replacedJob;
  for (let left = RUNS_MAX; earlier !== undefined && left > 0; left--) {
    const { job } = orFail(await client.getJob(earlier));
    if (job?.state !== "completed") await removeCopies(earlier, collected);
    earlier = job?.replacedJob;
  }
}

async function removeCopies(jobId: string, { client, path, target, writers }: Collected) {
  const request = { jobId, attempt: 0, path, list: true, allKinds: false };
  for await (const listed of client.readArtifacts(request, new AbortController().signal)) {
    // A failed job often has no files.
    if (!listed.ok && listed.error.code !== "unreachable") return;
    const file = orFail(listed);
    const destination = destinationOf(file.path, { path, target });
    if (!writers.has(destination) && isCopy(destination, file, target)) rmSync(destination);
  }
}

/** A link on the way could lead to a file of the user's own. */
function isCopy(destination: string, { sizeBytes, modifiedAt }: ArtifactPiece, root: string) {
  if (!existsSync(destination)) return false;
  const parent = dirname(destination);
  if (realpathSync(parent) !== join(realpathSync(root), relative(root, parent))) return false;
  const found = lstatSync(destination);
  return found.isFile() && found.size === sizeBytes && Math.round(found.mtimeMs) === modifiedAt;
}
