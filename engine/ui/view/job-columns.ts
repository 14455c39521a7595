import type { Job } from "../../client/client.ts";
import { cleanLine } from "../../lib/text/clean-text.ts";
import { cellWidth, fit, fitEnd, fitRight, formatAge, formatBytes, type Tone } from "./format.ts";
import type { JobSort } from "./job-order.ts";
import { jobTimeText, jobTitle, shortStateText, stateTone } from "./job-rows.ts";
import { bold, type Line, span } from "./line.ts";
import { headingFacts, type ListRow } from "./runs/run-groups.ts";
import { originName, originPrefix } from "./runs/run-text.ts";
import { formatCores, jobResources } from "./usage/usage-lines.ts";
import { type Known, waitReason } from "./wait-reasons.ts";

/** Context needed to render a row, in addition to the job. */
export type RowFacts = Known & { readonly now: number };

/** A column of the job table, shared by the terminal and the dashboard. */
export type JobColumn = {
  readonly key: string;
  readonly title: string;
  readonly text: (job: Job, facts: RowFacts) => string;
  /** Numbers are right-aligned. */
  readonly isNumber: boolean;
  /** Width in cells for a given row width, including the trailing space. */
  readonly width: (row: number) => number;
  /** The column's share of the remaining width. */
  readonly grows: number;
  /** Minimum row width at which the column is shown. */
  readonly from: number;
};

type Cell = JobColumn["text"];

const amountCell =
  (resource: "cpu" | "memory", amount: "used" | "reserved"): Cell =>
  (job, { polled }) => {
    const value = jobResources(job, polled?.usage ?? null)[resource][amount];
    if (value === undefined || job.spec === undefined) return "-";
    return resource === "cpu" ? formatCores(value) : formatBytes(value);
  };

