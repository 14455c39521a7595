import { useContext } from "react";
import type { Attempt, Job } from "../../../client/client.ts";
import { shellWord } from "../../../lib/text/shell-word.ts";
import { toYaml } from "../../../lib/text/to-yaml.ts";
import { formatDuration } from "../../../lib/time/format-duration.ts";
import { awaitsApproval } from "../../../model/jobs/approval.ts";
import type { JobDetail } from "../../../records/job-record.ts";
import { formatClock } from "../../view/format.ts";
import { formatLabels } from "../../view/job-columns.ts";
import { approvalText, jobTimeText, jobTitle } from "../../view/job-rows.ts";
import type { Model } from "../../view/model.ts";
import { runDate } from "../../view/runs/run-text.ts";
import { shortestSpan } from "../../view/schedule-text.ts";
import { waitReason } from "../../view/wait-reasons.ts";
import { cancelJob, hold, release, rerun } from "../actions.ts";
import { Allowed } from "../allowed.tsx";
import { copy } from "../copy.ts";
import { withoutOverrides } from "../for-display.ts";
import type { JobDocument } from "../job-draft.ts";
import { ApprovalRequest } from "../parts/approval-request.tsx";
import { Changes } from "../parts/changes.tsx";
import { openQuestion } from "../parts/confirm.tsx";
import { Copied } from "../parts/copied.tsx";
import { ElementTable } from "../parts/element-table.tsx";
import { FailedRunNote, Failure } from "../parts/failure.tsx";
import { JobFiles } from "../parts/job-files.tsx";
import { OwnLog } from "../parts/job-log.tsx";
import { JobState } from "../parts/job-table.tsx";
import { Link } from "../parts/link.tsx";
import { WhyWaiting } from "../parts/why-waiting.tsx";
import { jobFromRecord } from "../records.ts";
import type { Route } from "../route.ts";
import { relativeTime } from "../times.ts";
import { bytesText, Usage, usageTexts } from "../usage.ts";
import { placeholderOf, useRequest } from "../use-request.ts";
import { EmptyPage } from "./empty-page.tsx";

export type DetailPageProps = {
  readonly model: Model;
  readonly id: string;
  readonly now: number;
};

/** The job page: status, attempts and live output. */
export function JobPage({ model, id, now }: DetailPageProps) {
  const row = model.jobs.get(id);
  const { job, definition, problem } = useWhole(id, row);
  if (job === null) {
    return <EmptyPage title={`Job ${id}`}>{placeholderOf(problem)}</EmptyPage>;
  }
  // An array's result is already shown next to its name.
  const why =
    job.elements !== undefined && job.finishedAt > 0
      ? ""
      : waitReason(job, model) || approvalText(job);
  return (
    <>
      <header className="title">
        <h1 className="clamped">{jobTitle(job)}</h1>
        <ScheduledTime job={job} />
        <JobState job={job} />
        <span className="number muted">{jobTimeText(job, now)}</span>
        <span className="actions">
          <Allowed
            to={job.finishedAt > 0 ? "Jobs.RerunJob" : "Jobs.CancelJob"}
            owner={job.principal}
            schedule={job.schedule}
            usesAccount={job.finishedAt > 0 && Boolean(job.spec?.here)}
          >
            <Actions job={job} />
          </Allowed>
        </span>
      </header>
      <ApprovalRequest job={job} />
      {why === "" || awaitsApproval(job) ? null : <p className="why">{why}</p>}
      {job.newerRun === undefined ? null : (
        <p className="why">
          This job has a newer run:{" "}
          <Link to={{ view: "job", id: job.newerRun }}>{job.newerRun}</Link>
        </p>
      )}
      <FailedRunNote job={job} />
      {job.state === "failed" && <FailedOutput job={job} model={model} />}
      <WhyWaiting job={job} nodes={model.nodes} />
      <Changes job={job} now={now} />
      <pre className="command">{commandText(job, definition)}</pre>
      <Facts job={job} definition={definition} now={now} />
      {job.elements === undefined ? (
        <Run job={job} now={now} />
      ) : (
        <ElementTable key={job.id} job={job} model={model} now={now} />
      )}
      {definition === null ? null : (
        <details>
          <summary>Definition</summary>
          <Copied title="Job file: nl submit -f job.yaml" text={toYaml(definition)} />
        </details>
      )}
    </>
  );
}

