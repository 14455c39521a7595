import { type ReactNode, useContext } from "react";
import type { Job } from "../../../client/client.ts";
import { formatDuration } from "../../../lib/time/format-duration.ts";
import type { OverviewRecord } from "../../../records/overview-record.ts";
import type { ScheduleSummariesRecord } from "../../../records/schedule-runs-record.ts";
import { formatAge, formatCount } from "../../view/format.ts";
import { wholeJobs } from "../../view/job-counts.ts";
import { jobTitle, stateText } from "../../view/job-rows.ts";
import type { Model } from "../../view/model.ts";
import {
  type Attention,
  type Problem,
  problemCounts,
  problemKey,
  problemsOf,
  problemText,
} from "../../view/problems.ts";
import { originName, originText } from "../../view/runs/run-text.ts";
import { waitReason } from "../../view/wait-reasons.ts";
import { jobFromRecord } from "../records.ts";
import type { Route } from "../route.ts";
import { dayAndTime, relativeTime } from "../times.ts";
import { Usage, usageTexts } from "../usage.ts";
import { Link } from "./link.tsx";
import { useFirstRows } from "./use-first-rows.tsx";

type ListsProps = {
  readonly attention: Attention;
  readonly overview: OverviewRecord;
  readonly list: ScheduleSummariesRecord;
  readonly model: Model;
  readonly now: number;
  /** The number of items in each list. */
  readonly length: number;
};

/** Four lists: what needs attention, what is late, what is running and what starts next. */
export const OverviewLists = (props: ListsProps) => (
  <div className="panels">
    <NeedsAttention {...props} />
    <Late {...props} />
    <Running {...props} />
    <Next {...props} />
  </div>
);

function NeedsAttention({ attention, now, length }: ListsProps) {
  const { rows, toggle } = useFirstRows(problemsOf(attention), length, "items");
  const total = attention.schedulesTotal + attention.jobsTotal;
  const isListed =
    attention.schedules.length + attention.jobs.length === total + attention.pausedTotal;
  return (
    <section className="panel card problems" aria-label="Schedules and jobs that need attention">
      <header>
        <h2>
          <b className={total > 0 ? "tone-error" : undefined}>{formatCount(total)}</b>{" "}
          {total === 1 ? "Needs attention" : "Need attention"}
        </h2>
        {!isListed && <span className="muted">{problemCounts(attention)}</span>}
        {toggle}
      </header>
      {total === 0 && <p className="muted">No schedule is failing, and no run needs a repair.</p>}
      <ul>
        {rows.map((problem) => (
          <ProblemItem key={problemKey(problem)} problem={problem} now={now} />
        ))}
      </ul>
    </section>
  );
}

function ProblemItem({ problem, now }: { readonly problem: Problem; readonly now: number }) {
  const { kind, id, name, glyph, tone, since, job } = problem;
  const subject = (
    <>
      <span className={`tone-${tone}`} aria-hidden="true">
        {glyph}
      </span>{" "}
      <span className="muted">{kind}</span>{" "}
      {kind === "job" && job ? (
        <JobLink job={job} />
      ) : (
        <Link to={{ view: "schedule", name: id }}>{name}</Link>
      )}
    </>
  );
  return (
    <Item subject={subject} time={since ? relativeTime(since, now) : ""}>
      {problemText(problem)}
    </Item>
  );
}

/** A late job is not listed next to the alert of its schedule. */
function Late({ overview, model, now, length }: ListsProps) {
  const overdue = overview.lateSchedules.filter(({ kind }) => kind === "overdue");
  const names = new Set(
    [...(model.status?.alerts ?? []), ...overdue].map(({ schedule }) => schedule),
  );
  const reported = [...overview.overdue, ...overview.waiting];
  const jobs = reported.flatMap(({ job, ...late }) =>
    job === null || names.has(job.schedule ?? "") ? [] : [{ job: jobFromRecord(job), ...late }],
  );
  const unreported = overview.overdueTotal + overview.waitingTotal - reported.length;
  return (
    <Panel
      title="Late"
      total={overdue.length + jobs.length + unreported}
      tone="plain"
      none="No job is late."
    >
      {overdue.slice(0, length).map(({ schedule, since, detail }) => (
        <ScheduleItem key={schedule} name={schedule} time={formatAge(now - Date.parse(since))}>
          {detail}
        </ScheduleItem>
      ))}
      {jobs.slice(0, Math.max(0, length - overdue.length)).map(({ job, since, usualMillis }) => (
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

const JobItem = ({ job, ...item }: ItemProps & { readonly job: Job }) => (
  <Item subject={<JobLink job={job} />} {...item} />
);

function JobLink({ job }: { readonly job: Job }) {
  const isWholeRun = job.flow === "" && originName(job) === jobTitle(job);
  return (
    <>
      {isWholeRun ? null : <Origin job={job} />}
      <Link to={{ view: "job", id: job.id }}>{isWholeRun ? originText(job) : jobTitle(job)}</Link>
    </>
  );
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
