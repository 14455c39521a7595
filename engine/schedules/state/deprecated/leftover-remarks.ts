import { hasHerePatterns } from "../../../model/deprecated/has-here-patterns.ts";
import { type GroupKind, listedNames } from "../../../model/files/file-report.ts";
import type { JobId } from "../../../model/ids.ts";
import { namesInNote } from "../../../model/legacy/names-in-note.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { lineageOf } from "../../../state/lineage/find-lineage.ts";
import { type Remark, type RemarkKind, remark } from "../../model/run-remarks.ts";
import { tasksOf } from "../runs/run-attempts.ts";
import type { RunResult } from "../runs/run-result.ts";

/** The most important first. */
const GROUPS: ReadonlyMap<RemarkKind, GroupKind> = new Map([
  ["omitted-leftovers", "omitted"],
  ["resumed-leftovers", "resumed"],
  ["earlier-files", "earlier"],
  ["touched-files", "touched"],
]);

export const raisesAlert = ({ kind }: Remark): boolean =>
  kind === "omitted-leftovers" || kind === "resumed-leftovers";

/**
 * The leftovers that a later step has received or missed, where `resumes` does not declare that
 * (ADR-0133). A remark has the job's id instead of the names, which only the job's report stores.
 */
export function leftoverRemarks(view: ClusterView, { jobs }: RunResult): readonly Remark[] {
  const steps = followedSteps(
    view,
    jobs.filter((job) => job !== undefined),
  );
  return [...GROUPS].flatMap(([kind, group]) =>
    steps.flatMap((job) => {
      const { name, resumes } = specOf(job.spec);
      if (resumes !== undefined && group !== "touched") return [];
      const task = tasksOf(view, job).find(
        ({ id, state }) => state === "completed" && namesIn(view, id, group) !== undefined,
      );
      return task === undefined ? [] : remark(kind, name, task.id);
    }),
  );
}

/** The files that a remark is about, while its job is stored. Only for a caller that may list them. */
export function filesOfRemark(view: ClusterView, { kind, cause }: Remark): string | undefined {
  const group = GROUPS.get(kind);
  return group && namesIn(view, cause as JobId, group);
}

/** Like `filesOfRemark`, for the alert about a job. */
export const leftoversOf = (view: ClusterView, jobId: JobId): string =>
  (["omitted", "resumed"] as const).flatMap((kind) => namesIn(view, jobId, kind) ?? []).join(", ");

/** A `finally` step does not count as following. */
function followedSteps(view: ClusterView, jobs: readonly Job[]): readonly Job[] {
  const collecting = jobs.filter(({ spec }) => hasHerePatterns(specOf(spec)));
  if (collecting.length === 0) return [];
  const firstId = (id: string): string => lineageOf(view, id).first.id;
  const after = jobs
    .filter(({ spec, state }) => !specOf(spec).isFinally && state !== "cancelled")
    .flatMap(({ spec }) => specOf(spec).after.map(({ job }) => job));
  const followed = new Set([...new Set(after)].map(firstId));
  return collecting.filter(({ id }) => followed.has(firstId(id)));
}

function namesIn(view: ClusterView, jobId: JobId, kind: GroupKind): string | undefined {
  const { fileReport, detail = "" } = view.attemptsOf(jobId).at(-1) ?? {};
  if (fileReport === undefined)
    return kind === "resumed" || kind === "touched" ? namesInNote(detail, kind) : undefined;
  const group = fileReport.groups.find((one) => one.kind === kind);
  return group && listedNames(group);
}
