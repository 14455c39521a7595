import type { Client, OutputChunk } from "../../engine/client/client.ts";
import { ok, type Result } from "../../engine/lib/result.ts";
import { ERROR_CODES, type NlError, nlError } from "../../engine/model/error-code.ts";
import { counted, formatCount } from "../../engine/ui/view/format.ts";
import { EXIT_PARTLY_FAILED, reportError } from "../cli/report-error.ts";
import type { World } from "../cli/world.ts";
import type { OutputTarget } from "../print/output-target.ts";
import type { Format } from "../print/print.ts";
import { positionOfLastLines } from "./last-lines.ts";
import { LogPrinter } from "./log-printer.ts";
import { isRedirectedMask, MASKED_OUTPUT } from "./masked-output.ts";
import { prefetched } from "./prefetched.ts";
import { withJobId } from "./with-job-id.ts";

export type LogOptions = {
  readonly follow: boolean;
  /** Null selects the latest attempt and, with `follow`, later ones. */
  readonly attempt: number | null;
  /** 0: no limit. */
  readonly tailBytes: number;
  /** Null: no limit. */
  readonly lines: number | null;
  readonly showsTimes: boolean;
  /** Unix milliseconds; 0: from the beginning. */
  readonly since: number;
  /** A job that the user may not read is an error only if all are. */
  readonly skipsDenied?: boolean;
  /** It is an error if requested output was not kept. */
  readonly failsAtGap?: boolean;
};

export const WHOLE_LOG: LogOptions = {
  follow: false,
  attempt: null,
  tailBytes: 0,
  lines: null,
  showsTimes: false,
  since: 0,
};

/** `label` is the prefix of each line. `attempt` replaces that of the options. */
export type LoggedJob = {
  readonly id: string;
  readonly label: string;
  readonly attempt?: number | undefined;
};

type Reader = Pick<Client, "readOutput" | "getJob">;
type Reading = { readonly options: LogOptions; readonly format: Format; readonly world: World };

/** Each followed job uses one stream of a single connection. */
const FOLLOWED_MAX = 100;
/** The number of jobs to prefetch while one is printed. */
const AHEAD_MAX = 16;

const GAP_HINT = "to read only the end, add --lines or --since";

/** Prints the output of these jobs in sequence, or live with `follow`. Returns the exit code. */
export async function readLogs(
  client: Reader,
  jobs: readonly LoggedJob[],
  reading: Reading,
): Promise<number> {
  const { options, format, world } = reading;
  const targets = {
    stdout: serialised(world.target("stdout")),
    stderr: serialised(world.target("stderr")),
  };
  const codes = new Set<number>();
  // The message of a denial names no job, and an array would repeat it for each element.
  const denials = new Set<string>();
  const skipped = new Map<string, NlError>();
  const report = (error: NlError | null): void => {
    if (error !== null && !denials.has(error.message)) reportError(error, world, format);
    if (error?.code === "forbidden") denials.add(error.message);
    codes.add(error === null ? 0 : ERROR_CODES[error.code].exit);
  };
  const print = async ({ id, label, attempt }: LoggedJob, chunks: Chunks): Promise<void> => {
    const isChosen = (attempt ?? options.attempt) !== null;
    const printing = { ...options, client, jobId: id, label, isChosen };
    const printer = new LogPrinter(printing, world, targets);
    const error = await printAll(chunks, printer, world);
    if (options.skipsDenied && error?.code === "forbidden") skipped.set(id, error);
    else
      report(error && jobs.length > 1 && error.code !== "forbidden" ? withJobId(error, id) : error);
  };
  const open = ({ id, attempt }: LoggedJob): Chunks =>
    prefetched((signal) =>
      readChunks(client, id, { ...options, attempt: attempt ?? options.attempt, signal }),
    );
  if (options.follow) await followed(jobs, (job) => print(job, open(job)), world);
  else await inOrder(jobs, open, print);
  if (codes.size === 0) skipped.forEach(report);
  else if (skipped.size > 0) world.err(skippedWarning(skipped.size));
  const [only = 0] = codes;
  return codes.size <= 1 ? only : EXIT_PARTLY_FAILED;
}

const skippedWarning = (count: number): string =>
  `warning: left out ${counted(count, "job")} that you may not read, as after a take-over or a ` +
  "removal of the schedule; an operator can read all (nl help teams)\n";

async function followed(
  jobs: readonly LoggedJob[],
  follow: (job: LoggedJob) => Promise<void>,
  world: World,
): Promise<void> {
  if (jobs.length > FOLLOWED_MAX) {
    const [some, all] = [FOLLOWED_MAX, jobs.length].map(formatCount);
    world.err(`nl: following ${some} of ${all} jobs; the others come as these end\n`);
  }
  const waiting = jobs[Symbol.iterator]();
  const next = async (): Promise<void> => {
    for (const job of waiting) await follow(job);
  };
  await Promise.all(Array.from({ length: Math.min(FOLLOWED_MAX, jobs.length) }, next));
}

async function inOrder(
  jobs: readonly LoggedJob[],
  open: (job: LoggedJob) => Chunks,
  print: (job: LoggedJob, chunks: Chunks) => Promise<void>,
): Promise<void> {
  const opened: { readonly job: LoggedJob; readonly chunks: Chunks }[] = [];
  for (const job of jobs) {
    opened.push({ job, chunks: open(job) });
    const first = opened.length < AHEAD_MAX ? undefined : opened.shift();
    if (first !== undefined) await print(first.job, first.chunks);
  }
  for (const { job, chunks } of opened) await print(job, chunks);
}

type Chunks = AsyncIterable<Result<OutputChunk, NlError>>;

async function* readChunks(
  client: Reader,
  jobId: string,
  options: LogOptions & { readonly signal: AbortSignal },
): AsyncGenerator<Result<OutputChunk, NlError>> {
  const { follow, tailBytes, lines } = options;
  const attempt = options.attempt ?? 0;
  const start = ok({ attempt, offset: 0 });
  const position =
    lines === null ? start : await positionOfLastLines(client, { jobId, attempt }, lines);
  if (!position.ok) return yield position;
  const untilJobOver = options.attempt === null;
  const request = { jobId, follow, untilJobOver, tailBytes, ...position.value };
  // Reading needs no cleanup, so an interrupt or a closed pipe may simply end the process.
  yield* client.readOutput(request, options.signal);
}

/** Returns null if everything was printed. */
async function printAll(
  chunks: Chunks,
  printer: LogPrinter,
  world: World,
): Promise<NlError | null> {
  let isMasked = false;
  for await (const chunk of chunks) {
    if (!chunk.ok) return chunk.error;
    isMasked ||= isRedirectedMask(chunk.value, world);
    await printer.print(chunk.value);
  }
  await printer.end();
  if (isMasked) return MASKED_OUTPUT;
  return printer.gap === null ? null : nlError("output_incomplete", printer.gap, GAP_HINT);
}

/** Serialises writes: a pipe may accept half of one, and the rest must precede the next job's. */
function serialised({ write, truncate }: OutputTarget): OutputTarget {
  let last = Promise.resolve();
  return {
    truncate,
    write: (bytes) => {
      last = last.then(() => write(bytes));
      return last;
    },
  };
}
