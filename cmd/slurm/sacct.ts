import { constants } from "node:os";
import { parseInstant, TIME_FORMS } from "../../engine/documents/parse-time.ts";
import { localZone } from "../../engine/lib/time/local-time.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { withClient } from "../connection/with-client.ts";
import { elapsedMillis, formatTime, longDuration } from "./format-time.ts";
import { PARTITION } from "./job-environment.ts";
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

type Value = (row: SlurmRow, now: number) => string;

/** A negative width aligns to the left. */
type Field = { readonly title: string; readonly width: number; readonly value: Value };

/** `--allocations` and `--clusters` change nothing: steps are not recorded, and there is one cluster. */
const OPTIONS = declareOptions(
  "allocations:X allusers:a brief:b noheader:n parsable:p parsable2:P",
  "clusters:M endtime:E format:o jobs:j name starttime:S user:u",
);

const STEP_ID = /^[\d_]+\.\w+$/;

const DEFAULT_FIELDS = "JobID,JobName,Partition,Account,AllocCPUS,State,ExitCode".split(",");
const BRIEF_FIELDS = ["JobID", "State", "ExitCode"];

const field = (title: string, width: number, value: Value): Field => ({ title, width, value });

const timeOrUnknown = (millis: number): string => (millis === 0 ? "Unknown" : formatTime(millis));

const FIELDS: readonly Field[] = [
  field("JobID", -12, formatJobId),
  field("JobIDRaw", -12, ({ id }) => `${id}`),
  field("JobName", 10, ({ name }) => name),
  field("User", 9, ({ user }) => user),
  field("Partition", 10, () => PARTITION),
  field("Account", 10, () => ""),
  field("AllocCPUS", 10, ({ cpuMillis }) => `${Math.ceil(cpuMillis / 1_000)}`),
  field("State", 10, ({ slurmState }) => slurmState),
  field("ExitCode", 8, formatExit),
  field("Reason", 22, () => ""),
  field("NodeList", 15, ({ nodeId }) => nodeId || "None assigned"),
  field("Submit", 19, ({ submittedAt }) => timeOrUnknown(submittedAt)),
  field("Start", 19, ({ startedAt }) => timeOrUnknown(startedAt)),
  field("End", 19, ({ finishedAt }) => timeOrUnknown(finishedAt)),
  field("Elapsed", 10, (row, now) => longDuration(elapsedMillis(row, now))),
  field("Timelimit", 10, (row) =>
    row.timeoutMillis ? longDuration(row.timeoutMillis) : "UNLIMITED",
  ),
];

/** Without ids, lists the caller's jobs since midnight. */
export const sacct: SlurmRun = async (words, context) => {
  const { world } = context;
  const options = new SlurmOptions(words, { options: OPTIONS });
  if (options.operands.length > 0) throw unsupported(`the argument ${options.operands[0]}`);
  const usual = options.has("brief") ? BRIEF_FIELDS : DEFAULT_FIELDS;
  const fields = (options.has("format") ? options.list("format") : usual).map(parseField);
  const now = world.now();
  const rows = await selectRows(options, context, now);
  const isParsable = options.has("parsable") || options.has("parsable2");
  const line = (cell: (field: Field) => string): string =>
    isParsable
      ? `${fields.map(cell).join("|")}${options.has("parsable2") ? "" : "|"}\n`
      : `${fields.map((one) => `${fit(cell(one), one.width)} `).join("")}\n`;
  const rule = isParsable ? "" : line(({ width }) => "-".repeat(Math.abs(width)));
  if (!options.has("noheader")) world.out(line(({ title }) => title) + rule);
  world.out(
    collapsePending(rows)
      .map((row) => line(({ value }) => value(row, now)))
      .join(""),
  );
  return 0;
};

async function selectRows(
  options: SlurmOptions,
  context: CommandContext,
  now: number,
): Promise<readonly SlurmRow[]> {
  const { env } = context.world;
  const ids = options.list("jobs");
  const selectors = ids.filter((id) => !STEP_ID.test(id)).map(parseSelector);
  if (ids.length > 0 && selectors.length === 0) return [];
  const isOwn = ids.length === 0 && !options.has("allusers") && !options.has("user");
  const start = options.last("starttime") ?? (ids.length === 0 ? "today" : null);
  const end = parseTime("endtime", options.last("endtime") ?? "now", now);
  const filter = {
    selectors,
    users: isOwn ? [unixUser(env)] : options.list("user"),
    names: options.list("name"),
    finishedSince: start === null ? 0 : parseTime("starttime", start, now),
  };
  const rows = await withClient(context, (client) => listSlurmJobs(client, filter, env));
  // The cluster's clock may be ahead of this one.
  return end === now ? rows : rows.filter(({ submittedAt }) => submittedAt <= end);
}

/** A job that could not start has no exit code, and must not look successful. */
function formatExit({ exitCode, signal, slurmState }: SlurmRow): string {
  const number = constants.signals[signal as NodeJS.Signals] ?? 0;
  return `${slurmState === "FAILED" && number === 0 ? exitCode || 1 : exitCode}:${number}`;
}

/** `NAME[%[-]WIDTH]`, in any case. */
function parseField(text: string): Field {
  const [, name = text, width] = /^(\w+)%(-?[1-9]\d{0,3})$/.exec(text) ?? [];
  const found = FIELDS.find(({ title }) => title.toLowerCase() === name.toLowerCase());
  if (found !== undefined) return { ...found, width: Number(width ?? found.width) };
  throw unsupported(`the field ${text}`, `use ${FIELDS.map(({ title }) => title).join(", ")}`);
}

function parseTime(option: string, text: string, now: number): number {
  const at = parseInstant(text, { now, timezone: localZone() });
  if (at.ok) return at.value;
  throw new UsageError(`--${option}=${text} is not supported`, `write ${TIME_FORMS}`);
}

function fit(text: string, width: number): string {
  const length = Math.abs(width);
  if (text.length > length) return `${text.slice(0, length - 1)}+`;
  return width < 0 ? text.padEnd(length) : text.padStart(length);
}
