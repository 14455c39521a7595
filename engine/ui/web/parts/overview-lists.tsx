import { type ReactNode, useContext } from "react";
import type { Job } from "../../../client/client.ts";
import { formatDuration } from "../../../lib/format-duration.ts";
import { rejectionText } from "../../../model/notes/rejection-text.ts";
import type { OverviewRecord, ScheduleSummariesRecord } from "../../../records/history-schema.ts";
import { formatAge, formatCount } from "../../view/format.ts";
import { wholeJobs } from "../../view/job-counts.ts";
import { jobDisplayName, stateText } from "../../view/job-rows.ts";
import type { Model } from "../../view/model.ts";
import { originName, originText } from "../../view/runs/run-text.ts";
import { waitReason } from "../../view/wait-reasons.ts";
import { jobFromRecord } from "../records.ts";
import type { Route } from "../route.ts";
import { dayAndTime, relativeTime } from "../times.ts";
import { Usage, usageTexts } from "../usage.ts";
import { Link } from "./link.tsx";

type ListsProps = {
  readonly overview: OverviewRecord;
  readonly list: ScheduleSummariesRecord;
  readonly model: Model;
  readonly now: number;
  /** The number of items in each list. */
  readonly length: number;
};

/** Four lists: what failed in the last day, what is late, what is running and what starts next. */
export const OverviewLists = (props: ListsProps) => (
  <div className="panels">
    <Failed {...props} />
    <Late {...props} />
    <Running {...props} />
    <Next {...props} />
  </div>
);

function Failed({ overview, model, now, length }: ListsProps) {
  const { failed, failedTotal, repairedTotal = 0 } = overview;
  const repaired = `${formatCount(repairedTotal)} repaired`;
  return (
    <Panel
      title="Failed jobs"
      more={repairedTotal > 0 && <span className="muted">{repaired}</span>}
      total={failedTotal}
      tone="error"
      none={
        repairedTotal === 0
          ? "No job failed in the last 24 hours."
          : "Every job that failed in the last 24 hours was repaired."
      }
      all={{ view: "jobs", filter: "state:failed" }}
    >
      {failed
        .slice(0, length)
        .map(jobFromRecord)
        .map((job) => (
          <JobItem key={job.id} job={job} time={relativeTime(job.finishedAt, now)}>
            {waitReason(job, model) || stateText(job)}
          </JobItem>
        ))}
    </Panel>
  );
}

/** Only an alert has a colour. A late job is not listed next to the alert of its schedule. */
function Late({ overview, model, now, length }: ListsProps) {
  const alerts = model.status?.alerts ?? [];
  const overdue = overview.lateSchedules.filter(({ kind }) => kind === "overdue");
  const listed = [...alerts, ...overdue.map((one) => ({ ...one, since: Date.parse(one.since) }))];
  const names = new Set(listed.map(({ schedule }) => schedule));
  const reported = [...overview.overdue, ...overview.waiting];
  const jobs = reported.flatMap(({ job, ...late }) =>
    job === null || names.has(job.schedule ?? "") ? [] : [{ job: jobFromRecord(job), ...late }],
  );
  const unreported = overview.overdueTotal + overview.waitingTotal - reported.length;
  return (
    <Panel
      title="Late or alerting"
      total={listed.length + jobs.length + unreported}
      tone={alerts.length > 0 ? "warn" : "plain"}
      none="No schedule or job is late."
    >
      {listed.slice(0, length).map(({ schedule, since, detail }) => (
        <ScheduleItem key={schedule + detail} name={schedule} time={formatAge(now - since)}>
          {rejectionText(detail)}
        </ScheduleItem>
      ))}
      {jobs.slice(0, Math.max(0, length - listed.length)).map(({ job, since, usualMillis }) => (
        <JobItem key={job.id} job={job} time={formatAge(now - Date.parse(since))}>
          {usualMillis === null
            ? waitReason(job, model) || "waiting for a node"
            : `still running; usually takes ${formatDuration(usualMillis)}`}
        </JobItem>
      ))}
    </Panel>
  );
}

function Next({ list, now, length }: ListsProps) {
  const next = list.next.map((run) => ({ ...run, at: Date.parse(run.at) }));
  return (
    <Panel title="Next" none={next.length === 0 ? "No run is scheduled." : ""}>
      {next
        .filter(({ at }) => at > now)
        .slice(0, length)
        .map(({ schedule, at }) => (
          <ScheduleItem key={schedule} name={schedule} time={relativeTime(at, now)}>
            {dayAndTime(at, now)}
          </ScheduleItem>
        ))}
    </Panel>
  );
}

function Running({ model, now, length }: ListsProps) {
  const usage = useContext(Usage);
  const running = [...model.jobs.values()]
    .filter(({ state }) => state === "running" || state === "assigned")
    .sort((a, b) => (a.startedAt || now) - (b.startedAt || now));
  const longest = running.slice(0, length);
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
  /** Absent for a list without an end. */
  readonly total?: number;
  readonly tone?: string;
  /** Replaces an empty list. */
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
          {total !== undefined && (
            <b className={total > 0 ? `tone-${tone}` : undefined}>{formatCount(total)}</b>
          )}{" "}
          {title}
        </h2>
        {more}
        {all === undefined || total === 0 ? null : <Link to={all}>Show all</Link>}
      </header>
      {!total && none !== "" ? <p className="muted">{none}</p> : <ul>{children}</ul>}
    </section>
  );
}

type ItemProps = { readonly time: string; readonly children: string };

const Item = ({ subject, time, children }: ItemProps & { readonly subject: ReactNode }) => (
  <li>
    <span>{subject}</span>
    <span className="muted">{time}</span>
    <small className="muted" title={children}>
      {children}
    </small>
  </li>
);

const ScheduleItem = ({ name, ...item }: ItemProps & { readonly name: string }) => (
  <Item subject={<Link to={{ view: "schedule", name }}>{name}</Link>} {...item} />
);

function JobItem({ job, ...item }: ItemProps & { readonly job: Job }) {
  const isWholeRun = job.flow === "" && originName(job) === jobDisplayName(job);
  const subject = (
    <>
      {isWholeRun ? null : <Origin job={job} />}
      <Link to={{ view: "job", id: job.id }}>
        {isWholeRun ? originText(job) : jobDisplayName(job)}
      </Link>
    </>
  );
  return <Item subject={subject} {...item} />;
}

/** The flow or schedule that a job belongs to. */
function Origin({ job }: { readonly job: Job }) {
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
