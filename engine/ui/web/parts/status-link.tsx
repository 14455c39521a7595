import type {
  ScheduleSummariesRecord,
  ScheduleSummaryRecord,
} from "../../../records/history-schema.ts";
import { formatCount } from "../../view/format.ts";
import { qualifier } from "../../view/runs/run-outcome.ts";
import { statusMark } from "../../view/schedule-text.ts";
import type { Route } from "../route.ts";
import { dayAndTime } from "../times.ts";
import { Link } from "./link.tsx";

/** A schedule's status. It links to the run that decides it. */
export function StatusLink({ summary }: { readonly summary: ScheduleSummaryRecord }) {
  const { schedule, at, detail, flow, job, killedProcesses: killed } = summary;
  const status = qualifier(summary) ?? summary.status;
  const { glyph, tone } = statusMark(killed && status !== "failed" ? "alert" : status);
  const stored: Route | null = job === null ? null : { view: "job", id: job };
  const to: Route =
    flow === null
      ? (stored ?? { view: "schedule", name: schedule.name })
      : { view: "flow", id: flow };
  const title = [at && dayAndTime(Date.parse(at)), detail].filter(Boolean).join(": ");
  return (
    <Link to={to} className={`status-link tone-${tone}`}>
      <span title={[title, killed?.message].filter(Boolean).join("; ")}>
        <span aria-hidden="true">{glyph}</span> {status}
      </span>
    </Link>
  );
}

type CountsProps = {
  readonly counts: ScheduleSummariesRecord["counts"];
  readonly search?: string;
  /** The selected status; empty for all. Undefined on a page that is not the list. */
  readonly selected?: string;
};

/** The number of schedules with each status, as links to their list. */
export function StatusCounts({ counts, search = "", selected }: CountsProps) {
  const total = counts.reduce((sum, { count }) => sum + count, 0);
  return (
    <nav className="counts" aria-label="Schedules by status">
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
