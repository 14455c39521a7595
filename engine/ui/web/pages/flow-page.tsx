import { useState } from "react";
import type { FlowStep, Job } from "../../../client/client.ts";
import { awaitsApproval } from "../../../model/jobs/approval.ts";
import { stepsToCancel } from "../../../model/jobs/steps-to-cancel.ts";
import type { FlowDetail, FlowRecord } from "../../../records/flow-record.ts";
import type { TimelineRecord } from "../../../records/timeline-record.ts";
import { qualifier } from "../../../schedules/model-outcomes.ts";
import { flowCounts, flowMark, stepRows } from "../../view/flow-steps.ts";
import { jobDisplayName } from "../../view/job-rows.ts";
import type { Model } from "../../view/model.ts";
import { holdsCursor, remarkSentences } from "../../view/runs/run-outcome.ts";
import { runTone } from "../../view/runs/run-text.ts";
import { waitReason } from "../../view/wait-reasons.ts";
import { cancelFlow, rerunFlow } from "../actions.ts";
import { Allowed } from "../allowed.tsx";
import { RerunFromStep } from "../forms/repeat-forms.tsx";
import { ApprovalRequest } from "../parts/approval-request.tsx";
import { Changes } from "../parts/changes.tsx";
import { openQuestion } from "../parts/confirm.tsx";
import { useElements } from "../parts/element-table.tsx";
import { FlowGraph, type GraphRow } from "../parts/flow-graph.tsx";
import { Gantt } from "../parts/gantt.tsx";
import { FileLinks, hasFiles } from "../parts/job-files.tsx";
import { OwnLog } from "../parts/job-log.tsx";
import { JobState } from "../parts/job-table.tsx";
import { Link } from "../parts/link.tsx";
import { useFirstRows } from "../parts/use-first-rows.tsx";
import { flowTimeTexts, jobFromRecord } from "../records.ts";
import { relativeTime } from "../times.ts";
import { every, placeholderOf, useRequest } from "../use-request.ts";
import { EmptyPage } from "./empty-page.tsx";
import type { DetailPageProps } from "./job-page.tsx";

type FlowPageProps = DetailPageProps & {
  /** The selected step; empty to select one by its state. */
  readonly step: string;
};

const TIMELINE_MILLIS = 2_000;
const FILES_LISTED = 10;

