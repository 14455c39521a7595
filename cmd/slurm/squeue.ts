import { nlFailure } from "../cli/nl-failure.ts";
import { withClient } from "../connection/with-client.ts";
import { elapsedMillis, formatTime, shortDuration } from "./format-time.ts";
import { PARTITION } from "./job-environment.ts";
import {
  collapsePending,
  formatJobId,
  listSlurmJobs,
  parseSelector,
  type SlurmRow,
  unixUser,
} from "./list-slurm-jobs.ts";
import { type FormatColumn, formatRows, parseFormat } from "./percent-format.ts";
import type { SlurmRun } from "./run-slurm-command.ts";
import { declareOptions, SlurmOptions, unsupported } from "./slurm-options.ts";
import { parseStates, type SlurmState, STATE_CODES, UNFINISHED } from "./slurm-states.ts";

type Row = SlurmRow & { readonly now: number; readonly isThrottled: boolean };

/** `--all` and `--partition` change nothing, because every job is in every partition. */
const OPTIONS = declareOptions(
  "all:a array:r me noheader:h",
  "format:o jobs:j name:n partition:p states:t user:u",
);

const DEFAULT_FORMAT = "%.18i %.9P %.8j %.8u %.2t %.10M %.6D %R";

/** Slurm's default `MinJobAge`. */
const FINISHED_LISTED_MILLIS = 300_000;

const PENDING_REASONS: Readonly<Record<string, string>> = {
  blocked: "Dependency",
  held: "JobHeldUser",
  backoff: "BeginTime",
};

const FINAL_REASONS: Readonly<Partial<Record<SlurmState, string>>> = {
  FAILED: "NonZeroExitCode",
  TIMEOUT: "TimeLimit",
  OUT_OF_MEMORY: "OutOfMemory",
};

function reason(row: Row): string {
  if (row.slurmState !== "PENDING") return FINAL_REASONS[row.slurmState] ?? "None";
  if (row.unmet) return "PartitionConfig";
  return PENDING_REASONS[row.reason] ?? (row.isThrottled ? "JobArrayTaskLimit" : "Resources");
}

function nodeOrReason(row: Row): string {
  if (row.slurmState === "PENDING" && row.unmet) return `(${reason(row)}, ${row.unmet})`;
  return reason(row) === "None" ? row.nodeId : `(${reason(row)})`;
}

const COLUMNS: Readonly<Record<string, FormatColumn<Row>>> = {
  i: ["JOBID", formatJobId],
  A: ["JOBID", ({ id }) => `${id}`],
  F: ["ARRAY_JOB_ID", ({ id, arrayId }) => `${arrayId || id}`],
  K: ["ARRAY_TASK_ID", ({ tasks }) => tasks || "N/A"],
  j: ["NAME", ({ name }) => name],
  u: ["USER", ({ user }) => user],
  t: ["ST", ({ slurmState }) => STATE_CODES[slurmState]],
  T: ["STATE", ({ slurmState }) => slurmState],
  r: ["REASON", reason],
  R: ["NODELIST(REASON)", nodeOrReason],
  N: ["NODELIST", (row) => (row.slurmState === "PENDING" ? "" : row.nodeId)],
  M: ["TIME", (row) => shortDuration(elapsedMillis(row, row.now))],
  l: ["TIME_LIMIT", (row) => (row.timeoutMillis ? shortDuration(row.timeoutMillis) : "UNLIMITED")],
  V: ["SUBMIT_TIME", ({ submittedAt }) => formatTime(submittedAt)],
  S: ["START_TIME", ({ startedAt }) => (startedAt === 0 ? "N/A" : formatTime(startedAt))],
  C: ["CPUS", ({ cpuMillis }) => `${Math.ceil(cpuMillis / 1_000)}`],
  D: ["NODES", () => "1"],
  P: ["PARTITION", () => PARTITION],
  Z: ["WORK_DIR", ({ directory }) => directory],
};

export const squeue: SlurmRun = async (words, context) => {
  const { world } = context;
  const options = new SlurmOptions(words, { options: OPTIONS });
  if (options.operands.length > 0) throw unsupported(`the argument ${options.operands[0]}`);
  const columns = parseFormat(options.last("format") ?? DEFAULT_FORMAT, COLUMNS);
  const states = options.has("states") ? parseStates(options.list("states")) : UNFINISHED;
  const selectors = options.list("jobs").map(parseSelector);
  const users = [...options.list("user"), ...(options.has("me") ? [unixUser(world.env)] : [])];
  const now = world.now();
  const listsFinished = states.some((state) => !UNFINISHED.includes(state));
  const recent = now - FINISHED_LISTED_MILLIS;
  const finishedSince = listsFinished ? recent : Number.MAX_SAFE_INTEGER;
  const listed = await withClient(context, async (client) => {
    const filter = { selectors, users, names: options.list("name"), finishedSince };
    const rows = await listSlurmJobs(client, filter, world.env);
    const isUnknown =
      rows.length === 0 &&
      selectors.length === 1 &&
      (await listSlurmJobs(client, { selectors, finishedSince: recent }, world.env)).length === 0;
    if (isUnknown) throw nlFailure("not_found", "Invalid job id specified", "list jobs: sacct");
    return rows;
  });
  const throttled = throttledArrays(listed);
  const found = listed.filter(({ slurmState }) => states.includes(slurmState));
  const rows = (options.has("array") ? found : collapsePending(found))
    .map((row) => ({ ...row, now, isThrottled: throttled.has(row.arrayId) }))
    .sort((a, b) => STATE_CODES[a.slurmState].localeCompare(STATE_CODES[b.slurmState]));
  world.out(formatRows(columns, rows, !options.has("noheader")));
  return 0;
};

/** The arrays that run as many elements as they may. */
function throttledArrays(rows: readonly SlurmRow[]): ReadonlySet<number> {
  const running = rows.filter((row) => row.maxParallel > 0 && row.slurmState === "RUNNING");
  const arrays = [...Map.groupBy(running, ({ arrayId }) => arrayId)];
  return new Set(
    arrays.flatMap(([id, all]) => (all.length >= (all[0]?.maxParallel ?? 0) ? id : [])),
  );
}
