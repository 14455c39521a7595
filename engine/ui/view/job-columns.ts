import type { Job, Node } from "../../client/client.ts";
import { cleanLine } from "../../lib/clean-text.ts";
import { fit, fitRight, formatAge, formatBytes, type Tone } from "./format.ts";
import type { JobSort } from "./job-order.ts";
import { nameOf, stateText, stateTone, timeOf } from "./job-rows.ts";
import { type Line, span } from "./line.ts";
import { waitReason } from "./wait-reasons.ts";

/** Context needed to render a row, in addition to the job. */
export type RowFacts = {
  /** Unix milliseconds. */
  readonly now: number;
  readonly nodes: ReadonlyMap<string, Node>;
  readonly jobs: ReadonlyMap<string, Job>;
};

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

function cpuOf({ spec }: Job): string {
  return spec === undefined ? "-" : String(spec.cpuMillis / 1000);
}

function memoryOf({ spec }: Job): string {
  return spec === undefined ? "-" : formatBytes(spec.memoryBytes);
}

const ownerOf = ({ principal }: Job): string => cleanLine(principal.replace(/^user\//, ""));

export const labelsOf = ({ spec }: Job): string =>
  cleanLine(
    Object.entries(spec?.labels ?? {})
      .map(([key, value]) => `${key}=${value}`)
      .join(" "),
  );

export const commandOf = ({ spec }: Job): string => cleanLine((spec?.command ?? []).join(" "));

/** Row width from which the table shows more detail. */
const WIDE = 97;

/** Column titles that differ from the upper-case key. */
const TITLES: Readonly<Record<string, string>> = { why: "REASON", by: "USER" };

export const JOB_COLUMNS: readonly JobColumn[] = [
  column("id", ({ id }) => id, { width: 13 }),
  column("name", nameOf, { width: 5, grows: 3 }),
  // On a narrow screen the state column shrinks, so that names stay distinguishable.
  column("state", (job) => `${stateTone(job).glyph} ${stateText(job)}`, {
    width: (row) => Math.min(21, Math.max(17, row - 40)),
  }),
  column("node", ({ nodeId }) => nodeId || "-", { width: (row) => (row < WIDE ? 5 : 12) }),
  column("time", (job, { now }) => timeOf(job, now), { width: 9, isNumber: true }),
  column("age", ({ submittedAt }, { now }) => formatAge(now - submittedAt), {
    width: 6,
    isNumber: true,
    from: WIDE,
  }),
  column("cpu", cpuOf, { width: 6, isNumber: true, from: 137 }),
  column("memory", memoryOf, { width: 10, isNumber: true, from: 137 }),
  column("why", waitReason, { width: 12, grows: 3, from: 117 }),
  column("by", ownerOf, { width: 11, from: 147 }),
  column("labels", labelsOf, { width: 12, grows: 2, from: 157 }),
  column("command", commandOf, { width: 8, grows: 4, from: 157 }),
];

/** The right margin. */
const MARGIN = 1;
/** Separates a number from the text column after it. */
const GAP = "  ";

type ColumnLayout = { readonly column: JobColumn; readonly width: number; readonly gap: string };

/** The columns that fit in a row of this width. */
function layoutIn(row: number): readonly ColumnLayout[] {
  const shown = JOB_COLUMNS.filter(({ from }) => row >= from);
  let left = row - MARGIN - shown.reduce((sum, { width }) => sum + width(row), 0);
  let shares = shown.reduce((sum, { grows }) => sum + grows, 0);
  return shown.map((column, at) => {
    const more = column.grows === 0 ? 0 : Math.max(0, Math.floor((left * column.grows) / shares));
    left -= more;
    shares -= column.grows;
    const gap = shown[at - 1]?.isNumber === true && !column.isNumber ? GAP : "";
    return { column, width: column.width(row) + more, gap };
  });
}

const cell = ({ column, width, gap }: ColumnLayout, text: string): string =>
  column.isNumber ? fitRight(text, width) : `${gap}${fit(text, width - gap.length - 1)} `;

export function jobHeader(row: number, { by, isReversed }: JobSort): Line {
  const sorted = by === "submitted" ? "age" : by;
  const titles = layoutIn(row).map((place) => {
    const { key, title } = place.column;
    return cell(place, key === sorted ? `${title}${isReversed ? "▴" : "▾"}` : title);
  });
  return [span(`   ${titles.join("")}`, "muted")];
}

export const jobLine = (job: Job, row: number, facts: RowFacts): Line =>
  layoutIn(row).map((place) =>
    span(cell(place, place.column.text(job, facts)), toneOf(place.column, job)),
  );

function toneOf({ key }: JobColumn, job: Job): Tone {
  if (key === "state") return stateTone(job).tone;
  return ["time", "age", "why"].includes(key) ? "muted" : "plain";
}

type Shape = {
  readonly width: number | ((row: number) => number);
  readonly grows?: number;
  readonly from?: number;
  readonly isNumber?: boolean;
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
