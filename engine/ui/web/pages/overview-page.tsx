import { awaitsApproval } from "../../../model/jobs/approval.ts";
import type { AttentionRecord, OverviewRecord } from "../../../records/overview-record.ts";
import type { ScheduleSummariesRecord } from "../../../records/schedule-runs-record.ts";
import { ANY_STATE } from "../../../schedules/model-outcomes.ts";
import { approvalsText } from "../../view/attention.ts";
import { formatCount } from "../../view/format.ts";
import type { Model } from "../../view/model.ts";
import { alertKinds } from "../../view/schedule-text.ts";
import { ApprovalRequest } from "../parts/approval-request.tsx";
import { Chart } from "../parts/chart.tsx";
import { ClusterWarnings } from "../parts/cluster-warnings.tsx";
import { Link } from "../parts/link.tsx";
import { useLosses } from "../parts/machine-losses.tsx";
import { OverviewLists } from "../parts/overview-lists.tsx";
import {
  AXIS_ROWS,
  AxisLegend,
  ScheduleAxis,
  SINGLE_COLUMN_ROWS,
} from "../parts/schedule-axis.tsx";
import { StatusCounts } from "../parts/status-link.tsx";
import { attentionFromRecord } from "../records.ts";
import { dayAndTime } from "../times.ts";
import { every, placeholderOf, REPORT_MILLIS, useRequest } from "../use-request.ts";

type OverviewPageProps = {
  readonly model: Model;
  readonly now: number;
};

const BUCKETS_MIN = 4;
const APPROVALS_LISTED = 2;
/** The items of each list, with one column of schedules and with two. */
const LIST_LENGTH = { long: 5, short: 3 };
/** The lists omit the late jobs of late schedules, so they need more than they show. */
const JOBS_REQUESTED = 50;
const PROBLEMS_REQUESTED = 100;

/** The home page: what needs the user, what ran in the last day, and what runs next. */
export function OverviewPage({ model, now }: OverviewPageProps) {
  const change = `${every(REPORT_MILLIS, now)} ${alertKinds(model.status?.alerts ?? [])}`;
  const jobs = useRequest<OverviewRecord>(`/v1/overview?limit=${JOBS_REQUESTED}`, change);
  const path = `/v1/schedule-summaries?state=${ANY_STATE}&limit=${AXIS_ROWS}`;
  const schedules = useRequest<ScheduleSummariesRecord>(path, change);
  const attention = useRequest<AttentionRecord>(
    `/v1/attention?limit=${PROBLEMS_REQUESTED}`,
    change,
  );
  const losses = useLosses(model, now);
  const [overview, list] = [jobs.value, schedules.value];
  const problem = attention.problem ?? jobs.problem ?? schedules.problem;
  const undecided = [...model.jobs.values()].filter(awaitsApproval);
  const length = LIST_LENGTH[(list?.total ?? 0) > SINGLE_COLUMN_ROWS ? "short" : "long"];
  return (
    <div className="overview">
      <h1 className="hidden">Overview</h1>
      <ClusterWarnings model={model} losses={losses} now={now}>
        · <Link to={{ view: "cluster" }}>Show the cluster</Link>
      </ClusterWarnings>
      {undecided.slice(0, APPROVALS_LISTED).map((job) => (
        <ApprovalRequest key={job.id} job={job} />
      ))}
      {model.status !== null && undecided.length > APPROVALS_LISTED && (
        <p>
          <Link to={{ view: "jobs", filter: "state:pending" }}>{approvalsText(model.status)}</Link>
        </p>
      )}
      {(problem !== null || overview === null || list === null || attention.value === null) && (
        <p className="muted">{placeholderOf(problem)}</p>
      )}
      {overview !== null && list !== null && attention.value !== null && (
        <>
          <OverviewLists
            attention={attentionFromRecord(attention.value)}
            overview={overview}
            list={list}
            model={model}
            now={now}
            length={Math.max(1, length - Math.min(undecided.length, APPROVALS_LISTED))}
          />
          <Schedules list={list} />
          {model.totalJobs === 0 ? <NoJobs model={model} /> : <DayCharts overview={overview} />}
        </>
      )}
    </div>
  );
}

function Schedules({ list }: { readonly list: ScheduleSummariesRecord }) {
  if (list.total === 0) return <NoSchedules />;
  return (
    <section aria-labelledby="schedules">
      <header>
        <h2 id="schedules">Schedules</h2>
        <StatusCounts counts={list.counts} />
        {list.total > list.summaries.length && (
          <span className="muted">The first {list.summaries.length} are shown</span>
        )}
      </header>
      <ScheduleAxis list={list} />
      <AxisLegend />
    </section>
  );
}

export const NoSchedules = () => (
  <p className="empty">
    No schedules yet. <Link to={{ view: "help", topic: "schedules" }}>Learn how to create one</Link>
  </p>
);

/** The charts start with the first job, so that a new cluster does not show an empty day. */
function DayCharts({ overview }: { readonly overview: OverviewRecord }) {
  const first = overview.buckets.findIndex(
    (one) => one.completed + one.failed + one.running + one.waiting > 0,
  );
  if (first < 0) return null;
  const buckets = overview.buckets.slice(Math.min(first, overview.buckets.length - BUCKETS_MIN));
  const [since = 0, ...starts] = buckets.map(({ from }) => Date.parse(from));
  const version = Date.parse(overview.until);
  // A point is at the end of its interval, so that no job is drawn before it happened.
  const at = [...starts, version].map((millis) => millis / 1000);
  // The totals of the overview count an array once, but the chart counts its elements.
  const repairedTotal = buckets.reduce((sum, { repaired = 0 }) => sum + repaired, 0);
  const failedTotal = buckets.reduce((sum, { failed }) => sum + failed, 0) - repairedTotal;
  return (
    <section aria-labelledby="day">
      <header>
        <h2 id="day">
          {first === 0 ? "Jobs of the last 24 hours" : `Jobs since ${dayAndTime(since, version)}`}
        </h2>
        {failedTotal > 0 && (
          <Link to={{ view: "jobs", filter: "state:failed" }} className="muted">
            {formatCount(failedTotal)} failed
          </Link>
        )}
        {repairedTotal > 0 && <span className="muted">{formatCount(repairedTotal)} repaired</span>}
      </header>
      <div className="charts">
        <Chart
          title="Finished jobs per 15 minutes"
          unit=""
          at={at}
          version={version}
          curves={[
            { label: "completed", color: "ok", values: buckets.map((one) => one.completed) },
            {
              label: "failed",
              color: "muted",
              values: buckets.map(({ failed, repaired = 0 }) => failed - repaired),
            },
            ...(buckets.some(({ repaired }) => repaired)
              ? [
                  {
                    label: "repaired",
                    color: "accent",
                    values: buckets.map((one) => one.repaired ?? 0),
                  } as const,
                ]
              : []),
          ]}
        />
        <Chart
          title="Average number of jobs"
          unit=""
          at={at}
          version={version}
          curves={[
            { label: "running", color: "live", values: buckets.map((one) => one.running) },
            { label: "waiting", color: "warn", values: buckets.map((one) => one.waiting) },
          ]}
        />
      </div>
    </section>
  );
}

export function NoJobs({ model }: { readonly model: Model }) {
  if (model.status === null) return <p className="empty">Loading …</p>;
  return (
    <p className="empty">
      No jobs yet. <Link to={{ view: "submit" }}>Submit a job</Link> or run{" "}
      <code>nl run -- echo hello</code>
    </p>
  );
}
