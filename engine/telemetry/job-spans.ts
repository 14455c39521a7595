import type { JobSpec } from "../model/job-spec.ts";
import { parseTraceParent, spanIdOf, TRACE_VARIABLE, traceIdOf } from "../model/jobs/trace-ids.ts";
import type { Attempt, Job } from "../state/cluster-state.ts";

/** A span, and the node on which it ran. */
export type Span = {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId: string;
  readonly name: string;
  readonly nodeId: string;
  readonly startMillis: number;
  readonly endMillis: number;
  readonly isError: boolean;
  readonly attributes: Readonly<Record<string, string | number>>;
};

type Ended = {
  readonly job: Job;
  readonly attempts: readonly Attempt[];
  readonly spec: Pick<JobSpec, "name" | "env">;
  /** The leader that committed the job's result. */
  readonly leaderId: string;
};

/**
 * Builds the trace of a finished job from the replicated state, from submission to exit: the wait
 * for a node, and each attempt's startup and run time.
 */
export function spansOf({ job, attempts, spec, leaderId }: Ended): readonly Span[] {
  const traceId = traceIdOf(job.id, spec.env);
  const endMillis = job.run?.finishedAt ?? job.submittedAt;
  const whole: Span = {
    traceId,
    spanId: spanIdOf(job.id),
    name: "job",
    nodeId: leaderId,
    parentSpanId: parseTraceParent(spec.env[TRACE_VARIABLE])?.spanId ?? "",
    startMillis: job.submittedAt,
    endMillis,
    isError: job.state === "failed",
    attributes: {
      "nl.job.id": job.id,
      "nl.job.name": spec.name,
      "nl.job.state": job.state,
      "nl.job.by": job.principal,
      ...(job.run?.exitCode == null ? {} : { "nl.job.exit_code": job.run.exitCode }),
    },
  };
  const [first] = attempts;
  const placedAt = first?.assignedAt ?? endMillis;
  const waiting = child(whole, { name: "place", from: job.submittedAt, to: placedAt });
  return [whole, waiting, ...attempts.flatMap((attempt) => attemptSpans(whole, attempt))];
}

type Stretch = { readonly name: string; readonly from: number; readonly to: number };

const child = (parent: Span, { name, from, to }: Stretch): Span => ({
  ...parent,
  spanId: spanIdOf(`${parent.spanId} ${name}`),
  parentSpanId: parent.spanId,
  name,
  startMillis: from,
  endMillis: Math.max(from, to),
  isError: false,
  attributes: {},
});

/** An attempt's span ID is the one passed to its program in the environment. */
function attemptSpans(whole: Span, attempt: Attempt): readonly Span[] {
  const { id, number, nodeId, cause, end, assignedAt, startedAt } = attempt;
  const endedAt = attempt.finishedAt ?? whole.endMillis;
  const span: Span = {
    ...child(whole, { name: "attempt", from: assignedAt, to: endedAt }),
    spanId: spanIdOf(id),
    nodeId,
    isError: end !== null && attempt.exitCode !== 0,
    attributes: { "nl.attempt": number, "nl.attempt.cause": cause, "nl.attempt.end": end ?? "" },
  };
  const start = child(span, { name: "start", from: assignedAt, to: startedAt ?? endedAt });
  if (startedAt === null) return [span, start];
  return [span, start, child(span, { name: "run", from: startedAt, to: endedAt })];
}
