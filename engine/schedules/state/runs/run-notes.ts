import { DELIVERY_LEVEL } from "../../../model/feature-level.ts";
import type { JobId } from "../../../model/ids.ts";
import { isNullCursor } from "../../../model/jobs/carried-result.ts";
import { newestWithin } from "../../../model/limits.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { isVisibleFrom } from "../../../state/lineage/latest-runs.ts";
import { isAboutKilled, type Remark, remark } from "../../model/run-remarks.ts";
import { valueId, valueText } from "./carried-value.ts";
import { isEmptyPoll, type Steps } from "./flow-work.ts";
import { historyKey } from "./run-history.ts";
import type { ScheduledRun } from "./scheduled-run.ts";

/** These limit the size of a record. The first remarks are the most important ones. */
const [REMARKS_MAX, NAMES_MAX] = [8, 16];

const PERSISTENT_KINDS: readonly Remark["kind"][] = [
  "earlier-need",
  "partial-rerun",
  "retried-rerun",
];

export function withRemarks(run: ScheduledRun, all: readonly Remark[]): ScheduledRun {
  const remarks = all
    .filter((one, index) => index === all.findIndex((other) => isSameRemark(one, other)))
    .slice(0, REMARKS_MAX)
    .map((one) => ({ ...one, others: one.others.slice(0, NAMES_MAX) }));
  return { ...run, remarks: remarks.length === 0 ? undefined : remarks };
}

const isSameRemark = (a: Remark, b: Remark): boolean =>
  a.kind === b.kind && a.step === b.step && a.cause === b.cause;

/** What was known when the run started, and what a rerun has consumed, stay true whatever its result. */
export const startRemarks = (view: ClusterView, run: ScheduledRun): readonly Remark[] => [
  ...receivedRemarks(view, run),
  ...(run.remarks ?? []).filter(({ kind }) => PERSISTENT_KINDS.includes(kind)),
];

/** About the cursor that a run has received, whatever its outcome. */
export function receivedRemarks(view: ClusterView, run: ScheduledRun): readonly Remark[] {
  if (run.carry === undefined || run.carry.mayStore) return [];
  if (run.hasOwnValues) return [remark("shared-cursor")];
  return valueText(view, run.receivedId) === undefined ? [remark("no-cursor")] : [];
}

/** About the cursor that a run has stored. Each of these can also be intended, so none holds it. */
export function storedRemarks(
  view: ClusterView,
  run: ScheduledRun,
  { carrier, steps }: { readonly carrier: Job | undefined; readonly steps: Steps },
): readonly Remark[] {
  if (carrier === undefined || run.storedId !== valueId(carrier)) return [];
  const step = steps.find(({ settled }) => settled.full.id === carrier.id)?.name ?? run.schedule;
  const [before = "", now = ""] = [run.receivedId, run.storedId].map((id) =>
    valueText(view, id)?.trim(),
  );
  const isUnchecked = view.featureLevel < DELIVERY_LEVEL;
  const notesLines = isUnchecked && specOf(carrier.spec).resultFormat === "text";
  const hasGainedLines = notesLines && now.includes("\n") && !before.includes("\n");
  // A failed step that is the condition of another has served its purpose.
  const conditions = new Set(steps.flatMap(({ after }) => [...after.success, ...after.failure]));
  const ignored = steps.filter(
    (one, i) => one.status === "failed" && !one.isFinally && !conditions.has(i),
  );
  return [
    ...(hasGainedLines ? [remark("multi-line-cursor", step)] : []),
    ...(isUnchecked && isBlank(now) && !isBlank(before) ? [remark("blank-cursor", step)] : []),
    ...ignored.map(({ name }) => remark("allowed-failure", name)),
  ];
}

const isBlank = (value: string): boolean => value === "" || isNullCursor(value);

export function restored(
  success: ScheduledRun,
  empty: ScheduledRun,
  consumed: readonly Remark[],
): ScheduledRun {
  const { runId, state, missed, rerunId = runId } = empty;
  const others = [...(empty.replaced ?? []), { runId, state }].filter(
    (one) => one.runId !== success.runId,
  );
  const replaced = others.length === 0 ? undefined : newestWithin("replacedRuns", others);
  const remarks = [
    ...(success.remarks ?? []).filter(({ kind }) => kind !== "empty-rerun"),
    ...consumed,
  ];
  // A backfill finds its run by this remark, so it must not be cut off.
  const rerun = { ...remark("empty-rerun", "", rerunId), others: [runId, empty.flowId] };
  return withRemarks({ ...success, missed, replaced }, [
    ...remarks.slice(0, REMARKS_MAX - 1),
    rerun,
  ]);
}

/** The polls that had nothing to do when they were repeated, after a failure or after a success. */
export function emptyRepetitions(
  view: ClusterView,
  run: ScheduledRun,
  steps: Steps,
): readonly Remark[] {
  const failure = steps.some(isEmptyPoll) ? earlierFailure(view, run, steps) : undefined;
  return steps.flatMap((step) => {
    const { name, own, settled } = step;
    if (isEmptyPoll(step)) {
      const failed = wasRetried(view, settled.full.id) ? settled.full.id : failure;
      return failed === undefined ? [] : remark("empty-retry", name, failed);
    }
    const last = own.lineage.runs.findLast((one) => isVisibleFrom(own, one));
    return last?.isEmpty ? remark("empty-rerun", name, last.id) : [];
  });
}

/** Such a rerun replaces no success, so nothing else would show its first attempt. */
export const retriedReruns = (view: ClusterView, steps: Steps): readonly Remark[] =>
  steps.flatMap(({ name, own }) => {
    const last = own.lineage.runs.findLast((one) => isVisibleFrom(own, one));
    return last?.isEmpty && wasRetried(view, last.id) ? remark("retried-rerun", name, last.id) : [];
  });

/** A job of this time that failed, and whose step has not completed since. */
function earlierFailure(view: ClusterView, run: ScheduledRun, steps: Steps): JobId | undefined {
  const done = steps.filter(({ status }) => status === "completed");
  const repaired = new Set(done.flatMap(({ own }) => own.lineage.runs.map(({ id }) => id)));
  const ids = view.scheduledJobs(historyKey(run)).byTime.get(run.at) ?? [];
  return [...ids].find((id) => {
    const job = view.jobs.get(id);
    return job?.state === "failed" && !specOf(job.spec).allowFailure && !repaired.has(id);
  });
}

/** A lost attempt may have run without reporting its start. */
const wasRetried = (view: ClusterView, id: JobId): boolean =>
  view
    .attemptsOf(id)
    .slice(0, -1)
    .some(({ state }) => state !== "declined");

export function withKilled(run: ScheduledRun, killed: Remark): ScheduledRun {
  // The first remark is the reason for held work, and a backfill needs the last one.
  const others = (run.remarks ?? []).filter((one) => !isAboutKilled(one));
  const kept = others.length < REMARKS_MAX ? others : others.toSpliced(-2, 1);
  return withRemarks(run, [...kept, killed]);
}

export const listOf = (one: Remark | undefined): readonly Remark[] =>
  one === undefined ? [] : [one];
