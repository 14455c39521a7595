import type { ReactNode } from "react";
import { formatDuration } from "../../../lib/time/format-duration.ts";
import type { TimelineRecord } from "../../../records/timeline-record.ts";
import { axisPosition, axisTicks, periodText, type Scale } from "../../view/history/time-axis.ts";
import { slowestText } from "../../view/history/timeline-lines.ts";
import { stateTone } from "../../view/job-rows.ts";
import { clockTime } from "../times.ts";
import { Link } from "./link.tsx";
import { useFirstRows } from "./use-first-rows.tsx";

type Row = TimelineRecord["rows"][number];

/** The scale's width in the units of `axisTicks`; it yields at most eight ticks. */
const CELLS = 80;
/** A tick closer to the right edge has no space for its label. */
const LABEL_CELLS = 5;
const NODES_LISTED = 8;

/** A Gantt chart: the load of each node, and when each job waited and ran. */
export function Gantt({ timeline }: { readonly timeline: TimelineRecord }) {
  const { rows, nodes, waiting, criticalPath } = timeline;
  const scale: Scale = {
    since: Date.parse(timeline.since),
    until: Date.parse(timeline.until),
    width: CELLS,
    timezone: Intl.DateTimeFormat().resolvedOptions().timeZone,
  };
  const loads = useFirstRows(nodes, NODES_LISTED, "nodes");
  if (rows.length === 0) return <p className="empty">No jobs in {periodText(scale)}.</p>;
  const ticks = axisTicks(scale).filter(({ cell }) => cell < CELLS - LABEL_CELLS);
  const highest = Math.max(...nodes.flatMap(({ running }) => running));
  return (
    <>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reached by keyboard */}
      <section className="wide card" aria-label="Gantt chart" tabIndex={0}>
        <table className="gantt">
          <thead>
            <tr>
              <th scope="col">Name</th>
              <th scope="col" className="track">
                <span className="hidden">Time</span>
                {ticks.map(({ at, label }) => (
                  <span key={at} className="tick" style={{ left: `${percentOf(scale, at)}%` }}>
                    {label}
                  </span>
                ))}
              </th>
              <th scope="col" className="number">
                Waited
              </th>
              <th scope="col" className="number">
                Ran
              </th>
            </tr>
          </thead>
          <tbody>
            {loads.rows.map(({ node, running }) => (
              <Load key={node} values={running} highest={highest} kind="running">
                Node <Link to={{ view: "node", id: node }}>{node}</Link>
              </Load>
            ))}
            {waiting.length === 0 ? null : (
              <Load values={waiting} highest={Math.max(1, ...waiting)} kind="waiting">
                Queue
              </Load>
            )}
            {rows.map((row) => (
              <JobLine
                key={`${row.id} ${row.name}`}
                row={row}
                scale={scale}
                isCritical={criticalPath.includes(row.name)}
              />
            ))}
          </tbody>
        </table>
      </section>
      {loads.toggle}
      <p className="legend muted">
        {["waiting", "running", "failed"].map((kind) => (
          <span key={kind}>
            <i className={`span-${kind}`} /> {kind}
          </span>
        ))}
        {criticalPath.length === 0 ? null : <span>◆ critical path</span>}
        <span>{periodText(scale)}</span>
      </p>
    </>
  );
}

const percentOf = (scale: Scale, at: number): number =>
  Math.min(100, Math.max(0, (axisPosition(scale, at) / CELLS) * 100));

type LoadProps = {
  readonly values: readonly number[];
  readonly highest: number;
  readonly kind: "running" | "waiting";
  readonly children: ReactNode;
};

function Load({ values, highest, kind, children }: LoadProps) {
  return (
    <tr>
      <th scope="row">{children}</th>
      <td className="track">
        <div className="load">
          {values.map((value, at) => (
            <i
              // biome-ignore lint/suspicious/noArrayIndexKey: an interval is its position
              key={at}
              className={value > 0 ? `span-${kind}` : undefined}
              style={{ height: `${value > 0 ? (value / highest) * 100 : 0}%` }}
              title={`${value.toFixed(1)} ${kind}`}
            />
          ))}
        </div>
      </td>
      <td className="number muted" colSpan={2}>
        up to {Math.ceil(Math.max(0, ...values))} {kind}
      </td>
    </tr>
  );
}

type JobLineProps = { readonly row: Row; readonly scale: Scale; readonly isCritical: boolean };

function JobLine({ row, scale, isCritical }: JobLineProps) {
  const { id, name, state, spans, slowest, origin = name } = row;
  const { glyph, tone } = stateTone({ state });
  const parts = spans.map((span) => ({
    ...span,
    from: Date.parse(span.from),
    to: Date.parse(span.to),
  }));
  const total = (wanted: string): string => {
    const chosen = parts.filter(({ kind }) => kind === wanted);
    const millis = chosen.reduce((sum, { from, to }) => sum + to - from, 0);
    return chosen.length === 0 ? "–" : formatDuration(millis);
  };
  return (
    <tr>
      <th scope="row" title={name}>
        <span className={`tone-${tone}`} aria-hidden="true">
          {glyph}
        </span>{" "}
        {origin === name ? null : <span className="muted">{origin} › </span>}
        {id === "" ? name : <Link to={{ view: "job", id }}>{name}</Link>}
        <span className="hidden">
          {state}
          {isCritical ? ", on the critical path" : ""}
        </span>
        {isCritical ? <span aria-hidden="true"> ◆</span> : null}
        {slowest === undefined ? null : (
          <small title={slowestText(row)}>
            <Link to={{ view: "job", id: slowest.jobId }}>{slowestText(row)}</Link>
          </small>
        )}
      </th>
      <td className="track">
        {parts
          .filter(({ from, to }) => to >= scale.since && from <= scale.until)
          .map(({ kind, from, to, node, failed }) => (
            <i
              key={`${kind} ${from} ${to}`}
              className={`span span-${failed ? "failed" : kind}`}
              style={{
                left: `${percentOf(scale, from)}%`,
                width: `${percentOf(scale, to) - percentOf(scale, from)}%`,
              }}
              title={`${kind} from ${clockTime(from)} for ${formatDuration(to - from)}${node ? ` on ${node}` : ""}`}
            />
          ))}
      </td>
      <td className="number muted">{total("waiting")}</td>
      <td className="number">{total("running")}</td>
    </tr>
  );
}
