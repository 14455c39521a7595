import type { GetTimelineResponse, TimelineRow, TimeSpan } from "../../../client/client.ts";
import { cleanLine } from "../../../lib/text/clean-text.ts";
import { formatDuration } from "../../../lib/time/format-duration.ts";
import { compareNaturally } from "../../../model/node/compare-naturally.ts";
import { qualifier } from "../../../schedules/model-outcomes.ts";
import { cellWidth, counted, fit, fitRight, type Tone } from "../format.ts";
import { shortItem, stateTone } from "../job-rows.ts";
import { bold, EMPTY_LINE, type Line, plainLine, type Span, span } from "../line.ts";
import { runTone } from "../runs/run-text.ts";
import { peakLines } from "./peak-lines.ts";
import { sparkCell } from "./sparkline.ts";
import { axisPosition, axisTicks, periodText, type Scale, type Tick } from "./time-axis.ts";

export type TimelineOptions = {
  readonly by: "node" | "step";
  readonly columns: number;
  readonly timezone: string;
};

type Layout = Scale & {
  readonly labelWidth: number;
  readonly isWide: boolean;
  readonly ticks: readonly Tick[];
  readonly critical: ReadonlySet<string>;
};

const [RUNNING, WAITING, FAILED, CRITICAL] = ["▇", "░", "✗", "◆"];
const NUMBER_WIDTH = 7;
const NODE_WIDTH = 10;
const ID_WIDTH = 12;
/** From this width on, rows also show the node and the job id. */
const WIDE_COLUMNS = 120;
const CHART_WIDTH = { min: 10, max: 500 } as const;

const labelWidthMax = (columns: number): number =>
  Math.min(36, Math.max(12, Math.floor(columns / 4)));

/** The cells of the chart. A request for this many intervals gets one value of load per cell. */
export function chartWidth(columns: number, labelWidth = labelWidthMax(columns)): number {
  const details = columns >= WIDE_COLUMNS ? NODE_WIDTH + ID_WIDTH + 4 : 0;
  const left = columns - labelWidth - 2 * NUMBER_WIDTH - details;
  return Math.min(CHART_WIDTH.max, Math.max(CHART_WIDTH.min, left));
}

/** A Gantt chart of a flow or of a period. */
export function timelineLines(timeline: GetTimelineResponse, options: TimelineOptions): Line[] {
  const layout = timelineLayout(timeline, options);
  const { rows, waiting } = timeline;
  const queue = waiting.some((count) => count > 0)
    ? [
        loadLine(
          layout,
          { label: "waiting", load: waiting, highest: Math.max(1, ...waiting) },
          "warn",
        ),
      ]
    : [];
  const body =
    options.by === "node"
      ? nodeLines(timeline, layout)
      : rows.flatMap((row) => rowLines(row, layout));
  return [
    ...headLines(timeline, layout),
    EMPTY_LINE,
    ...axisLines(layout),
    ...queue,
    ...body,
    EMPTY_LINE,
    legend(layout),
    ...pathLines(timeline, options.columns),
    ...peakLines(timeline, options.timezone),
  ];
}

function timelineLayout(
  timeline: GetTimelineResponse,
  { columns, timezone }: TimelineOptions,
): Layout {
  const { since, until, rows, waiting, criticalPath } = timeline;
  const names = rows.flatMap(({ name, spans }) => [name, ...spans.map(({ nodeId }) => nodeId)]);
  const needed = 5 + Math.max(4, ...names.map((name) => cellWidth(cleanLine(name))));
  const labelWidth = Math.min(labelWidthMax(columns), needed);
  const scale = {
    since,
    until,
    timezone,
    width: waiting.length || chartWidth(columns, labelWidth),
  };
  const isWide = columns >= WIDE_COLUMNS;
  return { ...scale, labelWidth, isWide, ticks: axisTicks(scale), critical: new Set(criticalPath) };
}

