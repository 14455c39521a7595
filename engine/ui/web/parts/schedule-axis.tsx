import type {
  ScheduleSummariesRecord,
  ScheduleSummaryRecord,
} from "../../../records/schedule-runs-record.ts";
import { qualifier } from "../../../schedules/model-outcomes.ts";
import { statusMark } from "../../view/schedule-text.ts";
import { dayAndTime } from "../times.ts";
import { Link } from "./link.tsx";
import { StatusLink } from "./status-link.tsx";

/** Two columns of this many rows fit a laptop's screen, with the lists above them. */
const COLUMN_ROWS = 15;
export const AXIS_ROWS = 2 * COLUMN_ROWS;
/** Up to this number, one wide column leaves the lists above it enough height. */
export const SINGLE_COLUMN_ROWS = 10;

const HOUR_MILLIS = 3_600_000;
const DAY_MILLIS = 24 * HOUR_MILLIS;
const TICK_HOURS = 12;

type AxisProps = { readonly list: ScheduleSummariesRecord };

/** One row for each schedule, on a time axis from a day ago to a day ahead. */
export function ScheduleAxis({ list: { summaries, now } }: AxisProps) {
  const half = Math.ceil(summaries.length / 2);
  const columns =
    summaries.length <= SINGLE_COLUMN_ROWS
      ? [summaries]
      : [summaries.slice(0, half), summaries.slice(half)];
  return (
    <div className="axes">
      {columns.map((rows, at) => (
        <Column key={at === 0 ? "left" : "right"} rows={rows} now={Date.parse(now)} />
      ))}
    </div>
  );
}

type ColumnProps = { readonly rows: readonly ScheduleSummaryRecord[]; readonly now: number };

function Column({ rows, now }: ColumnProps) {
  const ticks = ticksAround(now);
  return (
    <div className="card">
      <table className="axis named">
        <thead>
          <tr>
            <th scope="col">Schedule</th>
            <th scope="col">State</th>
            <th scope="col" className="track">
              <span className="hidden">Last and next 24 hours</span>
              {ticks.map((at) => (
                <span key={at} className="tick" style={position(at, now)} aria-hidden="true">
                  {dayAndTime(at)}
                </span>
              ))}
            </th>
            <th scope="col">Next</th>
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <Row key={row.schedule.name} row={row} now={now} />
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Row({ row, now }: { readonly row: ScheduleSummaryRecord; readonly now: number }) {
  const { schedule, marks, upcoming } = row;
  const runs = marks.reduce((sum, { count }) => sum + count, 0);
  // A failure that a later run has ended keeps its shape, but is history.
  const toneOf = (state: string): string =>
    statusMark(state).tone === "error" && schedule.state !== "failed"
      ? "muted"
      : statusMark(state).tone;
  return (
    <tr>
      <th scope="row" title={schedule.name}>
        <Link to={{ view: "schedule", name: schedule.name }}>{schedule.name}</Link>
      </th>
      <td>
        <StatusLink summary={row} />
      </td>
      <td className="track">
        <div role="img" aria-label={`Runs in the last 24 hours: ${runs}`}>
          {marks
            .map((mark) => ({ ...mark, state: qualifier(mark) ?? mark.state }))
            .map(({ at, state, count }) => (
              <i
                key={at}
                className={`mark-${state} tone-${toneOf(state)}`}
                style={position(Date.parse(at), now)}
                title={`${dayAndTime(Date.parse(at))}: ${state}${count > 1 ? ` (${count} runs in this hour)` : ""}`}
              />
            ))}
          {upcoming.map((at) => (
            <i
              key={at}
              className="mark-upcoming"
              style={position(Date.parse(at), now)}
              title={dayAndTime(Date.parse(at))}
            />
          ))}
        </div>
      </td>
      <td className="muted">{nextText(row, now)}</td>
    </tr>
  );
}

function nextText({ schedule, upcoming }: ScheduleSummaryRecord, now: number): string {
  if (schedule.paused) return "paused";
  const at = Date.parse(upcoming[0] ?? schedule.nextAt ?? "");
  if (at > now) return dayAndTime(at, now);
  return schedule.webhook ? "webhook" : "-";
}

const position = (at: number, now: number): { readonly left: string } => ({
  left: `${50 + (50 * (at - now)) / DAY_MILLIS}%`,
});

/** Midnight and noon in the browser's time zone, except where a label would leave the axis. */
function ticksAround(now: number): readonly number[] {
  const ticks: number[] = [];
  for (let hours = -24; hours <= 48; hours += TICK_HOURS) {
    const at = new Date(now).setHours(hours, 0, 0, 0);
    if (at > now - DAY_MILLIS && at < now + 0.7 * DAY_MILLIS) ticks.push(at);
  }
  return ticks;
}

/** One state for each shape, with the states that share it. */
const LEGEND = {
  completed: "completed",
  empty: "empty, skipped, missed, waiting or with parameters",
  repaired: "repaired",
  failed: "failed",
  held: "held or cancelled",
  running: "unfinished",
  upcoming: "upcoming",
};

export const AxisLegend = () => (
  <p className="legend marks muted">
    {Object.entries(LEGEND).map(([state, label]) => (
      <span key={state}>
        <i className={`mark-${state} tone-${statusMark(state).tone}`} /> {label}
      </span>
    ))}
    <span>Times are in {Intl.DateTimeFormat().resolvedOptions().timeZone}</span>
  </p>
);
