import type { JobSpec } from "../job-spec.ts";
import { SPEC_DEFAULTS } from "./spec-defaults.ts";

/** The defaults that describe a sandbox and its limits, which a job with `here` does not have. */
const SANDBOX_FIELDS = ["image", "driver", "memory", "timeout"] as const;

/** The fields that a cluster can have its own defaults for, by their names in `nl defaults`. */
export const DEFAULTABLE = [...SANDBOX_FIELDS, "on_lost", "lost_after"] as const;
export type Defaultable = (typeof DEFAULTABLE)[number];

export function hasBuiltInValue(spec: JobSpec, field: Defaultable): boolean {
  if (field === "image") return spec.image === "";
  if (field === "driver") return spec.driver === SPEC_DEFAULTS.driver;
  if (field === "timeout") return spec.timeoutMillis === SPEC_DEFAULTS.timeoutMillis;
  if (field === "on_lost") return spec.onLost === SPEC_DEFAULTS.onLost;
  if (field === "lost_after") return spec.lostAfterMillis === SPEC_DEFAULTS.lostAfterMillis;
  return spec.resources.memoryBytes === SPEC_DEFAULTS.resources.memoryBytes;
}

/** Whether a submission leaves the field to the cluster's job defaults. */
export function acceptsDefault(spec: JobSpec, field: Defaultable): boolean {
  if (!hasBuiltInValue(spec, field)) return false;
  if (field === "on_lost") return !spec.isOnLostExplicit;
  return field === "lost_after" || (spec.here === "" && !spec.explicit.includes(field));
}

/** Records the fields that the user set to their built-in default, which a value cannot show. */
export function withExplicit(spec: JobSpec, isGiven: (field: Defaultable) => boolean): JobSpec {
  const isExplicit = (field: Defaultable): boolean =>
    hasBuiltInValue(spec, field) && (!acceptsDefault(spec, field) || isGiven(field));
  const explicit = spec.here === "" ? SANDBOX_FIELDS.filter(isExplicit) : spec.explicit;
  return { ...spec, explicit, isOnLostExplicit: isExplicit("on_lost") };
}
