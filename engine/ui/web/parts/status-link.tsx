import type {
  ScheduleSummariesRecord,
  ScheduleSummaryRecord,
} from "../../../records/schedule-runs-record.ts";
import { formatCount } from "../../view/format.ts";
import { statusMark } from "../../view/schedule-text.ts";
import type { Route } from "../route.ts";
import { dayAndTime } from "../times.ts";
import { Link } from "./link.tsx";

/** A schedule's state. It links to the run that decides it. */
export function StatusLink({ summary }: { readonly summary: ScheduleSummaryRecord }) {
  const { schedule, at, flow, job } = summary;
  const { state = "", stateReason } = schedule;
  const { glyph, tone } = statusMark(state);
  const stored: Route | null = job === null ? null : { view: "job", id: job };
  const to: Route =
    flow === null
      ? (stored ?? { view: "schedule", name: schedule.name })
      : { view: "flow", id: flow };
  const title = [at && dayAndTime(Date.parse(at)), stateReason].filter(Boolean).join(": ");
  return (
    <Link to={to} className={`status-link tone-${tone}`}>
      <span title={title}>
        <span aria-hidden="true">{glyph}</span> {state}
      </span>
    </Link>
  );
}

type CountsProps = {
  readonly counts: ScheduleSummariesRecord["counts"];
  readonly search?: string;
  /** The selected state; empty for all. Undefined on a page that is not the list. */
  readonly selected?: string;
};

/** The number of schedules with each state, as links to their list. */
export function StatusCounts({ counts, search = "", selected }: CountsProps) {
  const total = counts.reduce((sum, { count }) => sum + count, 0);
  return (
    <nav className="counts" aria-label="Schedules by state">
      {[{ status: "", count: total }, ...counts].map(({ status, count }) => (
        <Link
          key={status}
          to={{ view: "schedules", search, status }}
          current={status === selected}
          className={status === "" ? "" : `tone-${statusMark(status).tone}`}
        >
          {formatCount(count)} {status || "in all"}
        </Link>
      ))}
    </nav>
  );
}