function headLines({ flow, total, rows }: GetTimelineResponse, layout: Layout): Line[] {
  const period = span(periodText(layout), "muted");
  if (flow === undefined) {
    const some = rows.length < total ? `, the ${rows.length} longest shown` : "";
    return [[bold(counted(total, "job")), span(some)], [period]];
  }
  const end = Math.max(flow.submittedAt, ...rows.map(({ spans }) => spans.at(-1)?.to ?? 0));
  const took = `${flow.state === "running" ? "for" : "after"} ${formatDuration(end - flow.submittedAt)}`;
  const state = span(qualifier(flow) ?? flow.state, runTone(flow).tone);
  return [[bold(cleanLine(flow.name)), span(` ${flow.id}: `), state, span(` ${took}`)], [period]];
}

function axisLines({ ticks, width, labelWidth, isWide }: Layout): Line[] {
  let labels = "";
  const rule = Array.from({ length: width }, () => "─");
  for (const { cell, label } of ticks) {
    rule[cell] = "┬";
    labels = labels.padEnd(cell) + label;
  }
  const margin = " ".repeat(labelWidth);
  const numbers = fitRight("WAIT", NUMBER_WIDTH) + fitRight("RUN", NUMBER_WIDTH);
  const details = isWide ? `  ${fit("ID", ID_WIDTH)}  NODE` : "";
  return [
    plainLine(margin + labels, "muted"),
    plainLine(margin + rule.join("") + numbers + details, "muted"),
  ];
}

/** A job with attempts on several nodes has a row under each. An array on several is under "other". */
function nodeLines({ rows, nodes }: GetTimelineResponse, layout: Layout): Line[] {
  const used = rows.flatMap(({ spans }) =>
    spans.length === 0 ? "" : spans.map((one) => one.nodeId),
  );
  const ids = [...new Set([...nodes.map(({ nodeId }) => nodeId), ...used])].sort(
    (a, b) => Number(a === "") - Number(b === "") || compareNaturally(a, b),
  );
  const highest = nodes.reduce((most, { running }) => Math.max(most, ...running), 1);
  return ids.flatMap((id) => {
    const label = id === "" ? "other" : id;
    const load = nodes.find(({ nodeId }) => nodeId === id)?.running;
    const own = rows.flatMap((row) => {
      const spans = row.spans.filter(({ nodeId }) => nodeId === id);
      return spans.length > 0 || (row.spans.length === 0 && id === "") ? { ...row, spans } : [];
    });
    return [
      load === undefined
        ? [bold(fit(label, layout.labelWidth)), ...gridCells(layout)]
        : loadLine(layout, { label, load, highest }, "accent"),
      ...own.flatMap((row) => rowLines(row, layout)),
    ];
  });
}

type Load = { readonly label: string; readonly load: readonly number[]; readonly highest: number };

function loadLine(layout: Layout, { label, load, highest }: Load, tone: Tone): Line {
  const cells = gridCells(layout).map((empty, at) => {
    const count = load[at] ?? 0;
    return count > 0 ? span(sparkCell(count, highest), tone) : empty;
  });
  const most = `avg ≤ ${Math.ceil(10 * Math.max(...load)) / 10}`;
  return [
    bold(fit(label, layout.labelWidth)),
    ...cells,
    span(fitRight(most, 2 * NUMBER_WIDTH), "muted"),
  ];
}

function gridCells({ ticks, width }: Layout): Span[] {
  const cells = Array.from({ length: width }, () => span(" "));
  for (const { cell } of ticks) cells[cell] = span("┊", "muted");
  return cells;
}

/** `slowest: part/7 data/7.csv, 4m10s` */
export function slowestText({ name, slowest }: Pick<TimelineRow, "name" | "slowest">): string {
  if (slowest === undefined) return "";
  const { index, item, durationMillis } = slowest;
  const element = `${name}/${index} ${shortItem(item)}`.trimEnd();
  return cleanLine(`slowest: ${element}, ${formatDuration(durationMillis)}`);
}

