import type { GetHistoryResponse, JobHistory, PastRun } from "../../../client/client.ts";
import { cleanLine } from "../../../lib/text/clean-text.ts";
import { formatDuration } from "../../../lib/time/format-duration.ts";
import { formatNumber } from "../../../model/job-fields/format-value.ts";
import {
  cellWidth,
  counted,
  fit,
  fitRight,
  formatAge,
  formatBytes,
  formatCount,
  type Tone,
} from "../format.ts";
import { stateTone } from "../job-rows.ts";
import { bold, cutLine, EMPTY_LINE, type Line, plainLine, span } from "../line.ts";
import { sparkCell } from "./sparkline.ts";

type Section = { readonly title: string; readonly rows: readonly JobHistory[] };

type Column = {
  readonly title: string;
  readonly text: (history: JobHistory) => string;
  readonly tone?: (history: JobHistory) => Tone;
};

const LABEL_WIDTH = 11;
const NAME_WIDTH = { min: 14, max: 40 } as const;
const SPARK_WIDTH = { min: 8, max: 60 } as const;
const GAP = 2;

/** The slowest, the most failing and the flaky jobs. */
export function rankingLines(history: GetHistoryResponse, width: number): readonly Line[] {
  const sections = [
    { title: "SLOWEST", rows: history.slowest },
    { title: "MOST FAILING", rows: history.mostFailing },
    { title: "FLAKY", rows: history.flaky },
  ];
  const columns = [RUNS, FAILED, FLAKY, USUAL, WORST, SUCCESS, WAIT, PEAK, RETRIES, ...FITS];
  const heading = `${counted(history.runs, "run")} of ${counted(history.names, "job name")}`;
  return [[bold(heading)], ...tables(sections, columns, width)];
}

/** One match in full, or several in a table; a flow comes before its steps. */
export function namedLines(
  history: GetHistoryResponse,
  width: number,
  now: number,
): readonly Line[] {
  const { flows, jobs } = history;
  const own = flows.length === 0 ? jobs : flows;
  const main = own.length === 1 ? own[0] : undefined;
  const sections = [
    { title: "FLOW", rows: flows },
    { title: flows.length === 0 ? "NAME" : "STEP", rows: jobs.toReversed() },
  ].filter(({ rows }) => rows.length > 0 && (main === undefined || !rows.includes(main)));
  const columns = [RUNS, SUCCESS, USUAL, WORST, PEAK, ...FITS, WAIT, RETRIES, FLAKY];
  const table = tables(sections, columns, width);
  if (main === undefined) return table.slice(1);
  return [...detailLines(main, { isFlow: flows.length > 0, width, now }), ...table];
}

function detailLines(
  history: JobHistory,
  {
    isFlow,
    width,
    now,
  }: { readonly isFlow: boolean; readonly width: number; readonly now: number },
): readonly Line[] {
  const { runs, unfinished, recent } = history;
  const last = recent.at(-1);
  const about = [
    counted(runs, "run"),
    ...(unfinished > 0 ? [`${formatCount(unfinished)} unfinished`] : []),
    ...(last === undefined ? [] : [`last submitted ${formatAge(now - last.submittedAt)} ago`]),
  ];
  const title = [
    bold(cleanLine(history.name)),
    span(`  ${isFlow ? "flow, " : ""}${about.join(", ")}`, "muted"),
  ];
  if (runs === 0) return [title];
  const latest = recent.slice(-Math.max(SPARK_WIDTH.min, width - LABEL_WIDTH));
  const worst = history.worstId === "" ? [] : [span(`  ${history.worstId}`, "muted")];
  const ends = (["completed", "failed", "cancelled"] as const).filter((end) => history[end] > 0);
  const outcomes = ends.map((end) => `${formatCount(history[end])} ${end}`).join(", ");
  return [
    title,
    EMPTY_LINE,
    field("Success", [
      bold(SUCCESS.text(history), successTone(history)),
      span(`  ${outcomes}`, "muted"),
    ]),
    field("Duration", [...range(history.usualMillis, history.worstMillis), ...worst]),
    field("", sparkline(latest, false)),
    field(
      "",
      latest.map((run) => span(stateTone(run).glyph, stateTone(run).tone)),
    ),
    ...(isFlow ? [] : jobFields(history)),
  ];
}