function ScheduledTime({ job: { scheduledAt, origin } }: { readonly job: Job }) {
  const zone = origin?.timezone || "UTC";
  return (
    scheduledAt !== undefined && (
      <b>
        {runDate(scheduledAt, zone)} {zone}
      </b>
    )
  );
}

/** The shell command as written, or else the arguments quoted for a shell. */
const commandText = ({ spec }: Job, definition: JobDocument | null): string =>
  typeof definition?.["run"] === "string"
    ? withoutOverrides(definition["run"])
    : (spec?.command ?? []).map(shellWord).join(" ");

/** The output of a failed job comes first, and is short enough that its last line is in view. */
function FailedOutput({ job, model }: { readonly job: Job; readonly model: Model }) {
  if (job.elements?.failed) return <Failure job={job} model={model} />;
  if (job.attempts.length === 0) return null;
  return (
    <div className="failed-output">
      <OwnLog job={job} />
    </div>
  );
}

type RunProps = { readonly job: Job; readonly now: number };

/** The results of a job that has been assigned to a node. */
function Run({ job, now }: RunProps) {
  if (job.attempts.length === 0) return null;
  return (
    <>
      <Attempts job={job} now={now} />
      <JobFiles job={job} />
      {job.state !== "failed" && <OwnLog job={job} />}
    </>
  );
}

/** Loads the full job, which list rows omit, and reloads it whenever the row changes. */
function useWhole(id: string, row: Job | undefined) {
  const change = `${row?.state} ${row?.reason} ${row?.approval?.decision} ${row?.nodeId} ${row?.startedAt} ${row?.newerRun}`;
  const path = `/v1/jobs/${encodeURIComponent(id)}`;
  const { value, problem } = useRequest<{ readonly job: JobDetail }>(path, change);
  const job = value === null ? null : jobFromRecord(value.job);
  // The row of a partial rerun also counts the elements that it keeps.
  const progress = row?.elements && { elements: row.elements, state: row.state };
  return {
    job: job && { ...job, ...progress },
    definition: value?.job.definition ?? null,
    problem,
  };
}

function Actions({ job }: { readonly job: Job }) {
  const { id, state, reason, finishedAt } = job;
  if (finishedAt > 0) {
    return (
      <button type="button" onClick={() => void rerun(job)}>
        Rerun
      </button>
    );
  }
  return (
    <>
      {state !== "pending" ? null : (
        <Allowed to="Jobs.HoldJob" owner={job.principal}>
          <button type="button" onClick={() => (reason === "held" ? release(id) : hold(id))}>
            {reason === "held" ? "Release" : "Hold"}
          </button>
        </Allowed>
      )}
      <button type="button" onClick={() => openQuestion.set(cancelJob(id, jobTitle(job)))}>
        Cancel
      </button>
    </>
  );
}

/** A label, its value, and an optional link target. */
type Fact = readonly [string, string, Route?];

