import type { ClusterView, SpecRecord } from "../cluster-state.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import { fieldsOf, SPEC_FIELD } from "../jobs/spec-wire-fields.ts";
import { SCHEDULE } from "../schedules/schedule.ts";
import { TEMPLATE } from "../templates/template.ts";

const IN_DEFINITION = /"upload"\s*:\s*"([0-9a-f]{64})"/g;

/** The upload hash in canonical spec bytes, or empty. */
export function uploadOf(spec: Uint8Array): string {
  const [hash] = fieldsOf(spec, SPEC_FIELD.upload);
  return hash === undefined ? "" : new TextDecoder().decode(hash);
}

const known = new WeakMap<SpecRecord, string>();

/** Like `uploadOf`, for scans over all jobs: equal specs share one record. */
export function uploadOfRecord(spec: SpecRecord): string {
  const hash = known.get(spec) ?? uploadOf(spec.bytes);
  known.set(spec, hash);
  return hash;
}

export const uploadsOfTemplate = (definition: string): readonly string[] =>
  [...definition.matchAll(IN_DEFINITION)].map(([, hash = ""]) => hash);

export const templateUploads = (view: ClusterView): readonly string[] =>
  [...view.records(TEMPLATE).values()].flatMap(({ definition }) => uploadsOfTemplate(definition));

/** The uploads that schedules and templates reference. A job may need them at any time. */
export function pinnedUploads(view: ClusterView): Set<string> {
  const hashes = new Set<string>();
  for (const { jobs } of view.records(SCHEDULE).values()) {
    for (const { spec } of jobs) hashes.add(uploadOf(spec));
  }
  for (const hash of templateUploads(view)) hashes.add(hash);
  hashes.delete("");
  return hashes;
}

/** The pinned uploads, and the uploads of unfinished jobs. */
export function neededUploads(view: ClusterView): ReadonlySet<string> {
  const hashes = pinnedUploads(view);
  for (const job of view.jobs.values())
    if (!isJobFinished(job)) hashes.add(uploadOfRecord(job.spec));
  hashes.delete("");
  return hashes;
}
