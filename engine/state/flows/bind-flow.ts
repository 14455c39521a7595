import { orderByNeeds } from "../../lib/order-by-needs.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { isJobId, type JobId } from "../../model/ids.ts";
import { renameItemsSource } from "../../model/job-fields/items-from.ts";
import { type JobSpec, secretsOf } from "../../model/job-spec.ts";
import { elementId } from "../jobs/element-id.ts";
import type { RerunCause } from "../jobs/rerun-fields.ts";
import { encodeSpec } from "../jobs/spec-codec.ts";
import type { SubmittedFlow } from "./submitted-flow.ts";

export type NamedSpec = {
  readonly name: string;
  readonly spec: JobSpec;
  /** The job that this one reruns. */
  readonly rerunOf?: JobId;
  readonly rerunCause?: RerunCause;
};

export type UnboundFlow = {
  readonly flowId: string;
  readonly name: string;
  readonly jobs: readonly NamedSpec[];
};

export type FlowError =
  | { readonly kind: "twice"; readonly name: string }
  | { readonly kind: "unknown"; readonly name: string; readonly after: string }
  | { readonly kind: "after-finally"; readonly name: string; readonly after: string }
  /** Each job depends on the next, and the last on the first. */
  | { readonly kind: "cycle"; readonly path: readonly string[] };

/**
 * Derives each job's id from the flow's id and sorts the jobs topologically. Names in `after`
 * become ids; any other value must be the id of a job outside the flow.
 */
export function bindFlow({ flowId, name, jobs }: UnboundFlow): Result<SubmittedFlow, FlowError> {
  const ordered = orderFlow(jobs);
  if (!ordered.ok) return ordered;
  const ids = new Map(jobs.map((job, i) => [job.name, elementId(flowId, i)]));
  const bound: SubmittedFlow["jobs"][number][] = [];
  for (const { name: member, spec, ...rerun } of ordered.value) {
    const after = spec.after.map(({ job, when }) => ({ job: ids.get(job) ?? job, when }));
    const jobId = ids.get(member) ?? elementId(flowId, 0);
    const secrets = secretsOf(spec);
    const withIds = renameItemsSource({ ...spec, after }, (job) => ids.get(job) ?? job);
    const submitted = { name: member, jobId, spec: encodeSpec(withIds), ...rerun };
    bound.push(secrets.length === 0 ? submitted : { ...submitted, secrets });
  }
  return ok({ flowId, name, jobs: bound });
}

/** Sorts the jobs topologically, and finds every error for which they cannot be bound. */
export function orderFlow(jobs: readonly NamedSpec[]): Result<readonly NamedSpec[], FlowError> {
  const names = new Set<string>();
  for (const { name } of jobs) {
    if (names.has(name)) return err({ kind: "twice", name });
    names.add(name);
  }
  const early = afterFinally(jobs);
  if (early !== null) return err(early);
  const ordered = inOrder(jobs);
  if (!ordered.ok) return ordered;
  for (const { name, spec } of ordered.value) {
    const unknown = spec.after.find(({ job }) => !names.has(job) && !isJobId(job));
    if (unknown !== undefined) return err({ kind: "unknown", name, after: unknown.job });
  }
  return ordered;
}

/** The two steps would wait for each other. */
function afterFinally(jobs: readonly NamedSpec[]): FlowError | null {
  const last = new Set(jobs.filter(({ spec }) => spec.isFinally).map(({ name }) => name));
  for (const { name, spec } of jobs) {
    const after = spec.isFinally ? undefined : spec.after.find(({ job }) => last.has(job));
    if (after !== undefined) return { kind: "after-finally", name, after: after.job };
  }
  return null;
}

type Ordered = { readonly name: string; readonly spec: Pick<JobSpec, "after" | "isFinally"> };

/** Keeps the given order, except that a job moves after its dependencies and `finally` last. */
export function inOrder<Node extends Ordered>(
  jobs: readonly Node[],
): Result<readonly Node[], FlowError> {
  const byName = new Map(jobs.map((job) => [job.name, job]));
  const finallyLast = jobs.toSorted((a, b) => Number(a.spec.isFinally) - Number(b.spec.isFinally));
  const ordered = orderByNeeds(
    finallyLast.map(({ name }) => name),
    (name) => byName.get(name)?.spec.after.map(({ job }) => job),
  );
  if (!ordered.ok) return err({ kind: "cycle", path: ordered.error });
  return ok(ordered.value.flatMap((name) => byName.get(name) ?? []));
}
