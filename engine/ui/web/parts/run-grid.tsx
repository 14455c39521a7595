import { useEffect, useRef } from "react";
import { formatDuration } from "../../../lib/time/format-duration.ts";
import { localTime } from "../../../lib/time/local-time.ts";
import type { ScheduleRunsRecord } from "../../../records/schedule-runs-record.ts";
import { stateTone } from "../../view/job-rows.ts";
import { runDate, runTone, runWord } from "../../view/runs/run-text.ts";
import { firingText, runDetails } from "../../view/schedule-text.ts";
import type { Route } from "../route.ts";
import { relativeTime, timeIn } from "../times.ts";
import { FileLinks } from "./job-files.tsx";
import { Link } from "./link.tsx";
import { TableHead } from "./table-head.tsx";
import { useFirstRows } from "./use-first-rows.tsx";

type Run = ScheduleRunsRecord["runs"][number];

type RunGridProps = { readonly grid: ScheduleRunsRecord; readonly timezone: string };

/** A schedule's runs as columns and its steps as rows. Each run has a bar for its duration. */
export function RunGrid({ grid: { steps, runs }, timezone }: RunGridProps) {
  const longest = Math.max(1, ...runs.map(({ durationMillis }) => durationMillis ?? 0));
  const box = useRef<HTMLElement>(null);
  useEffect(() => {
    box.current?.scrollTo(box.current.scrollWidth, 0);
  }, []);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reached by keyboard
    <section ref={box} className="wide card" aria-label="Runs by step" tabIndex={0}>
      <table className="grid">
        <thead>
          <tr>
            <th scope="col">Longest run {formatDuration(longest)}</th>
            {runs.map((run) => (
              <RunHeading key={runKey(run)} run={run} longest={longest} timezone={timezone} />
            ))}
          </tr>
        </thead>
        <tbody>
          {steps.map((name) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              {runs.map((run) => (
                <StepCell key={runKey(run)} run={run} name={name} timezone={timezone} />
              ))}
            </tr>
          ))}
        </tbody>
        <tfoot>
          <tr>
            <th scope="row">{timezone}</th>
            {runs.map((run) => (
              <td key={runKey(run)}>
                <span>
                  {localTime(Date.parse(run.scheduledAt), run.timezone ?? timezone)
                    .slice(5, 16)
                    .replace("T", " ")}
                </span>
              </td>
            ))}
          </tr>
        </tfoot>
      </table>
    </section>
  );
}

const RUNS_LISTED = 10;

type RunListProps = RunGridProps & { readonly now: number; readonly mayReadFiles: boolean };

/** The same runs as a list, latest first. */
export function RunList({ grid, timezone, now, mayReadFiles }: RunListProps) {
  const { rows, toggle } = useFirstRows(grid.runs.toReversed(), RUNS_LISTED, "runs");
  const hasFiles =
    mayReadFiles && grid.runs.some(({ steps }) => steps.some(({ hasArtifacts }) => hasArtifacts));
  return (
    <>
      <div className="wide card">
        <table className="named">
          <caption className="hidden">Runs</caption>
          <TableHead
            titles={[
              `Scheduled (${timezone})`,
              "State",
              "Took",
              "Started",
              "Cause",
              "Details",
              ...(hasFiles ? ["Files"] : []),
            ]}
          />
          <tbody>
            {rows.map((run) => (
              <RunLine
                key={runKey(run)}
                run={run}
                timezone={timezone}
                now={now}
                hasFiles={hasFiles}
              />
            ))}
          </tbody>
        </table>
      </div>
      {toggle}
    </>
  );
}

type LineProps = RunProps & { readonly now: number; readonly hasFiles: boolean };

function RunLine({ run, timezone, now, hasFiles }: LineProps) {
  const { state, durationMillis, timezone: ownZone = timezone } = run;
  const at = Date.parse(run.scheduledAt);
  const { glyph, tone } = runTone(run);
  const to = routeTo(run);
  const date = runDate(at, ownZone) + (ownZone === timezone ? "" : ` (${ownZone})`);
  const details = runDetails(run, "at ");
  return (
    <tr>
      <th scope="row">{to === null ? date : <Link to={to}>{date}</Link>}</th>
      <td className={`tone-${tone}`}>
        <span aria-hidden="true">{glyph}</span> {runWord(run, run.repaired)}
      </td>
      <td>{durationMillis === null ? "-" : formatDuration(durationMillis)}</td>
      <td className="muted">
        {run.startedAt ? relativeTime(Date.parse(run.startedAt), now) : "-"}
      </td>
      <td className="muted">{run.cause ?? "-"}</td>
      <td className="muted run-details">
        {state === "" ? firingText({ ...run, jobs: [], flowState: "" }) : details}
      </td>
      {hasFiles && <RunFiles run={run} />}
    </tr>
  );
}

const STEPS_WITH_FILES = 3;

/** The files of the last steps, which are usually the run's product. Its own page has all. */
function RunFiles({ run }: { readonly run: Run }) {
  const steps = run.steps.filter(({ hasArtifacts }) => hasArtifacts);
  const to = routeTo(run);
  return (
    <td className="run-files">
      {steps.slice(-STEPS_WITH_FILES).map(({ id, name }) => (
        <FileLinks key={id} jobId={id} max={2} {...(steps.length > 1 && { step: name })} />
      ))}
      {steps.length > STEPS_WITH_FILES && to !== null && <Link to={to}>All files</Link>}
    </td>
  );
}

const runKey = ({ scheduledAt, flow, steps }: Run): string =>
  `${scheduledAt} ${flow ?? steps[0]?.id}`;

const tookText = (millis: number | null): string =>
  millis === null ? "" : `, ${formatDuration(millis)}`;

function routeTo({ flow, steps: [first] }: Run): Route | null {
  if (first === undefined) return null;
  return flow === null ? { view: "job", id: first.id } : { view: "flow", id: flow };
}

type RunProps = { readonly run: Run; readonly timezone: string };

function RunHeading({ run, longest, timezone }: RunProps & { readonly longest: number }) {
  const { scheduledAt, durationMillis } = run;
  const words = `${timeIn(run.timezone ?? timezone, scheduledAt)}: ${runWord(run)}${tookText(durationMillis)}`;
  const { glyph, tone } = runTone(run);
  const to = routeTo(run);
  const bar = (
    <span className="run">
      <i style={{ height: `${((durationMillis ?? 0) / longest) * 64}px` }} />
      <span aria-hidden="true">{glyph}</span>
      <span className="hidden">{words}</span>
    </span>
  );
  return (
    <th scope="col" title={words} className={`tone-${tone}`}>
      {to === null ? bar : <Link to={to}>{bar}</Link>}
    </th>
  );
}

function StepCell({ run, name, timezone }: RunProps & { readonly name: string }) {
  const step = run.steps.find((one) => one.name === name);
  if (step === undefined) return <td />;
  const { glyph, tone } = stateTone(step);
  const attempts = step.retries === 0 ? "" : `, ${step.retries + 1} attempts`;
  const result = `${step.state}${tookText(step.durationMillis)}${attempts}`;
  const words = `${name}, ${timeIn(run.timezone ?? timezone, run.scheduledAt)}: ${result}`;
  const to: Route =
    run.flow === null ? { view: "job", id: step.id } : { view: "flow", id: run.flow, step: name };
  return (
    <td title={words} className={`tone-${tone}`}>
      <Link to={to}>
        <span aria-hidden="true">{glyph}</span>
        <span className="hidden">{words}</span>
      </Link>
    </td>
  );
}