const ownerName = ({ principal }: Job): string => cleanLine(principal.replace(/^user\//, ""));

export const formatLabels = ({ spec }: Job): string =>
  cleanLine(
    Object.entries(spec?.labels ?? {})
      .map(([key, value]) => `${key}=${value}`)
      .join(" "),
  );

const ID_CELLS = 13;

/** Row widths from which the table shows reasons, then usage, then everything else. */
const [WIDE, WIDER, WIDEST] = [97, 127, 187];

/** Column titles that differ from the upper-case key. */
const TITLES: Readonly<Record<string, string>> = {
  why: "REASON",
  by: "USER",
  "cpu-used": "CPU",
  "memory-used": "MEMORY",
};

/** In the terminal each reservation follows the column of its use. */
const RESERVED_KEYS: readonly string[] = ["cpu", "memory"];

/** Sort keys whose column has a different key. */
const SORTED_COLUMNS: Readonly<Record<string, string>> = {
  submitted: "age",
  cpu: "cpu-used",
  memory: "memory-used",
};

export const JOB_COLUMNS: readonly JobColumn[] = [
  column("id", ({ id }) => id, { width: ID_CELLS }),
  column("name", jobTitle, { width: 5, grows: 5 }),
  // On a narrow screen the state column shrinks, so that names stay distinguishable.
  column("state", (job) => `${stateTone(job).glyph} ${shortStateText(job)}`, {
    width: (row) => Math.min(21, Math.max(17, row - 40)),
  }),
  column("node", ({ nodeId }) => nodeId || "-", {
    width: (row) => (row < WIDE ? 5 : row < WIDEST ? 8 : 12),
  }),
  column("time", (job, { now }) => jobTimeText(job, now), { width: 9, isNumber: true }),
  column("age", ({ submittedAt }, { now }) => formatAge(now - submittedAt), {
    width: 5,
    isNumber: true,
    from: 70,
  }),
  column("cpu-used", amountCell("cpu", "used"), { width: 6, isNumber: true, from: WIDER }),
  column("cpu", amountCell("cpu", "reserved"), { width: 6, isNumber: true, from: WIDEST }),
  column("memory-used", amountCell("memory", "used"), { width: 10, isNumber: true, from: WIDER }),
  column("memory", amountCell("memory", "reserved"), { width: 9, isNumber: true, from: WIDEST }),
  column("why", waitReason, { width: 12, grows: 3, from: WIDE }),
  column("by", ownerName, { width: 11, from: WIDEST }),
  column("labels", formatLabels, { width: 16, from: WIDEST }),
];

/** The right margin. */
const MARGIN = 1;
/** Separates a number from the text column after it. */
const GAP = "  ";

type ColumnLayout = { readonly column: JobColumn; readonly width: number; readonly gap: string };

/** The columns that fit in a row of this width. */
function layoutIn(row: number): readonly ColumnLayout[] {
  const visible = JOB_COLUMNS.filter(({ from }) => row >= from);
  let left = row - MARGIN - visible.reduce((sum, { width }) => sum + width(row), 0);
  let shares = visible.reduce((sum, { grows }) => sum + grows, 0);
  return visible.map((column, at) => {
    const more = column.grows === 0 ? 0 : Math.max(0, Math.floor((left * column.grows) / shares));
    left -= more;
    shares -= column.grows;
    const gap = visible[at - 1]?.isNumber === true && !column.isNumber ? GAP : "";
    return { column, width: column.width(row) + more, gap };
  });
}

function cell({ column, width, gap }: ColumnLayout, text: string): string {
  if (column.isNumber) return fitRight(text, width);
  return `${gap}${(column.key === "node" ? fitEnd : fit)(text, width - gap.length - 1)} `;
}

export function jobHeader(row: number, { by, isReversed }: JobSort): Line {
  const sorted = SORTED_COLUMNS[by] ?? by;
  const titles = layoutIn(row).map((slot) => {
    const { key } = slot.column;
    const title = RESERVED_KEYS.includes(key) ? "RSVD" : slot.column.title;
    return cell(slot, key === sorted ? `${title}${isReversed ? "▴" : "▾"}` : title);
  });
  return [span(`   ${titles.join("")}`, "muted")];
}

export const jobLine = ({ job, run }: ListRow, row: number, facts: RowFacts): Line =>
  layoutIn(row).flatMap((slot) =>
    slot.column.key === "name"
      ? (run === null ? nameCell : stepCell)(job, slot.width - 1)
      : span(cell(slot, cellText(slot, job, facts)), columnTone(slot.column, job)),
  );

/** An array's glyph shows its state, so the word gives way to its counts. */
function cellText({ column, width }: ColumnLayout, job: Job, facts: RowFacts): string {
  const text = column.text(job, facts);
  const isCut = column.key === "state" && job.elements !== undefined && cellWidth(text) >= width;
  return isCut ? text.replace(/ [a-z]+ (?=\d)/, " ") : text;
}

/** The name of a job below the heading of its run. */
const stepCell = (job: Job, cells: number): Line => [
  span("│ ", "muted"),
  span(`${fit(jobTitle(job), cells - 2)} `),
];

/** The heading starts in the name column. */
export const headingLine = (row: ListRow): Line => [
  span(`${" ".repeat(ID_CELLS)}┌ `, "muted"),
  bold(originName(row.job)),
  span(`  ${headingFacts(row).join("  ")}`, "muted"),
];

const ORIGIN_SEPARATOR = " › ";

/** `nightly › extract`. If both are too long, the flow or schedule gets half of the cells. */
export function nameCell(job: Job, cells: number): Line {
  const name = jobTitle(job);
  const origin = originPrefix(job);
  if (origin !== "" && originName(job) === name) return [span(`${fitOrigin(job, cells)} `)];
  const free = cells - ORIGIN_SEPARATOR.length;
  const kept = Math.min(cellWidth(origin), Math.max(free - cellWidth(name), Math.floor(free / 2)));
  const prefix = kept <= 0 ? "" : fitOrigin(job, kept) + ORIGIN_SEPARATOR;
  return [span(prefix, "muted"), span(`${fit(name, cells - cellWidth(prefix))} `)];
}

/** The date of a past run tells its rows apart, so the name before it is cut first. */
function fitOrigin(job: Job, cells: number): string {
  const [origin, name] = [originPrefix(job), originName(job)];
  const date = origin.slice(name.length);
  if (cellWidth(origin) <= cells || cells < date.length - 1) return fit(origin, cells);
  return (fit(name, cells - date.length) + date).trimStart().padEnd(cells);
}

function columnTone({ key }: JobColumn, job: Job): Tone {
  if (key === "state") return stateTone(job).tone;
  return ["time", "age", "why", ...RESERVED_KEYS].includes(key) ? "muted" : "plain";
}

type Shape = Partial<Pick<JobColumn, "grows" | "from" | "isNumber">> & {
  readonly width: number | JobColumn["width"];
};

function column(key: string, text: JobColumn["text"], shape: Shape): JobColumn {
  const { width, grows = 0, from = 0, isNumber = false } = shape;
  const widthIn = typeof width === "number" ? () => width : width;
  return {
    key,
    title: TITLES[key] ?? key.toUpperCase(),
    text,
    width: widthIn,
    grows,
    from,
    isNumber,
  };
}
