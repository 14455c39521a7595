import { nlFailure } from "../cli/nl-failure.ts";
import { withClient } from "../connection/with-client.ts";
import { elapsedMillis, formatTime, shortDuration } from "./format-time.ts";
import {
  collapsePending,
  formatJobId,
  listSlurmJobs,
  parseSelector,
  type SlurmRow,
  unixUser,
} from "./list-slurm-jobs.ts";
import type { SlurmRun } from "./run-slurm-command.ts";
import { declareOptions, SlurmOptions, unsupported } from "./slurm-options.ts";
import { parseStates, STATE_CODES, UNFINISHED } from "./slurm-states.ts";

type Column = readonly [title: string, value: (row: SlurmRow, now: number) => string];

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

const reason = (row: SlurmRow): string =>
  row.slurmState === "PENDING" ? (PENDING_REASONS[row.reason] ?? "Resources") : "None";

const COLUMNS: Readonly<Record<string, Column>> = {
  i: ["JOBID", formatJobId],
  A: ["JOBID", ({ id }) => `${id}`],
  F: ["ARRAY_JOB_ID", ({ id, arrayId }) => `${arrayId || id}`],
  K: ["ARRAY_TASK_ID", ({ tasks }) => tasks || "N/A"],
  j: ["NAME", ({ name }) => name],
  u: ["USER", ({ user }) => user],
  t: ["ST", ({ slurmState }) => STATE_CODES[slurmState]],
  T: ["STATE", ({ slurmState }) => slurmState],
  r: ["REASON", reason],
  R: [
    "NODELIST(REASON)",
    (row) => (row.slurmState === "PENDING" ? `(${reason(row)})` : row.nodeId),
  ],
  N: ["NODELIST", (row) => (row.slurmState === "PENDING" ? "" : row.nodeId)],
  M: ["TIME", (row, now) => shortDuration(elapsedMillis(row, now))],
  l: ["TIME_LIMIT", (row) => (row.timeoutMillis ? shortDuration(row.timeoutMillis) : "UNLIMITED")],
  V: ["SUBMIT_TIME", ({ submittedAt }) => formatTime(submittedAt)],
  S: ["START_TIME", ({ startedAt }) => (startedAt === 0 ? "N/A" : formatTime(startedAt))],
  C: ["CPUS", ({ cpuMillis }) => `${Math.ceil(cpuMillis / 1_000)}`],
  D: ["NODES", () => "1"],
  P: ["PARTITION", () => "nl"],
  Z: ["WORK_DIR", ({ directory }) => directory],
};

export const squeue: SlurmRun = async (words, context) => {
  const { world } = context;
  const options = new SlurmOptions(words, { options: OPTIONS });
  if (options.operands.length > 0) throw unsupported(`the argument ${options.operands[0]}`);
  const columns = parseFormat(options.last("format") ?? DEFAULT_FORMAT);
  const states = options.has("states") ? parseStates(options.list("states")) : UNFINISHED;
  const selectors = options.list("jobs").map(parseSelector);
  const users = [...options.list("user"), ...(options.has("me") ? [unixUser(world.env)] : [])];
  const now = world.now();
  const listsFinished = states.some((state) => !UNFINISHED.includes(state));
  const finishedSince = listsFinished ? now - FINISHED_LISTED_MILLIS : Number.MAX_SAFE_INTEGER;
  const found = await withClient(context, async (client) => {
    const filter = { selectors, users, names: options.list("name"), finishedSince };
    const rows = await listSlurmJobs(client, filter, world.env);
    const isUnknown =
      rows.length === 0 &&
      selectors.length === 1 &&
      (await listSlurmJobs(client, { selectors }, world.env)).length === 0;
    if (isUnknown) throw nlFailure("not_found", "Invalid job id specified", "list jobs: squeue");
    return rows.filter(({ slurmState }) => states.includes(slurmState));
  });
  const rows = options.has("array") ? found : collapsePending(found);
  const lines = rows.map((row) => columns.map(([, value]) => value(row, now)).join(""));
  if (!options.has("noheader")) lines.unshift(columns.map(([title]) => title).join(""));
  world.out(lines.map((line) => `${line}\n`).join(""));
  return 0;
};

/** `%[.][WIDTH]LETTER`: a value is cut to the width, and the dot aligns it to the right. */
function parseFormat(format: string): readonly Column[] {
  return format.split(/(%\.?\d{0,4}(?:all|.)?)/s).map((part, at): Column => {
    if (at % 2 === 0) return [part, () => part];
    const [, dot, digits, letter = ""] = /^%(\.?)(\d*)(.*)$/s.exec(part) ?? [];
    const column = COLUMNS[letter];
    if (column === undefined) {
      throw unsupported(`the format ${part}`, `use %${Object.keys(COLUMNS).join(" %")}`);
    }
    const width = Number(digits);
    if (width === 0) return column;
    const fit = (text: string): string =>
      dot === "" ? text.slice(0, width).padEnd(width) : text.slice(0, width).padStart(width);
    return [fit(column[0]), (row, now) => fit(column[1](row, now))];
  });
}