function jobFields(history: JobHistory): readonly Line[] {
  const { retries, flaky, suggestedMemoryBytes: memory, suggestedCpuMillis: cpu } = history;
  const flakes = flaky === 0 ? "" : `  ${counted(flaky, "run")} completed only after a failure`;
  const flags = [
    ...(memory === undefined ? [] : [`--memory ${formatNumber("size", memory)}`]),
    ...(cpu === undefined ? [] : [`--cpu ${formatNumber("cpu", cpu)}`]),
  ];
  return [
    field("Retries", [span(formatCount(retries)), span(flakes, "warn")]),
    field("Wait", range(history.usualWaitMillis, history.worstWaitMillis)),
    field("Memory", memoryUse(history)),
    field("CPU", cpuUse(history)),
    field("Would fit", flags.length === 0 ? UNKNOWN : [bold(flags.join(" "), "accent")]),
  ];
}

const UNKNOWN: Line = plainLine("unknown", "muted");

const field = (label: string, value: Line): Line => [
  span(fit(label, LABEL_WIDTH), "muted"),
  ...value,
];

const range = (usual: number | undefined, worst: number | undefined): Line =>
  worst === undefined ? UNKNOWN : plainLine(`usual ${duration(usual)}, worst ${duration(worst)}`);

function memoryUse(history: JobHistory): Line {
  const { usualMemoryBytes: usual, peakMemoryBytes: peak, reservedMemoryBytes, oomKills } = history;
  return [
    ...(peak === undefined ? UNKNOWN : plainLine(`usual ${bytes(usual)}, peak ${bytes(peak)}`)),
    reservation(bytes(reservedMemoryBytes), history.suggestedMemoryBytes),
    span(oomKills === 0 ? "" : `  ${counted(oomKills, "OOM kill")}`, "error"),
  ];
}

function cpuUse(history: JobHistory): Line {
  const { usualCpuMillis, reservedCpuMillis = 0, throttledPercent = 0 } = history;
  const cores = (millis: number): string => (millis < 10 ? "<0.01" : (millis / 1_000).toFixed(2));
  return [
    ...(usualCpuMillis === undefined ? UNKNOWN : plainLine(`usual ${cores(usualCpuMillis)} cores`)),
    reservation(formatNumber("cpu", reservedCpuMillis), history.suggestedCpuMillis),
    span(throttledPercent === 0 ? "" : `  throttled ${throttledPercent}% of the time`, "warn"),
  ];
}

/** Only a job with a limit gets a suggestion, so without one the amount may be no limit. */
const reservation = (amount: string | number, suggested: number | undefined): Line[number] =>
  span(suggested === undefined ? `  ${amount} reserved` : `  of ${amount}`, "muted");

/** Durations, oldest first. With `marksFailures`, a failed run is recognizable without colour. */
function sparkline(runs: readonly PastRun[], marksFailures: boolean): Line {
  const longest = Math.max(0, ...runs.map(({ durationMillis = 0 }) => durationMillis));
  return runs.map((run) => {
    const { glyph, tone } = stateTone(run);
    const isCompleted = run.state === "completed";
    if (marksFailures && !isCompleted) return span(glyph, tone);
    const cell = run.durationMillis === undefined ? " " : sparkCell(run.durationMillis, longest);
    return span(cell, isCompleted ? "live" : tone);
  });
}

const duration = (millis?: number): string => (millis === undefined ? "-" : formatDuration(millis));
const bytes = (count?: number): string => (count === undefined ? "-" : formatBytes(count));
const successTone = ({ completed, failed }: JobHistory): Tone =>
  failed === 0 ? "ok" : completed >= 9 * failed ? "warn" : "error";

