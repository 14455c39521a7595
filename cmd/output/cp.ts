import type { ArtifactPiece, Client, Job } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { resultName } from "../../engine/model/files/artifact-paths.ts";
import { keepsFiles } from "../../engine/model/files/outputs.ts";
import { formatBytes } from "../../engine/ui/view/format.ts";
import { type Args, flagNames, integerFlag, switchFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { usingClient } from "../connection/with-client.ts";
import { outOfDateNote, printRepairNotes } from "../flows/repair-notes.ts";
import { printNotes } from "../jobs/notes/report-end.ts";
import { hasFilter, readsOneStep, SELECT_ARGS, STEP_ARGS } from "../jobs/select/selection.ts";
import { findJobToRead } from "../jobs/select/targets.ts";
import { type Printing, printRows } from "../print/print.ts";
import { ProgressLine } from "../print/progress-line.ts";
import { copyArrayArtifacts, listArrayArtifacts } from "./array-artifacts.ts";
import { copyBatchArtifacts, listBatchArtifacts } from "./batch-artifacts.ts";
import { selectBatch } from "./batch-jobs.ts";
import { mayHaveNoFiles } from "./may-have-no-files.ts";
import { noteNewerRun } from "./note-newer-run.ts";
import { noArtifacts, writeArtifacts } from "./write-artifacts.ts";

const FLAGS = {
  ...SELECT_ARGS,
  ...STEP_ARGS,
  ls: switchFlag("List the artifacts without copying them"),
  flat: switchFlag("Copy all files into DEST, instead of into a directory for each job or element"),
  attempt: integerFlag("Attempt number (default: the latest finished attempt)", {
    min: 1,
    max: 1_000_000,
  }),
};

export type CpArgs = Args<typeof FLAGS>;

export const cp = command({
  name: "cp",
  summary: "Copy the outputs or artifacts of jobs to this machine",
  operation: "Jobs.ReadArtifacts",
  examples: [
    "nl cp 01j9xk5a:out/report.csv .",
    "nl cp 01j9xk5a: results/",
    "nl cp 01j9xk5a:out/report.csv - | head",
    "nl cp --flat 01j9xk5a: results/",
    "nl cp --ls 01j9xk5a:",
    "nl cp -l batch=7 results/",
    "nl cp -l batch=7 --state completed :out/report.csv results/",
    "nl cp etl:report.csv . --name merge",
    "nl cp --flow etl --date yesterday merge:report.csv .",
    "nl cp pgdump:shop.dump . --date last-success",
  ],
  args: FLAGS,
  positionals: { name: "JOB:PATH DEST", min: 1, max: 2, orFlags: flagNames(SELECT_ARGS) },
  run: usingClient(async (client, { args, world }) => {
    // An unset variable would otherwise stand for the root directory.
    if (args.positionals.at(-1) === "") throw noTarget("the destination is empty");
    if (isBatch(args)) return copyBatch(client, { args, world });
    const [from = "", target] = args.positionals;
    const list = args.ls === true;
    const [word = "", ...rest] = from.split(":");
    if (rest.length === 0 && !list) throw noPath(from);
    if (target === undefined && !list) throw noTarget();
    const path = storedPath(rest.join(":"));
    const attempt = args.attempt ?? 0;
    const wanted = {
      word,
      step: args.name ?? null,
      reads: "files",
      stepForm: "STEP:PATH",
    } as const;
    const { job, latestRuns } = await findJobToRead(client, wanted, { args, world });
    noteNewerRun(job, world);
    printRepairNotes([outOfDateNote(job)], world);
    const copying = {
      client,
      args,
      world,
      path,
      latestRuns,
      target: list ? undefined : target,
    };
    await printCopiedNotes(copying, job, attempt);
    const isArray = job.spec?.array !== undefined && job.array === "";
    return isArray ? copyArray(copying, job) : copyJob(copying, { job, jobId: job.id, attempt });
  }),
});

/** As for scp, a local path with a colon has a slash before it. */
const SOURCE = /^[^/]*:/;

type Spec = NonNullable<Job["spec"]>;

const storedPath = (path: string): string => path.replace(/^(\.(\/|$))+|\/+$/g, "");

/** `--flow` is a filter only if no step is named. */
function isBatch(args: CpArgs): boolean {
  const { positionals } = args;
  const hasSource = positionals.length > (args.ls ? 0 : 1);
  const namesStep = hasSource || positionals.some((word) => word.includes(":"));
  if (/^[^:]+:/.test(positionals[0] ?? "") && readsOneStep(args)) return false;
  const isOfRun = /^[^:/]+:/.test(positionals[0] ?? "") && args.flow === undefined;
  const isOneStep = isOfRun && !args.name?.includes("*");
  const isFiltered = isOneStep ? hasFilter(args, "name") : hasFilter(args);
  return isFiltered || (args.flow !== undefined && !namesStep);
}

/** The arguments are `[[RUN]:PATH] DEST`, or `[[RUN]:PATH]` for a list. */
function batchArguments(positionals: readonly string[], list: boolean) {
  const words = [...positionals];
  if (words.length === 1 && SOURCE.test(words[0] ?? "") && !list) throw noTarget();
  const target = list && words.length < 2 ? undefined : words.pop();
  if (target === undefined && !list) throw noTarget();
  const [from = ""] = words;
  const [word = "", ...path] = from.includes(":") ? from.split(":") : ["", from];
  return { word, path: path.join(":"), target };
}

async function copyBatch(client: Client, given: CommandContext<CpArgs>): Promise<number> {
  const list = given.args.ls === true;
  const { word, path, target } = batchArguments(given.args.positionals, list);
  if (given.args.attempt !== undefined) {
    throw new UsageError("--attempt applies to one job", "nl cp --attempt N ID: DEST");
  }
  const context = { ...given, args: { ...given.args, positionals: word ? [word] : [] } };
  const fits = (spec: Spec): boolean => keepsFiles(spec) || resultName(spec) !== "";
  const batch = await selectBatch(client, context, fits);
  if (batch.jobs.length === 0 && !batch.hasGaps && !list) throw noArtifacts("no selected job has");
  const reading = { ...context, client, path: storedPath(path) };
  if (target !== undefined && !list) return copyBatchArtifacts(batch, reading, target);
  const { files, code } = await listBatchArtifacts(batch, reading);
  printRows(files, PRINTING, context);
  return code;
}

type Copying = CommandContext<CpArgs> & {
  readonly client: Client;
  readonly path: string;
  readonly latestRuns: boolean;
  /** Undefined to list the files. */
  readonly target: string | undefined;
};

/** A note may explain why a file is missing or incomplete. */
async function printCopiedNotes(copying: Copying, job: Job, attempt: number): Promise<void> {
  const isLatest = attempt === 0 || attempt === job.attempts.at(-1)?.number;
  if (job.finishedAt > 0 && isLatest) return printNotes(job, copying);
  const copied = job.attempts.findLast((one) =>
    attempt === 0 ? one.finishedAt > 0 : one.number === attempt,
  );
  if (!copied?.detail) return;
  copying.world.err(`nl: attempt ${copied.number} of ${job.id}: ${cleanLine(copied.detail)}\n`);
}

type CopiedAttempt = {
  readonly job: Job | undefined;
  readonly jobId: string;
  readonly attempt: number;
};

async function copyJob(
  { client, args, world, path, target }: Copying,
  { job, jobId, attempt }: CopiedAttempt,
): Promise<number> {
  if (args.flat) throw new UsageError("--flat applies only to arrays and filters");
  const request = {
    jobId,
    attempt,
    path,
    list: target === undefined,
    allKinds: target !== undefined,
  };
  const chunks = client.readArtifacts(request, new AbortController().signal);
  if (target !== undefined) {
    const mayBeEmpty = mayHaveNoFiles(job) && target !== "-";
    const wanted = { path, target, world, mayBeEmpty };
    return writeArtifacts(withProgress(chunks, { target, world }), wanted);
  }
  printRows(await Array.fromAsync(chunks, orFail), PRINTING, { args, world });
  return 0;
}

/** Shows how much of the current file has arrived, unless it is printed, perhaps to the terminal. */
async function* withProgress(
  chunks: ReturnType<Client["readArtifacts"]>,
  { target, world }: Pick<Copying, "target" | "world">,
): ReturnType<Client["readArtifacts"]> {
  if (target === "-") return yield* chunks;
  const progress = new ProgressLine(world);
  try {
    for await (const chunk of chunks) {
      yield chunk;
      if (!chunk.ok) continue;
      const { path, offset, data, sizeBytes } = chunk.value;
      const bytes = offset + data.length;
      if (sizeBytes > data.length) {
        progress.show(bytes / sizeBytes, `${formatBytes(bytes)} of ${cleanLine(path)}`);
      }
    }
  } finally {
    progress.clear();
  }
}

async function copyArray(copying: Copying, array: Job): Promise<number> {
  const { args, world, target } = copying;
  if (args.attempt !== undefined) {
    throw new UsageError("--attempt applies to one element", `nl cp ${array.id}/INDEX: DIR`);
  }
  const { count = 0, only = [] } = array.spec?.array ?? {};
  if (!copying.latestRuns && array.rerunOf !== "" && only.length > 0 && only.length < count) {
    const part = `job ${array.id} reran only ${only.length} of ${count} elements`;
    world.err(`nl: ${part}; to copy all, use its name instead of its id\n`);
  }
  if (target !== undefined) {
    return copyArrayArtifacts({ ...copying, array }, { target, isFlat: args.flat === true });
  }
  const { files, code } = await listArrayArtifacts({ ...copying, array });
  printRows(files, PRINTING, { args, world });
  return code;
}

const noPath = (from: string) =>
  nlFailure(
    "invalid_argument",
    `"${from}" is not JOB:PATH`,
    `to copy all artifacts, add a colon: ${from}:`,
  );

const noTarget = (message = "no destination specified") =>
  nlFailure("invalid_argument", message, "add a directory, or . for this one");

const PRINTING: Printing<ArtifactPiece> = {
  columns: [
    { title: "BYTES", value: ({ sizeBytes }) => `${sizeBytes}` },
    { title: "PATH", value: ({ path }) => path },
  ],
  data: ({ path, sizeBytes, executable }) => ({ path, sizeBytes, executable }),
  name: ({ path }) => path,
};
