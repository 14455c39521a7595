import { existsSync } from "node:fs";
import type { ArtifactPiece, Client, Job } from "../../engine/client/client.ts";
import { NlFailure, nlFailure, orFail } from "../cli/nl-failure.ts";
import { EXIT_PARTLY_FAILED } from "../cli/report-error.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { jobPages } from "../jobs/select/job-pages.ts";
import { ElementProblems } from "../map/array-report.ts";
import { ProgressLine } from "../print/progress-line.ts";
import { mayHaveNoFiles } from "./may-have-no-files.ts";
import { isRerunOf, removeReplaced } from "./remove-replaced.ts";
import { noArtifacts, writeFiles } from "./write-artifacts.ts";

const READS_MAX = 8;

type Reading = {
  readonly client: Pick<Client, "readArtifacts" | "listJobs" | "getFlow" | "getJob">;
  readonly world: World;
  readonly array: Job;
  /** Read the latest run of each element, from the array, its reruns and the runs it repeats. */
  readonly latestRuns?: boolean;
  /** Empty = everything. */
  readonly path: string;
};

type Chunks = ReturnType<Client["readArtifacts"]>;
/** Handles one element's artifacts, and returns their number. */
type Take = (element: Job, chunks: Chunks) => Promise<number>;

/** Copies to `target/INDEX`, or all into `target`, where no element may overwrite another's file. */
export async function copyArrayArtifacts(
  reading: Reading,
  { target, isFlat }: { readonly target: string; readonly isFlat: boolean },
): Promise<number> {
  const { client, array, path, world } = reading;
  if (target === "-") {
    throw new UsageError("an array has no single file", `nl cp ${array.id}/INDEX:${path} -`);
  }
  const writers = new Map<string, number>();
  const claimFor = ({ arrayIndex }: Job, destination: string): void => {
    const other = writers.get(destination);
    if (other === undefined) return void writers.set(destination, arrayIndex);
    throw new UsageError(
      `elements ${other} and ${arrayIndex} both have ${destination}`,
      "leave out --flat to get one directory for each element",
    );
  };
  let isWhole = true;
  const code = await eachElement(reading, false, async (element, chunks) => {
    const where = { path, target: isFlat ? `${target}/` : `${target}/${element.arrayIndex}/` };
    const mayHaveOlder = isRerunOf(element, array.standing) && existsSync(where.target);
    const claim = (to: string): void => claimFor(element, to);
    const written = await writeFiles(chunks, { ...where, world, claim });
    isWhole &&= written.isWhole;
    if (mayHaveOlder) await removeReplaced(element.id, { ...where, client, writers });
    return written.count;
  });
  return code || (isWhole ? 0 : EXIT_PARTLY_FAILED);
}

/** The files of all elements, each under its index, and the exit code. */
export async function listArrayArtifacts(reading: Reading) {
  const lists: ArtifactPiece[][] = [];
  const code = await eachElement(reading, true, async ({ arrayIndex }, chunks) => {
    const files = await Array.fromAsync(chunks, orFail);
    const inDirectory = (path: string): string => `${arrayIndex}/${path.replace(/^\//, "")}`;
    lists[arrayIndex] = files.map((file) => ({ ...file, path: inDirectory(file.path) }));
    return files.length;
  });
  return { files: lists.flat(), code };
}

async function eachElement(reading: Reading, list: boolean, take: Take): Promise<number> {
  const { client, world, array, path } = reading;
  if (array.finishedAt === 0) {
    const hint = `wait for it first: nl wait ${array.id}`;
    throw nlFailure("wrong_state", `array ${array.id} has not finished`, hint);
  }
  const { created, absence } = expectedElements(reading);
  const missing = new ElementProblems();
  const progress = new ProgressLine(world);
  const stop = new AbortController();
  const counts = { elements: 0, files: 0 };
  const work = async (elements: AsyncIterable<Job>): Promise<void> => {
    for await (const element of elements) {
      progress.show(++counts.elements / created, `${counts.elements}/${created} elements`);
      if (element.startedAt === 0) continue;
      const request = { jobId: element.id, attempt: 0, path, list, allKinds: !list };
      const files = await take(element, client.readArtifacts(request, stop.signal)).catch((cause) =>
        noteFailure(element, cause, missing),
      );
      counts.files += files;
    }
  };
  const elements = listElements(reading);
  const outcomes = await Promise.allSettled(
    Array.from({ length: READS_MAX }, () => work(elements)),
  );
  stop.abort();
  progress.clear();
  for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason;
  const deleted = Math.max(0, created - counts.elements);
  if (deleted > 0) world.err(`nl: ${deleted} of ${created} elements ${absence}\n`);
  if (missing.count > 0)
    world.err(
      `nl: artifacts are missing from these elements:\n${missing.text(world.errIsTerminal)}`,
    );
  if (deleted + missing.count > 0) return EXIT_PARTLY_FAILED;
  if (counts.files === 0 && !list && !mayHaveNoFiles(array)) throw noArtifacts();
  return 0;
}

/** A partial rerun has fewer elements than all runs together, which only its spec counts. */
export function expectedElements({ array, latestRuns }: Pick<Reading, "array" | "latestRuns">): {
  created: number;
  absence: string;
} {
  return latestRuns && array.rerunOf !== ""
    ? { created: array.spec?.array?.count ?? 0, absence: "never ran or have been deleted" }
    : { created: array.elements?.created ?? 0, absence: "have been deleted" };
}

async function* listElements({ client, array, latestRuns }: Reading): AsyncGenerator<Job> {
  for await (const { jobs } of jobPages(client, { array: array.id, latestRuns })) yield* jobs;
}

/** Rethrows what would fail for every element. One that did not complete may lack its files. */
function noteFailure(element: Job, cause: unknown, missing: ElementProblems): number {
  if (!(cause instanceof NlFailure) || cause.error.code === "forbidden") throw cause;
  const isExpected = element.state !== "completed" && cause.error.code !== "unreachable";
  if (!isExpected) missing.add(element, cause.error.message);
  return 0;
}
