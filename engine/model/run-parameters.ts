import type { JobSpec } from "./job-spec.ts";

export const PARAMETER_PREFIX = "NL_PARAM_";

/**
 * The parameter values of the run that a job belongs to, by name. Every step of a flow has them in
 * its environment, so retries and reruns keep them. Redact them like other environment values.
 */
export const runParameters = ({ env }: Pick<JobSpec, "env">): Readonly<Record<string, string>> =>
  Object.fromEntries(
    Object.entries(env)
      .filter(([variable]) => variable.startsWith(PARAMETER_PREFIX))
      .map(([variable, value]) => [variable.slice(PARAMETER_PREFIX.length), value]),
  );
