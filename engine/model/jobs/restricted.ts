import type { JobSpec } from "../job-spec.ts";

/**
 * Marks a job that was submitted without the admin role. It never runs under nl's own account, which
 * can read the CA key, even if its user is the owner of the node. A label, because every released
 * version stores labels unchanged (ADR: restricted jobs); the API adds it and does not show it.
 */
export const RESTRICTED_LABEL = "nl.restricted";
export const RESTRICTED_VALUE = "true";
/**
 * Also set if the job's user is an administrator with a personal worker, which then does not get it
 * (ADR-0139). Earlier releases accept no colon in a label, so their logs cannot contain it.
 */
export const LESSER_LABEL = "nl:lesser";

type Labelled = Pick<JobSpec, "labels">;

export const isRestricted = ({ labels }: Labelled): boolean =>
  labels[RESTRICTED_LABEL] === RESTRICTED_VALUE;

export const restricted = <Spec extends Labelled>(spec: Spec): Spec => ({
  ...spec,
  labels: { ...spec.labels, [RESTRICTED_LABEL]: RESTRICTED_VALUE },
});

export const isLesser = ({ labels }: Labelled): boolean =>
  labels[LESSER_LABEL] === RESTRICTED_VALUE;

export const lesser = <Spec extends Labelled>(spec: Spec): Spec =>
  restricted({ ...spec, labels: { ...spec.labels, [LESSER_LABEL]: RESTRICTED_VALUE } });

/** The spec as its user wrote it. */
export function withoutRestriction<Spec extends Labelled>(spec: Spec): Spec {
  if (!isRestricted(spec)) return spec;
  const { [RESTRICTED_LABEL]: _mark, [LESSER_LABEL]: _lesser, ...labels } = spec.labels;
  return { ...spec, labels };
}

/** The principal to compare with a node's owner: a restricted job matches no owner. */
export const privilegedPrincipal = (spec: Labelled, principal: string): string =>
  isRestricted(spec) ? "" : principal;