function rowLines(row: TimelineRow, layout: Layout): Line[] {
  const slowest = fit(
    `    ${slowestText(row)}`,
    layout.labelWidth + layout.width + 2 * NUMBER_WIDTH,
  );
  const note = row.slowest === undefined ? [] : [plainLine(slowest.trimEnd(), "muted")];
  return [rowLine(row, layout), ...note];
}

function rowLine(row: TimelineRow, layout: Layout): Line {
  const { glyph, tone } = stateTone(row);
  const isCritical = layout.critical.has(row.name);
  const name = `${fit(cleanLine(row.name), layout.labelWidth - 5)} `;
  const total = (kind: string): string => {
    const millis = spanMillis(row.spans, kind);
    return fitRight(millis === null ? "-" : formatDuration(millis), NUMBER_WIDTH);
  };
  const nodes = [...new Set(row.spans.map(({ nodeId }) => nodeId))].filter(Boolean).join(",");
  return [
    span(isCritical ? `${CRITICAL} ` : "  ", "accent"),
    span(`${glyph} `, tone),
    isCritical ? bold(name) : span(name),
    ...barCells(row, layout),
    span(total("waiting"), "muted"),
    span(total("running")),
    span(layout.isWide ? `  ${row.jobId}  ${fit(nodes, NODE_WIDTH)}` : "", "muted"),
  ];
}

function spanMillis(spans: readonly TimeSpan[], kind: string): number | null {
  const own = spans.filter((one) => one.kind === kind);
  return own.length === 0 ? null : own.reduce((sum, { from, to }) => sum + to - from, 0);
}

/** A run takes at least one cell, so that it is never invisible; a short wait takes none. */
function barCells({ spans, state }: TimelineRow, layout: Layout): Line {
  const cells = gridCells(layout);
  const cellOf = (at: number): number =>
    Math.min(layout.width, Math.max(0, Math.round(axisPosition(layout, at))));
  const visible = spans.filter(({ from, to }) => from <= layout.until && to >= layout.since);
  for (const { from, to } of visible.filter(({ kind }) => kind === "waiting")) {
    cells.fill(span(WAITING, "warn"), cellOf(from), cellOf(to));
  }
  for (const { from, to, failed } of visible.filter(({ kind }) => kind === "running")) {
    const first = Math.min(cellOf(from), layout.width - 1);
    const end = Math.max(first + 1, cellOf(to));
    const tone = state === "running" ? "live" : state === "cancelled" ? "muted" : "ok";
    cells.fill(span(RUNNING, failed ? "error" : tone), first, end);
    if (failed && to <= layout.until) cells[end - 1] = span(FAILED, "error");
  }
  return cells;
}

function legend({ critical }: Layout): Line {
  const entry = (glyph: string, tone: Tone, text: string) => [
    span(glyph, tone),
    span(` ${text}  `, "muted"),
  ];
  return [
    ...entry(WAITING, "warn", "waiting"),
    ...entry(RUNNING, "ok", "running"),
    ...entry(FAILED, "error", "failed"),
    ...(critical.size > 0 ? entry(CRITICAL, "accent", "critical path") : []),
  ];
}

function pathLines({ criticalPath, rows }: GetTimelineResponse, columns: number): Line[] {
  if (criticalPath.length === 0) return [];
  const spans = rows.flatMap((row) => (criticalPath.includes(row.name) ? row.spans : []));
  const total = (kind: string): string => formatDuration(spanMillis(spans, kind) ?? 0);
  const lines: string[] = [];
  for (const [at, name] of criticalPath.map(cleanLine).entries()) {
    const word = at === 0 ? `  ${name}` : ` → ${name}`;
    const last = lines.at(-1);
    if (last === undefined || cellWidth(last + word) > columns) lines.push(word);
    else lines[lines.length - 1] = last + word;
  }
  return [
    EMPTY_LINE,
    [bold("Critical path"), span(`: ${total("running")} running, ${total("waiting")} waiting`)],
    ...lines.map((line) => plainLine(line, "accent")),
  ];
}