const countColumn = (key: "failed" | "flaky" | "retries", tone: Tone): Column => ({
  title: key.toUpperCase(),
  text: (history) => formatCount(history[key]),
  tone: (history) => (history[key] === 0 ? "muted" : tone),
});

const RUNS: Column = { title: "RUNS", text: ({ runs }) => formatCount(runs) };
const FAILED = countColumn("failed", "error");
const FLAKY = countColumn("flaky", "warn");
const RETRIES = countColumn("retries", "plain");
const USUAL: Column = { title: "USUAL", text: ({ usualMillis }) => duration(usualMillis) };
const WORST: Column = { title: "WORST", text: ({ worstMillis }) => duration(worstMillis) };
const WAIT: Column = { title: "WAIT", text: ({ usualWaitMillis }) => duration(usualWaitMillis) };
const PEAK: Column = { title: "PEAK", text: ({ peakMemoryBytes }) => bytes(peakMemoryBytes) };
const SUCCESS: Column = {
  title: "OK",
  // Rounded down, so that 100% means that nothing failed.
  text: ({ completed, failed }) =>
    completed + failed === 0 ? "-" : `${Math.floor((100 * completed) / (completed + failed))}%`,
  tone: successTone,
};
const suggestion = (
  title: string,
  type: "size" | "cpu",
  key: `suggested${"MemoryBytes" | "CpuMillis"}`,
): Column => ({
  title,
  text: ({ [key]: value }) => (value === undefined ? "-" : String(formatNumber(type, value))),
  tone: () => "accent",
});
const FITS = [
  suggestion("--memory", "size", "suggestedMemoryBytes"),
  suggestion("--cpu", "cpu", "suggestedCpuMillis"),
];

/** The order on the screen, whichever columns fit. */
const ORDER = [RUNS, SUCCESS, FAILED, FLAKY, RETRIES, USUAL, WORST, WAIT, PEAK, ...FITS];

/** Tables with the same layout, each after an empty line. `wanted` is in order of importance. */
function tables(sections: readonly Section[], wanted: readonly Column[], width: number): Line[] {
  const all = sections.flatMap(({ rows }) => rows);
  const hasOwners = new Set(all.map(({ principal }) => principal)).size > 1;
  const nameOf = ({ name, principal }: JobHistory): string =>
    cleanLine(hasOwners ? `${name} (${principal.replace(/^user\//, "")})` : name);
  const widthOf = ({ title, text }: Column): number =>
    GAP + Math.max(title.length, ...all.map((row) => text(row).length));
  const names = [...sections.map(({ title }) => title), ...all.map(nameOf)];
  const longest = Math.min(NAME_WIDTH.max, Math.max(...names.map(cellWidth)));
  const reserved = Math.min(longest, Math.max(NAME_WIDTH.min, Math.floor(width / 5)));
  let left = width - reserved - GAP - SPARK_WIDTH.min;
  const fitting = wanted.filter((column) => {
    if (widthOf(column) > left) return false;
    left -= widthOf(column);
    return true;
  });
  const columns = ORDER.filter((column) => fitting.includes(column));
  const nameWidth = Math.min(longest, reserved + Math.max(0, left));
  const sparkWidth = Math.min(SPARK_WIDTH.max, SPARK_WIDTH.min + reserved + left - nameWidth);
  const titles = columns.map((column) => fitRight(column.title, widthOf(column))).join("");
  const line = (row: JobHistory): Line => [
    span(fit(nameOf(row), nameWidth)),
    ...columns.map((one) => span(fitRight(one.text(row), widthOf(one)), one.tone?.(row))),
    span(" ".repeat(GAP)),
    ...sparkline(row.recent.slice(-Math.max(1, sparkWidth)), true),
  ];
  return sections
    .flatMap(({ title, rows }) => [
      EMPTY_LINE,
      [
        bold(fit(title, nameWidth)),
        span(rows.length === 0 ? "  none" : `${titles}  RECENT`, "muted"),
      ],
      ...rows.map(line),
    ])
    .map((one) => cutLine(one, width));
}
