import { renameItemsSource } from "../../../engine/model/job-fields/items-from.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { findJob, type TargetFinder } from "../select/targets.ts";

/** Resolves the names and id prefixes in `after`: the cluster accepts only full ids. */
export async function withFullIds(spec: JobSpec, client: TargetFinder): Promise<JobSpec> {
  if (spec.after.length === 0) return spec;
  const pairs = spec.after.map(async ({ job }) => [job, (await findJob(client, job)).id] as const);
  const ids = new Map(await Promise.all(pairs));
  const fullId = (job: string): string => ids.get(job) ?? job;
  const after = spec.after.map(({ job, when }) => ({ job: fullId(job), when }));
  return renameItemsSource({ ...spec, after }, fullId);
}