/** A flow's graph, the output of one step next to it, and its timeline. */
export function FlowPage({ model, id, step, now }: FlowPageProps) {
  const { flow, steps, problem, mark } = useFlow(id, model);
  const { value: timeline } = useRequest<TimelineRecord>(
    flow && `/v1/timeline?flow=${encodeURIComponent(flow.id)}`,
    steps.some(({ job }) => job?.finishedAt === 0 && job.spec) ? every(TIMELINE_MILLIS, now) : mark,
  );
  if (flow === null) {
    return <EmptyPage title={`Flow ${id}`}>{placeholderOf(problem)}</EmptyPage>;
  }
  const rows = stepRows(steps, now).map((row, at) => ({
    ...row,
    isFinally: steps[at]?.isFinally === true,
  }));
  const selected = rows.find(({ name }) => name === step) ?? defaultStep(rows);
  const { glyph, tone } = runTone(flow);
  const { date, took } = flowTimeTexts(flow, now);
  return (
    <>
      <header className="title">
        <h1>{flow.name}</h1>
        {flow.scheduledAt === undefined ? null : <b>{[date, flow.timezone].join(" ")}</b>}
        <span className={`tone-${tone}`}>
          <span aria-hidden="true">{glyph}</span> {stateWord(flow, steps)}
        </span>
        <span>{took}</span>
        <span className="muted">{flowCounts(flow)}</span>
        <span className="actions">
          <AllowedActions flow={flow} steps={steps} step={selected?.name} />
        </span>
      </header>
      {flow.description === "" ? null : <p>{flow.description}</p>}
      <p className="muted">
        <span className="id">{flow.id}</span> {relativeTime(Date.parse(flow.submittedAt), now)} by{" "}
        {flow.schedule === "" ? (
          flow.by.replace(/^user\//, "")
        ) : (
          <Link to={{ view: "schedule", name: flow.schedule }}>schedule {flow.schedule}</Link>
        )}
      </p>
      {remarkSentences(flow).map((text, i) => (
        <p key={text} className={holdsCursor(flow, i) ? "why" : "muted"}>
          {text}
        </p>
      ))}
      {steps.map(({ name, job }) => (
        <ApprovalRequest key={name} job={job} />
      ))}
      {flow.newerRun === undefined ? null : (
        <p className="why">
          This flow has a newer run:{" "}
          <Link to={{ view: "flow", id: flow.newerRun }}>{flow.newerRun}</Link>
        </p>
      )}
      <div className={panesClass(flow)}>
        <FlowGraph flowId={flow.id} steps={rows} selected={selected?.name ?? ""} />
        <section aria-label="Selected step">
          {selected?.job ? (
            <StepOutput key={selected.job.id} job={selected.job} model={model} />
          ) : (
            <p className="muted">The job of this step is no longer stored.</p>
          )}
        </section>
      </div>
      {selected?.job && <Changes job={selected.job} now={now} />}
      <RunFiles steps={steps} />
      {timeline === null ? null : (
        <section aria-labelledby="timeline">
          <h2 id="timeline">Timeline</h2>
          <Gantt timeline={timeline} />
        </section>
      )}
    </>
  );
}

const panesClass = ({ state }: FlowRecord): string =>
  state === "failed" ? "graph-and-log failed-output" : "graph-and-log";

/** Each step is one request, so a large flow lists its first steps. */
function RunFiles({ steps }: { readonly steps: readonly FlowStep[] }) {
  const all = steps.flatMap(({ name, job }) => (job && hasFiles(job) ? [{ name, job }] : []));
  const { rows, toggle } = useFirstRows(all, FILES_LISTED, "steps with files");
  if (all.length === 0) return null;
  return (
    <section aria-labelledby="files">
      <h2 id="files">Files</h2>
      {rows.map(({ name, job }) => (
        <FileLinks key={job.id} jobId={job.id} step={name} max={FILES_LISTED} />
      ))}
      {toggle}
    </section>
  );
}

/** A flow in which nothing runs until a user decides is not called running. */
function stateWord(flow: FlowRecord, steps: readonly FlowStep[]): string {
  const jobs = steps.flatMap(({ job }) => job ?? []);
  const isWaiting = jobs.some(awaitsApproval) && !jobs.some((job) => job.state === "running");
  return isWaiting ? "needs approval" : (qualifier(flow) ?? flow.state);
}

/** The first step that failed, or else one that is running, or else the last main step that ran. */
const defaultStep = (rows: readonly GraphRow[]): GraphRow | undefined =>
  rows.find(({ tone }) => tone === "error") ??
  rows.find(({ job }) => job?.state === "running") ??
  rows.findLast(({ job, isFinally }) => job?.startedAt && !isFinally) ??
  rows[0];

type OutputProps = { readonly job: Job; readonly model: Model };

function StepOutput({ job, model }: OutputProps) {
  const why = waitReason(job, model);
  return (
    <>
      <header className="title">
        <h2>
          <Link to={{ view: "job", id: job.id }}>{jobDisplayName(job)}</Link>
        </h2>
        <JobState job={job} />
        {why === "" ? null : <span className="muted">{why}</span>}
      </header>
      {job.elements !== undefined && <ElementOutput job={job} model={model} />}
      {job.elements === undefined && job.startedAt > 0 && <OwnLog job={job} />}
    </>
  );
}

/** An array has no output of its own, so one element stands for it: a failed one if there is any. */
function ElementOutput({ job, model }: OutputProps) {
  const element = useElements(job.id).find(({ startedAt }) => startedAt > 0);
  return element && <StepOutput key={element.id} job={element} model={model} />;
}

type ActionsProps = {
  readonly flow: FlowRecord;
  readonly steps: readonly FlowStep[];
  /** The selected step. */
  readonly step: string | undefined;
};

function AllowedActions(props: ActionsProps) {
  const { by, schedule, state } = props.flow;
  // With other steps too, only the server knows whether those that would run again have `here`.
  const usesAccount = state !== "running" && props.steps.every(({ job }) => job?.spec?.here);
  return (
    <Allowed to="Flows.RerunFlow" owner={by} schedule={schedule} usesAccount={usesAccount}>
      <FlowActions {...props} />
    </Allowed>
  );
}

function FlowActions({ flow, steps, step }: ActionsProps) {
  const { id, name, state } = flow;
  const [isFormOpen, setFormOpen] = useState(false);
  const open = stepsToCancel(steps);
  if (state === "running") {
    // Only finally steps may be left, and a cancellation of the flow does not stop them.
    return open.length === 0 ? null : (
      <button
        type="button"
        onClick={() => openQuestion.set(cancelFlow({ id, name, unfinished: open.length }))}
      >
        Cancel
      </button>
    );
  }
  return (
    <>
      {state === "completed" && !flow.outOfDateSteps ? null : (
        <button type="button" onClick={() => void rerunFlow(id, true)}>
          {state === "completed" ? "Rerun out-of-date steps" : "Rerun failed jobs"}
        </button>
      )}
      {step === undefined ? null : (
        <button type="button" onClick={() => setFormOpen(true)}>
          Rerun from {step}
        </button>
      )}
      <button type="button" onClick={() => void rerunFlow(id, false)}>
        Rerun
      </button>
      {isFormOpen && step !== undefined && (
        <RerunFromStep flow={flow} step={step} onClose={() => setFormOpen(false)} />
      )}
    </>
  );
}

/** Loads the flow, and reloads it when one of its jobs changes. */
function useFlow(id: string, { jobs }: Model) {
  const known = [...jobs.values()].filter(
    ({ flow, rerunOf }) => flow === id || (flow === "" && rerunOf !== ""),
  );
  const mark = flowMark(
    known.map((job) => ({ job })),
    jobs,
  );
  const path = `/v1/flows/${encodeURIComponent(id)}`;
  const { value, problem } = useRequest<FlowDetail>(path, mark);
  const steps = (value?.steps ?? []).map(({ job, ...step }) => ({
    ...step,
    isFinally: step.finally,
    after: [...step.after],
    outOfDate: step.outOfDate && { ...step.outOfDate, becauseOf: [...step.outOfDate.becauseOf] },
    job: job === null ? undefined : jobFromRecord(job),
  }));
  return { flow: value?.flow ?? null, steps, problem, mark };
}
