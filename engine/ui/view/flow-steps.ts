import type { FlowInfo, FlowStep, Job } from "../../client/client.ts";
import { cleanLine, clip } from "../../lib/text/clean-text.ts";
import { formatDuration } from "../../lib/time/format-duration.ts";
import { awaitsApproval } from "../../model/jobs/approval.ts";
import { qualifier } from "../../schedules/model-outcomes.ts";
import { cellWidth, fit, fitRight, type Tone } from "./format.ts";
import { approvalText, stateText, stateTone } from "./job-rows.ts";
import type { Qualified } from "./runs/run-outcome.ts";
import { runTone } from "./runs/run-text.ts";

/** A flow step as all interfaces display it. */
export type StepRow = {
  readonly job: Job | null;
  /** Depth in the dependency graph. A step is listed below its dependencies. */
  readonly depth: number;
  readonly name: string;
  readonly glyph: string;
  readonly tone: Tone;
  /** State, duration and node. */
  readonly facts: readonly string[];
  /** The duration among the facts, and those after the node. */
  readonly took: string;
  readonly notes: readonly string[];
  readonly after: readonly string[];
};

export function stepRows(steps: readonly FlowStep[], now: number): readonly StepRow[] {
  const depths = new Map<string, number>();
  let finallyDepth = 0;
  for (const { name, after, isFinally } of steps) {
    const below = after.map((before) => (depths.get(before) ?? -1) + 1);
    const depth = Math.max(isFinally ? finallyDepth : 0, ...below);
    depths.set(name, depth);
    if (!isFinally) finallyDepth = Math.max(finallyDepth, depth + 1);
  }
  return steps.map((step) => ({
    job: step.job ?? null,
    depth: depths.get(step.name) ?? 0,
    name: cleanLine(step.name),
    ...stepTone(step),
    ...stepFacts(step, now),
    after: step.after.map(cleanLine),
  }));
}

/** Formats one line per step, aligned in columns. */
export function stepTexts(rows: readonly StepRow[]): readonly string[] {
  const names = rows.map(({ depth, name }) => "  ".repeat(depth) + name);
  const width = Math.min(NAME_MAX, Math.max(0, ...names.map(cellWidth)));
  const widest = (texts: readonly string[]): number => Math.max(0, ...texts.map(cellWidth));
  const stateWidth = Math.max(STATE_WIDTH, widest(rows.map(({ facts }) => facts[0] ?? "")));
  const tookWidth = widest(rows.map(({ took }) => took));
  const nodeWidth = widest(rows.map(({ job }) => job?.nodeId ?? ""));
  return rows.map(({ job, glyph, facts: [state = ""], took, notes, after }, at) =>
    [
      `${glyph} ${fit(names[at] ?? "", width)}`,
      job?.id ?? "",
      fit(state, stateWidth),
      fitRight(took, tookWidth),
      fit(job?.nodeId ?? "", nodeWidth),
      ...notes,
      orderText(after),
    ]
      .filter((cell) => cell !== "")
      .join("  ")
      .trimEnd(),
  );
}

export const orderText = (after: readonly string[]): string =>
  after.length === 0 ? "" : `after ${after.join(", ")}`;

const NAME_MAX = 32;
const DESCRIPTION_MAX = 80;
/** "running 137/200" */
const STATE_WIDTH = 15;

function stepTone({ job, outOfDate }: FlowStep): Pick<StepRow, "glyph" | "tone"> {
  if (job === undefined) return { glyph: "·", tone: "muted" };
  return outOfDate === undefined ? stateTone(job) : { glyph: "!", tone: "warn" };
}

/** `out of date: extract has changed since it ran`; empty for a step that is up to date. */
export function outOfDateText(outOfDate: FlowStep["outOfDate"]): string {
  if (outOfDate === undefined) return "";
  const { becauseOf, wasForced } = outOfDate;
  const names = cleanLine(becauseOf.join(", "));
  return wasForced
    ? `out of date: it ran before ${names} had completed`
    : `out of date: ${names} ${becauseOf.length === 1 ? "has" : "have"} changed since it ran`;
}

function stepFacts(
  { job, isFinally, allowFailure, outOfDate }: FlowStep,
  now: number,
): Pick<StepRow, "facts" | "took" | "notes"> {
  if (job === undefined) return { facts: [""], took: "", notes: [] };
  const { startedAt, finishedAt, nodeId, state, reason, elements } = job;
  // The detail would repeat the row, which shows an array's progress and a step's dependencies.
  const isRedundant = (elements !== undefined && reason !== "skipped") || reason === "dependency";
  const detail = isRedundant ? "" : cleanLine(job.detail);
  const took = startedAt === 0 ? "" : formatDuration((finishedAt || now) - startedAt);
  const words = reason === "blocked" && !awaitsApproval(job) ? state : stateText(job);
  const allowed = allowFailure && state === "failed" ? "allowed to fail" : "";
  const role = isFinally ? "finally" : "";
  const description = clip(cleanLine(job.spec?.description.trim() ?? ""), DESCRIPTION_MAX);
  const notes = [
    outOfDateText(outOfDate),
    detail,
    waitText(job),
    approvalText(job),
    allowed,
    role,
    description,
  ].filter((part) => part !== "");
  return { facts: [words, ...[took, nodeId].filter((part) => part !== ""), ...notes], took, notes };
}

/** The row already shows what a blocked or held step waits for. */
const waitText = ({ state, reason, waitingFor }: Job): string =>
  state === "assigned" || (state === "pending" && reason === "queued") ? cleanLine(waitingFor) : "";

/** A flow's state in a list. The result of a run that has a newer one no longer counts. */
export function flowState(
  flow: Qualified & {
    readonly state: string;
    readonly newerRun?: string | undefined;
  },
) {
  if (flow.newerRun === undefined) return { ...runTone(flow), word: qualifier(flow) ?? flow.state };
  return { glyph: "↻", tone: "muted", word: "replaced" } as const;
}

/** `3 completed, 1 running`, and `(1 out of date)` or `(timed out)` if that applies. */
export function flowCounts(flow: Pick<FlowInfo, "counts" | "timedOut" | "outOfDateSteps">): string {
  const { counts, timedOut, outOfDateSteps } = flow;
  const states = Object.entries(counts).map(([word, count]) => `${count} ${word}`);
  const stale = outOfDateSteps ? ` (${outOfDateSteps} out of date)` : "";
  return `${states.join(", ")}${stale}${timedOut ? " (timed out)" : ""}`;
}

/** A fingerprint that changes when any step changes, which triggers a reload of the flow. */
export const flowMark = (
  steps: readonly Pick<FlowStep, "job">[],
  jobs: ReadonlyMap<string, Job>,
): string =>
  steps
    .map(({ job }) => {
      const row = job && jobs.get(job.id);
      return row && `${stateText(row)} ${row.nodeId} ${row.startedAt} ${row.newerRun}`;
    })
    .join();
