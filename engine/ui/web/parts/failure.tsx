import type { ReactNode } from "react";
import type { Job } from "../../../client/client.ts";
import type { JobDetail } from "../../../records/job-record.ts";
import type { ScheduleRunsRecord } from "../../../records/schedule-runs-record.ts";
import { hasFailed, jobDisplayName } from "../../view/job-rows.ts";
import type { Model } from "../../view/model.ts";
import { failingStep, standingFailure } from "../../view/runs/run-outcome.ts";
import { runDate } from "../../view/runs/run-text.ts";
import { waitReason } from "../../view/wait-reasons.ts";
import { rerun, rerunFlow } from "../actions.ts";
import { Allowed } from "../allowed.tsx";
import { jobFromRecord } from "../records.ts";
import { useRequest } from "../use-request.ts";
import { useElements } from "./element-table.tsx";
import { OwnLog } from "./job-log.tsx";
import { JobState } from "./job-table.tsx";
import { Link } from "./link.tsx";

type FailureProps = {
  readonly job: Job;
  readonly model: Model;
  /** The end of the heading, such as the button that repairs the failure. */
  readonly children?: ReactNode;
};

/** Why a job has failed: its exit code and the last lines of its output. */
export function Failure({ job, model, children }: FailureProps) {
  if (job.elements === undefined)
    return (
      <Cause job={job} model={model}>
        {children}
      </Cause>
    );
  return (
    <ArrayCause key={job.id} job={job} model={model}>
      {children}
    </ArrayCause>
  );
}

/** An array has no output of its own, so its first failed element stands for it. */
function ArrayCause({ job, ...rest }: FailureProps) {
  return <Cause job={useElements(job.id).find(hasFailed) ?? job} {...rest} />;
}

function Cause({ job, model, children }: FailureProps) {
  const ofRun = job.state !== "failed" && job.failedRun;
  const why = ofRun ? `The run has failed: ${ofRun.reason}.` : waitReason(job, model);
  return (
    <section className="card failure" aria-label="Cause of the failure">
      <header className="title">
        <b>
          <JobState job={job} />
        </b>
        <Link to={{ view: "job", id: job.id }}>{jobDisplayName(job)}</Link>
        {children}
      </header>
      {why !== "" && <p className="why">{why}</p>}
      {job.elements === undefined && job.startedAt > 0 && <OwnLog job={job} isBrief />}
    </section>
  );
}

/** A step that has not failed itself does not show that its run has. */
export function FailedRunNote({
  job: { failedRun, state, principal, schedule },
}: {
  readonly job: Job;
}) {
  if (failedRun === undefined || state === "failed") return null;
  const { flowId: id, reason } = failedRun;
  return (
    <p className="why">
      <Link to={{ view: "flow", id }}>Its run</Link> has failed: {reason}.{" "}
      <Allowed to="Flows.RerunFlow" owner={principal} schedule={schedule}>
        <button type="button" className="strong" onClick={() => void rerunFlow(id, true)}>
          Continue the run
        </button>
      </Allowed>
    </p>
  );
}

type RunFailureProps = {
  readonly runs: ScheduleRunsRecord["runs"];
  readonly timezone: string;
  readonly model: Model;
};

/** The failure of a schedule's latest result. */
export function RunFailure({ runs, timezone, model }: RunFailureProps) {
  const run = standingFailure(runs.toReversed());
  const step = run && failingStep(run);
  const { value } = useRequest<{ readonly job: JobDetail }>(
    step ? `/v1/jobs/${step.id}` : null,
    "",
  );
  if (run === undefined || value === null) return null;
  const job = jobFromRecord(value.job);
  const { flow } = run;
  return (
    <Failure job={job} model={model}>
      <span className="muted">{runDate(Date.parse(run.scheduledAt), timezone)}</span>
      <span className="actions">
        <Allowed
          to={flow ? "Flows.RerunFlow" : "Jobs.RerunJob"}
          owner={job.principal}
          schedule={job.schedule}
          usesAccount={job.state === "failed" && Boolean(job.spec?.here)}
        >
          <button
            type="button"
            className="strong"
            onClick={() => void (flow ? rerunFlow(flow, true) : rerun(job))}
          >
            {flow ? "Rerun failed jobs" : "Rerun"}
          </button>
        </Allowed>
      </span>
    </Failure>
  );
}
