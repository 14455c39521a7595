import { validateSpec } from "../../documents/jobs/spec-rules.ts";
import type { JobId } from "../../model/ids.ts";
import {
  acceptsDefault,
  type Defaultable,
  hasBuiltInValue,
} from "../../model/job-fields/explicit-fields.ts";
import { DRIVERS, type JobSpec, ON_LOST } from "../../model/job-spec.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import {
  CLUSTER_DEFAULTS,
  type DefaultValues,
  JOB_DEFAULTS,
  NO_DEFAULTS,
} from "../../state/defaults/job-defaults.ts";
import { specOf } from "../../state/jobs/spec-of.ts";

export type SubmissionDefaults = DefaultValues & {
  /** A job with this id exists, and was stored without its `explicit` timeout. */
  readonly dropsExplicit?: boolean;
  /** The same for `isOnLostExplicit`. */
  readonly dropsOnLost?: boolean;
};

/** Which choices of a built-in default the stored spec still shows. */
export type KeptChoices = { readonly timeout: boolean; readonly onLost: boolean };

/**
 * The defaults for a submission. If they changed after a job with its id was created, they are that
 * job's values, so that a repeated submission is still recognized.
 */
export function defaultsFor(view: ClusterView, jobId?: JobId): SubmissionDefaults {
  const current = view.records(JOB_DEFAULTS).get(CLUSTER_DEFAULTS);
  const job = jobId === undefined ? undefined : view.jobs.get(jobId);
  if (job === undefined) return current ?? NO_DEFAULTS;
  const spec = specOf(job.spec);
  const drops = { dropsExplicit: spec.explicit.length === 0, dropsOnLost: !spec.isOnLostExplicit };
  if (current === undefined || job.submittedAt > current.updatedAt) {
    return { ...(current ?? NO_DEFAULTS), ...drops };
  }
  const memoryBytes = spec.submittedMemoryBytes || spec.resources.memoryBytes;
  return { ...spec, memoryBytes, ...drops };
}

/**
 * The spec to store. A default that conflicts with the job's own fields, such as an image with
 * `driver: process`, is left out. A job with `here` has no limits unless it sets them.
 * A timeout that was set to the built-in default counts on temporary workers, and a chosen
 * `on_lost: rerun` also applies without a sandbox.
 */
export function fillDefaults(
  submitted: JobSpec,
  defaults: DefaultValues,
  kept: KeptChoices,
): JobSpec {
  const explicit = kept.timeout ? explicitTimeout(submitted) : [];
  let spec: JobSpec = { ...submitted, explicit };
  for (const [field, change] of changesOf(submitted, defaults)) {
    if (!acceptsDefault(submitted, field)) continue;
    if (change.driver === "process" && needsContainer(spec)) continue;
    if (change.onLost === "wait" && submitted.lostAfterMillis > 0) continue;
    const changed = validateSpec({ ...spec, ...change });
    if (changed.ok) spec = changed.value;
  }
  return { ...spec, isOnLostExplicit: isRerunChosen(spec, defaults, kept) };
}

const isRerunChosen = (spec: JobSpec, defaults: DefaultValues, kept: KeptChoices): boolean =>
  kept.onLost && spec.onLost === "rerun" && (spec.isOnLostExplicit || defaults.onLost === "rerun");

const explicitTimeout = (spec: JobSpec): readonly string[] =>
  spec.explicit.includes("timeout") && hasBuiltInValue(spec, "timeout") ? ["timeout"] : [];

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