function Facts({ job, definition, now }: RunProps & { readonly definition: JobDocument | null }) {
  const { spec } = job;
  const { cpu, memory } = usageTexts(job, useContext(Usage));
  const isFinished = job.finishedAt > 0;
  // A job with `here` has only the limits that its definition names.
  const hasTimeout = !spec?.here || definition?.["timeout"] !== undefined;
  const facts: readonly Fact[] = [
    ["ID", job.id],
    [
      "Submitted",
      `${relativeTime(job.submittedAt, now)} by ${job.principal.replace(/^user\//, "")}`,
    ],
    job.nodeId === "" ? ["Node", "-"] : ["Node", job.nodeId, { view: "node", id: job.nodeId }],
    environmentFact(job),
    [`CPU ${isFinished ? "average" : "used"} / reserved`, cpu],
    [`Memory ${isFinished ? "peak" : "used"} / reserved`, memory],
    ["Timeout", hasTimeout ? shortestSpan(spec?.timeoutMillis ?? 0) : "none"],
    ["Retries", String(spec?.retries?.count ?? 0)],
    ...(formatLabels(job) === "" ? [] : [["Labels", formatLabels(job)] as const]),
    ...linkFacts(job),
  ];
  return (
    <dl className="facts card">
      {facts.map(([name, value, route]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>
            {route === undefined ? value : <Link to={route}>{value}</Link>}
            {name === "ID" ? <CopyId id={value} /> : null}
          </dd>
        </div>
      ))}
    </dl>
  );
}

/** Only Docker has a default image, and the node chooses the driver unless the job does. */
function environmentFact({ spec, attempts }: Job): Fact {
  if (spec?.here) return ["Directory", spec.here];
  if (spec?.image) return ["Image", spec.image];
  const driver = attempts.at(-1)?.driver || spec?.driver || "node default";
  return driver === "docker" ? ["Image", "node default"] : ["Driver", driver];
}

const CopyId = ({ id }: { readonly id: string }) => (
  <button type="button" className="copy" onClick={() => void copy(id)}>
    Copy<span className="hidden"> job ID</span>
  </button>
);

/** Links to the job's schedule, its flow, its array, and the job that it reruns. */
const linkFacts = ({ schedule, flow, array, rerunOf }: Job): readonly Fact[] => [
  ...(schedule ? [["Schedule", schedule, { view: "schedule", name: schedule }] as const] : []),
  ...(flow === "" ? [] : [["Flow", flow, { view: "flow", id: flow }] as const]),
  ...(array === "" ? [] : [["Array", array, { view: "job", id: array }] as const]),
  ...(rerunOf === "" ? [] : [["Rerun of", rerunOf, { view: "job", id: rerunOf }] as const]),
];

const NUMBERS = ["Duration", "CPU time", "Throttled", "Peak memory"];

const measuredTime = (millis: number | undefined): string =>
  millis === undefined ? "–" : formatDuration(millis);

function Attempts({ job, now }: RunProps) {
  return (
    <section aria-labelledby="attempts">
      <h2 id="attempts">Attempts</h2>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reached by keyboard */}
      <div className="wide card" tabIndex={0}>
        <table>
          <thead>
            <tr>
              {["#", "Node", "State", "Reason", "Started", ...NUMBERS, "Driver"].map((title) => (
                <th
                  key={title}
                  scope="col"
                  className={NUMBERS.includes(title) ? "number" : undefined}
                >
                  {title}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {[...job.attempts].reverse().map((attempt) => (
              <AttemptLine key={attempt.id} attempt={attempt} now={now} />
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}

function AttemptLine({ attempt, now }: { readonly attempt: Attempt; readonly now: number }) {
  const { number, nodeId, state, end, exitCode, cause, driver, detail, startedAt } = attempt;
  const until = attempt.finishedAt > 0 ? attempt.finishedAt : now;
  const isBad = end !== "" && exitCode !== 0;
  return (
    <tr>
      <th scope="row">{number}</th>
      <td>{nodeId}</td>
      <td className={isBad ? "tone-error" : undefined}>
        {end === "" ? state : `${end} ${exitCode ?? ""}`}
      </td>
      <td className="muted">{detail === "" ? cause : `${cause}: ${detail}`}</td>
      <td className="muted">{startedAt > 0 ? relativeTime(startedAt, now) : "-"}</td>
      <td className="number">{startedAt > 0 ? formatClock(until - startedAt) : "-"}</td>
      <td className="number">{measuredTime(attempt.cpuTimeMillis)}</td>
      <td className="number">{measuredTime(attempt.throttledMillis)}</td>
      <td className="number">{bytesText(attempt.peakMemoryBytes || null)}</td>
      <td className="muted">{driver}</td>
    </tr>
  );
}
