import { useRef } from "react";
import type { FlowStep } from "../../../client/client.ts";
import type { FlowDetail, FlowRecord } from "../../../records/flow-schema.ts";
import {
  flowCounts,
  flowMark,
  orderText,
  type StepRow,
  scheduledFor,
  stepRows,
} from "../../view/flow-steps.ts";
import { stateTone } from "../../view/job-rows.ts";
import type { Model } from "../../view/model.ts";
import { cancelFlow, rerunFlow } from "../actions.ts";
import type { Question } from "../parts/confirm.tsx";
import { Edges } from "../parts/edges.tsx";
import { Link } from "../parts/link.tsx";
import { jobOf } from "../records.ts";
import { sentenceOf } from "../request.ts";
import { relativeTime } from "../times.ts";
import { useRequest } from "../use-request.ts";

type FlowPageProps = {
  readonly model: Model;
  readonly id: string;
  readonly now: number;
  readonly onAsk: (question: Question) => void;
};

/** A flow's jobs in columns, each to the right of its dependencies. */
export function FlowPage({ model, id, now, onAsk }: FlowPageProps) {
  const { flow, steps, problem } = useFlow(id, model);
  const box = useRef<HTMLOListElement>(null);
  if (flow === null) {
    return (
      <>
        <h1>Flow {id}</h1>
        <p className="empty">{problem === null ? "Loading …" : sentenceOf(problem)}</p>
      </>
    );
  }
  const rows = stepRows(steps, now);
  const stages = Array.from({ length: Math.max(...rows.map(({ depth }) => depth + 1)) }, (_, at) =>
    rows.filter(({ depth }) => depth === at),
  );
  const { glyph, tone } = stateTone(flow);
  return (
    <>
      <header className="title">
        <h1>{flow.name}</h1>
        <span className={`tone-${tone}`}>
          <span aria-hidden="true">{glyph}</span> {flow.state}
        </span>
        <span className="muted">{flowCounts(flow)}</span>
        <span className="actions">
          <FlowActions flow={flow} steps={steps} onAsk={onAsk} />
        </span>
      </header>
      <p className="muted">
        <span className="id">{flow.id}</span> {relativeTime(Date.parse(flow.submittedAt), now)} by{" "}
        {flow.schedule === "" ? flow.by.replace(/^user\//, "") : `schedule ${flow.schedule}`}
        {scheduledFor(steps)}
      </p>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reached by keyboard */}
      <section className="wide" aria-label="Steps in dependency order" tabIndex={0}>
        <ol className="stages" ref={box}>
          {stages.map((stage) => (
            <li key={stage[0]?.name}>
              <ul>
                {stage.map((step) => (
                  <Step key={step.name} step={step} />
                ))}
              </ul>
            </li>
          ))}
          <Edges box={box} steps={rows} />
        </ol>
      </section>
    </>
  );
}

type ActionsProps = Pick<FlowPageProps, "onAsk"> & {
  readonly flow: FlowRecord;
  readonly steps: readonly FlowStep[];
};

function FlowActions({ flow: { id, name, state }, steps, onAsk }: ActionsProps) {
  const open = steps.flatMap(({ job, isFinally }) =>
    job === undefined || job.finishedAt > 0 || isFinally ? [] : [job.id],
  );
  if (state === "running") {
    // Only finally steps may be left, and a cancellation of the flow does not stop them.
    return open.length === 0 ? null : (
      <button type="button" onClick={() => onAsk(cancelFlow({ id, name, jobs: open }))}>
        Cancel
      </button>
    );
  }
  return (
    <>
      {state === "completed" ? null : (
        <button type="button" onClick={() => void rerunFlow(id, true)}>
          Rerun failed jobs
        </button>
      )}
      <button type="button" onClick={() => void rerunFlow(id, false)}>
        Rerun
      </button>
    </>
  );
}

function Step({ step }: { readonly step: StepRow }) {
  const { job, name, glyph, tone, facts, after } = step;
  const [state = "", ...others] = facts;
  return (
    <li data-step={name} className={`edge-${tone}`}>
      {job === null ? <b>{name}</b> : <Link to={{ view: "job", id: job.id }}>{name}</Link>}
      <span className={`tone-${tone}`}>
        <span aria-hidden="true">{glyph}</span> {state}
      </span>
      <small className="muted">{others.join(" · ")}</small>
      <small className="muted after">{orderText(after)}</small>
    </li>
  );
}

/** Loads the flow, and reloads it when one of its jobs changes. */
function useFlow(id: string, { jobs }: Model) {
  const known = [...jobs.values()].filter(({ flow }) => flow === id);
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
    job: job === null ? undefined : jobOf(job),
  }));
  return { flow: value?.flow ?? null, steps, problem };
}
