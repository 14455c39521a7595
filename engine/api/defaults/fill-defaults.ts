import { validateSpec } from "../../documents/jobs/spec-rules.ts";
import type { JobId } from "../../model/ids.ts";
import { acceptsDefault, type Defaultable } from "../../model/job-fields/explicit-fields.ts";
import { DRIVERS, type JobSpec, ON_LOST } from "../../model/job-spec.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import {
  CLUSTER_DEFAULTS,
  type DefaultValues,
  JOB_DEFAULTS,
  NO_DEFAULTS,
} from "../../state/defaults/job-defaults.ts";
import { specOf } from "../../state/jobs/spec-of.ts";

/**
 * The defaults for a submission. If they changed after a job with its id was created, they are that
 * job's values, so that a repeated submission is still recognized.
 */
export function defaultsFor(view: ClusterView, jobId?: JobId): DefaultValues {
  const current = view.records(JOB_DEFAULTS).get(CLUSTER_DEFAULTS);
  if (current === undefined) return NO_DEFAULTS;
  const job = jobId === undefined ? undefined : view.jobs.get(jobId);
  if (job === undefined || job.submittedAt > current.updatedAt) return current;
  const spec = specOf(job.spec);
  return { ...spec, memoryBytes: spec.submittedMemoryBytes || spec.resources.memoryBytes };
}

/**
 * The spec to store. A default that conflicts with the job's own fields, such as an image with
 * `driver: process`, is left out. A job with `here` has no limits unless it sets them.
 */
export function fillDefaults(submitted: JobSpec, defaults: DefaultValues): JobSpec {
  let spec: JobSpec = { ...submitted, explicit: [], isOnLostExplicit: false };
  for (const [field, change] of changesOf(submitted, defaults)) {
    if (!acceptsDefault(submitted, field)) continue;
    if (change.driver === "process" && needsContainer(spec)) continue;
    if (change.onLost === "wait" && submitted.lostAfterMillis > 0) continue;
    const changed = validateSpec({ ...spec, ...change });
    if (changed.ok) spec = changed.value;
  }
  return spec;
}

/** Such a job is valid with any driver, but a process sandbox rejects it when it starts. */
const needsContainer = ({ devices, user }: JobSpec): boolean =>
  devices.length > 0 || !/^(?:[1-9][\d:]*|nobody)?$/.test(user);

/** What each default that is set changes in a spec. */
export function* changesOf(
  { resources }: JobSpec,
  {
    image,
    driver: name,
    memoryBytes,
    timeoutMillis,
    onLost: action,
    lostAfterMillis,
  }: DefaultValues,
): Generator<readonly [Defaultable, Partial<JobSpec>]> {
  const driver = DRIVERS.find((one) => one === name);
  if (driver !== undefined) yield ["driver", { driver }];
  if (image !== "") yield ["image", { image }];
  if (memoryBytes > 0) yield ["memory", { resources: { ...resources, memoryBytes } }];
  if (timeoutMillis > 0) yield ["timeout", { timeoutMillis }];
  const onLost = ON_LOST.find((one) => one === action);
  if (onLost !== undefined) yield ["on_lost", { onLost }];
  if (lostAfterMillis > 0) yield ["lost_after", { lostAfterMillis }];
}
