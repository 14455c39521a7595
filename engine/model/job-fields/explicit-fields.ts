import type { JobSpec } from "../job-spec.ts";
import { SPEC_DEFAULTS } from "./spec-defaults.ts";

/** The fields that a cluster can have its own defaults for, by their names in `nl defaults`. */
export const DEFAULTABLE = ["image", "driver", "memory", "timeout"] as const;
export type Defaultable = (typeof DEFAULTABLE)[number];

export function hasBuiltInValue(spec: JobSpec, field: Defaultable): boolean {
  if (field === "image") return spec.image === "";
  if (field === "driver") return spec.driver === SPEC_DEFAULTS.driver;
  if (field === "timeout") return spec.timeoutMillis === SPEC_DEFAULTS.timeoutMillis;
  return spec.resources.memoryBytes === SPEC_DEFAULTS.resources.memoryBytes;
}

/** Records the fields that the user set to their built-in default, which a value cannot show. */
export function withExplicit(spec: JobSpec, isGiven: (field: Defaultable) => boolean): JobSpec {
  if (spec.here !== "") return spec;
  const explicit = DEFAULTABLE.filter(
    (field) => hasBuiltInValue(spec, field) && (spec.explicit.includes(field) || isGiven(field)),
  );
  return { ...spec, explicit };
}
