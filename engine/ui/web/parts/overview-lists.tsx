import { type ReactNode, useContext } from "react";
import type { Job } from "../../../client/client.ts";
import { formatDuration } from "../../../lib/format-duration.ts";
import type { OverviewRecord } from "../../../records/history-schema.ts";
import { formatCount } from "../../view/format.ts";
import { wholeJobs } from "../../view/job-counts.ts";
import { jobDisplayName, stateText } from "../../view/job-rows.ts";
import type { Model } from "../../view/model.ts";
import { originText } from "../../view/runs/run-text.ts";
import { waitReason } from "../../view/wait-reasons.ts";
import { jobFromRecord } from "../records.ts";
import type { Route } from "../route.ts";
import { relativeTime } from "../times.ts";
import { Usage, usageTexts } from "../usage.ts";
import { Link } from "./link.tsx";

export const LIST_LENGTH = 6;

type ListsProps = {
  readonly overview: OverviewRecord;
  readonly model: Model;
  readonly now: number;
};

/** Three lists: what failed in the last day, what is late, and what is running. */
export function OverviewLists({ overview, model, now }: ListsProps) {
  const failed = overview.failed.map(jobFromRecord);
  const { lateSchedules, lateSchedulesTotal, overdueTotal, waitingTotal } = overview;
  const late = [...overview.overdue, ...overview.waiting].flatMap(({ job, since, usualMillis }) =>
    job === null ? [] : [{ job: jobFromRecord(job), millis: now - Date.parse(since), usualMillis }],
  );
  return (
    <div className="panels">
      <Panel
        title="Failed since yesterday"
        total={overview.failedTotal}
        tone="error"
        none="No job failed in the last 24 hours."
        all={{ view: "jobs", filter: "state:failed" }}
      >
        {failed.map((job) => (
          <JobItem key={job.id} job={job} time={relativeTime(job.finishedAt, now)}>
            {waitReason(job, model) || stateText(job)}
          </JobItem>
        ))}
      </Panel>
      <Panel
        title="Late"
        total={lateSchedulesTotal + overdueTotal + waitingTotal}
        tone="warn"
        none="No schedule or job is late."
      >
        {lateSchedules.map(({ schedule, kind, since, detail }) => (
          <li key={`${schedule} ${kind}`}>
            <span>
              <Link to={{ view: "schedule", name: schedule }}>{schedule}</Link>
            </span>
            <span className="muted">{formatDuration(now - Date.parse(since))}</span>
            <small className="muted" title={detail}>
              {detail}
            </small>
          </li>
        ))}
        {late.map(({ job, millis, usualMillis }) => (
          <JobItem key={job.id} job={job} time={formatDuration(millis)}>
            {usualMillis === null
              ? waitReason(job, model) || "waiting for a node"
              : `still running; usually takes ${formatDuration(usualMillis)}`}
          </JobItem>
        ))}
      </Panel>
      <Running model={model} now={now} />
    </div>
  );
}

function Running({ model, now }: Pick<ListsProps, "model" | "now">) {
  const usage = useContext(Usage);
  const running = [...model.jobs.values()]
    .filter(({ state }) => state === "running" || state === "assigned")
    .sort((a, b) => (a.startedAt || now) - (b.startedAt || now));
  const longest = running.slice(0, LIST_LENGTH);
  const pending = (model.status && wholeJobs(model.status))?.pending ?? 0;
  return (
    <Panel
      title="Running"
      more={
        pending > 0 && (
          <Link to={{ view: "jobs", filter: "state:pending" }}>{formatCount(pending)} pending</Link>
        )
      }
      total={running.length}
      tone="live"
      none="No job is running."
      all={{ view: "jobs", filter: "state:running,assigned" }}
    >
      {longest.map((job) => {
        const { cpu, memory } = usageTexts(job, usage);
        const time = job.startedAt === 0 ? "starting" : formatDuration(now - job.startedAt);
        return (
          <JobItem key={job.id} job={job} time={time}>
            {job.elements === undefined
              ? `${job.nodeId} · CPU ${cpu} · memory ${memory}`
              : stateText(job)}
          </JobItem>
        );
      })}
    </Panel>
  );
}

type PanelProps = {
  readonly title: string;
  readonly total: number;
  readonly tone: string;
  readonly none: string;
  readonly all?: Route;
  readonly more?: ReactNode;
  readonly children: ReactNode;
};

function Panel({ title, total, tone, none, all, more, children }: PanelProps) {
  return (
    <section className="panel card" aria-label={title}>
      <header>
        <h2>
          <b className={total > 0 ? `tone-${tone}` : undefined}>{formatCount(total)}</b> {title}
        </h2>
        {more}
        {all === undefined || total === 0 ? null : <Link to={all}>Show all</Link>}
      </header>
      {total === 0 ? <p className="muted">{none}</p> : <ul>{children}</ul>}
    </section>
  );
}

type JobItemProps = {
  readonly job: Job;
  readonly time: string;
  readonly children: string;
};

function JobItem({ job, time, children }: JobItemProps) {
  return (
    <li>
      <span>
        {job.flow === "" && originText(job) === jobDisplayName(job) ? null : <Origin job={job} />}
        <Link to={{ view: "job", id: job.id }}>{jobDisplayName(job)}</Link>
      </span>
      <span className="muted">{time}</span>
      <small className="muted" title={children}>
        {children}
      </small>
    </li>
  );
}

/** The flow or schedule that a job belongs to. */
function Origin({ job }: Pick<JobItemProps, "job">) {
  const { schedule = "" } = job;
  const flow = job.flow || job.origin?.flowId || "";
  if (flow === "" && schedule === "") return null;
  const to: Route = flow === "" ? { view: "schedule", name: schedule } : { view: "flow", id: flow };
  return (
    <>
      <Link to={to} className="origin">
        {originText(job)}
      </Link>
      {" › "}
    </>
  );
}
