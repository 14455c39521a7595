import { utcTime } from "../../../lib/time/local-time.ts";
import { type HereNoteKind, namesInNote } from "../../../model/legacy/names-in-note.ts";
import { type Remark, remark } from "../../../model/notes/run-remarks.ts";
import type { ClusterView, Job } from "../../cluster-state.ts";
import { retriesOf } from "../../jobs/run-times.ts";
import { specOf } from "../../jobs/spec-of.ts";
import { lineageOf } from "../../lineage/find-lineage.ts";
import { runsBefore } from "../../runs/read-runs.ts";
import { tasksOf } from "../../runs/run-attempts.ts";
import { historyKey } from "../../runs/run-history.ts";
import type { RunResult } from "../../runs/run-result.ts";
import { hasStarted } from "../../runs/run-state.ts";
import type { ScheduledRun } from "../../runs/scheduled-run.ts";

export const fileRemarks = (view: ClusterView, result: RunResult): readonly Remark[] => [
  ...hereSteps(view, result).flatMap((step) => stepRemarks(view, step)),
  ...unmatchedRemarks(view, result),
];

/** The patterns without a match. In an array, they count only if every element lacks the same ones. */
function unmatchedRemarks(view: ClusterView, { jobs, isEmpty }: RunResult): readonly Remark[] {
  if (isEmpty) return [];
  return jobs.flatMap((job) => {
    if (job?.state !== "completed" || specOf(job.spec).artifacts.length === 0) return [];
    const [first, ...others] = tasksOf(view, job)
      .filter(({ state }) => state === "completed")
      .map(({ run }) => namesInNote(run?.detail ?? "", "unmatched"));
    if (!first || others.some((patterns) => patterns !== first)) return [];
    return remark("unmatched-artifacts", specOf(job.spec).name, first);
  });
}

/**
 * The files that a `here` array found at its start. Its later elements may have written them again, so
 * they are reported only if earlier work went wrong or is repeated.
 */
export const possibleOmissions = (view: ClusterView, result: RunResult): readonly Remark[] =>
  hereSteps(view, result).flatMap(({ job, isFollowed }) => {
    const { name, array } = specOf(job.spec);
    const older = array !== null && isFollowed && olderFiles(view, job);
    return older ? remark("unchanged-files", name, older) : [];
  });

/** In an array, only the first element can tell old files from those of the other elements. */
export function olderFiles(view: ClusterView, job: Job): string | undefined {
  const first = startedTasks(view, job).find(({ state }) => state === "completed") ?? job;
  const names = namesInNote(view.attemptsOf(first.id).at(-1)?.detail ?? "", "older");
  return names && first !== job ? `${names}, unless a later element wrote them` : names;
}

/** In the order of their starts. */
export const startedTasks = (view: ClusterView, job: Job): readonly Job[] =>
  tasksOf(view, job)
    .filter(({ run }) => run?.startedAt != null)
    .sort((a, b) => (a.run?.startedAt ?? 0) - (b.run?.startedAt ?? 0));

type HereStep = { readonly job: Job; readonly isFollowed: boolean };

/** The steps that collect artifacts from a directory of the host. */
function hereSteps(view: ClusterView, { jobs }: RunResult): readonly HereStep[] {
  const stored = jobs.filter((job) => job !== undefined);
  const collecting = stored.filter(({ spec }) => specOf(spec).here && specOf(spec).artifacts[0]);
  if (collecting.length === 0) return [];
  const firstId = (id: string): string => lineageOf(view, id).first.id;
  const after = stored.flatMap(({ spec }) => specOf(spec).after.map(({ job }) => job));
  const followed = new Set([...new Set(after)].map(firstId));
  return collecting.map((job) => ({ job, isFollowed: followed.has(firstId(job.id)) }));
}

/**
 * The matches that a step did not keep, or kept from a failed attempt. Older files count only if a step
 * follows, because a directory of dated dumps always has some.
 */
function stepRemarks(view: ClusterView, { job, isFollowed }: HereStep): readonly Remark[] {
  const { name, array } = specOf(job.spec);
  const tasks = tasksOf(view, job).filter(({ id }) => view.attemptsOf(id).at(-1)?.detail);
  const namesOf = (kind: HereNoteKind, among = tasks): string | undefined =>
    among
      .values()
      .map(({ id }) => namesInNote(view.attemptsOf(id).at(-1)?.detail ?? "", kind))
      .find(Boolean);
  const older = array === null && isFollowed && namesOf("older");
  const files = [namesOf("touched"), older].filter(Boolean).join(", ") || namesOf("unwritten");
  // A file that a failed attempt has moved in looks like an old one whose mode was changed.
  const isRerun = lineageOf(view, job.id).first.id !== job.id;
  const repeated = tasks.filter((one) => isRerun || retriesOf(view, one) > 0);
  const moved =
    namesOf("touched", repeated) ?? (!namesOf("older", repeated) && namesOf("unwritten", repeated));
  const links = namesOf("link");
  const resumed = namesOf("resumed");
  return [
    ...(resumed ? [remark("resumed-files", name, resumed)] : []),
    ...(files ? [remark(moved ? "moved-files" : "unchanged-files", name, files)] : []),
    ...(links ? [remark("unfollowed-link", name, links)] : []),
  ];
}

/**
 * Names the unchanged files of a run that has moved the cursor past the range of earlier runs. Those
 * runs may have written the files. Only the owner knows whether new files have replaced them.
 */
export function withPassedFiles(
  view: ClusterView,
  run: ScheduledRun,
  files: readonly Remark[],
): readonly Remark[] {
  const isUnchanged = ({ kind }: Remark): boolean =>
    kind === "unchanged-files" || kind === "moved-files";
  if (run.storedId === undefined || !files.some(isUnchanged)) return files;
  const since = firstUndelivered(view, run);
  if (since === undefined) return files;
  return files.map((one) =>
    isUnchanged(one) ? { ...one, kind: "passed-files", others: [utcTime(since)] } : one,
  );
}

/** The time of the earliest run since the previous cursor whose files may have missed a step. */
function firstUndelivered(view: ClusterView, run: ScheduledRun): number | undefined {
  let first: number | undefined;
  for (const earlier of runsBefore(view, historyKey(run), run.at).filter(hasStarted)) {
    if (earlier.storedId !== undefined || earlier.carry === undefined) break;
    // A run that is held only for the files of a failed attempt has run all its steps.
    const isHeld = earlier.isCursorHeld && earlier.remarks?.[0]?.kind !== "resumed-files";
    if (isHeld || earlier.state !== "completed") first = earlier.at;
  }
  return first;
}
