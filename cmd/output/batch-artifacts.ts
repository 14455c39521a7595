import { existsSync } from "node:fs";
import type { ArtifactPiece, Client, Job } from "../../engine/client/client.ts";
import { err, ok } from "../../engine/lib/result.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { EXIT_PARTLY_FAILED } from "../cli/report-error.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { type Batch, collect } from "./batch-jobs.ts";
import type { CpArgs } from "./cp.ts";
import { jobDirectories } from "./job-directories.ts";
import { mayHaveNoFiles } from "./may-have-no-files.ts";
import { isRerunOf, removeReplaced } from "./remove-replaced.ts";
import { noArtifacts, writeFiles } from "./write-artifacts.ts";

type Reading = CommandContext<CpArgs> & {
  readonly client: Pick<Client, "readArtifacts" | "getJob">;
  /** Empty = everything. */
  readonly path: string;
};

/** Copies into one directory for each job, or all into `target`, where no job may overwrite another's file. */
export async function copyBatchArtifacts(
  batch: Batch,
  reading: Reading,
  target: string,
): Promise<number> {
  const { args, world, path } = reading;
  if (target === "-") throw new UsageError("a filter has no single file", "specify a directory");
  const directories = jobDirectories(batch.unfiltered);
  const writers = new Map<string, string>();
  const claimFor = (id: string, destination: string): void => {
    const other = writers.getOrInsert(destination, id);
    if (other === id) return;
    const message = cleanLine(`jobs ${other} and ${id} both have ${destination}`);
    throw nlFailure("refused", message, "leave out --flat to get one directory for each job");
  };
  let isWhole = true;
  const read = async (job: Job) => {
    const { id } = job;
    const directory = args.flat ? `${target}/` : `${target}/${directories.get(id)}/`;
    const where = { path, target: directory };
    const mayHaveOlder = isRerunOf(job, job.standing) && existsSync(directory);
    const claim = (to: string): void => claimFor(id, to);
    const written = await writeFiles(chunksOf(id, reading, false), { ...where, world, claim });
    isWhole &&= written.isWhole;
    if (mayHaveOlder) await removeReplaced(id, { ...where, client: reading.client, writers });
    return written.count > 0 || mayHaveNoFiles(job) ? ok(null) : err(noArtifacts().error);
  };
  const code = await collect(batch, { args, world, read, line: () => "" });
  return code || (isWhole ? 0 : EXIT_PARTLY_FAILED);
}

/** The files of all jobs, each under its directory, and the exit code. */
export async function listBatchArtifacts(batch: Batch, reading: Reading) {
  const directories = jobDirectories(batch.unfiltered);
  const lists = new Map<string, readonly ArtifactPiece[]>();
  const read = async ({ id }: Job) => {
    const files = await Array.fromAsync(chunksOf(id, reading, true), orFail);
    const inDirectory = (path: string) => `${directories.get(id)}/${path.replace(/^\//, "")}`;
    return ok(
      lists.set(
        id,
        files.map((file) => ({ ...file, path: inDirectory(file.path) })),
      ),
    );
  };
  const code = await collect(batch, { ...reading, read, line: () => "" });
  return { files: batch.jobs.flatMap(({ id }) => lists.get(id) ?? []), code };
}

const chunksOf = (jobId: string, { client, path }: Reading, list: boolean) =>
  client.readArtifacts(
    { jobId, attempt: 0, path, list, allKinds: !list },
    new AbortController().signal,
  );
