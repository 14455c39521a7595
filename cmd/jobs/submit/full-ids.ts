import type { Client } from "../../../engine/client/client.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { idOf } from "./id-of.ts";

/** Resolves the names and id prefixes in `after`: the cluster accepts only full ids. */
export async function withFullIds(
  spec: JobSpec,
  client: Pick<Client, "listJobs" | "getFlow" | "getJob">,
): Promise<JobSpec> {
  if (spec.after.length === 0) return spec;
  const after = spec.after.map(async ({ job, when }) => ({ job: await idOf(client, job), when }));
  return { ...spec, after: await Promise.all(after) };
}
