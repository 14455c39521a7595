import { type NlError, nlError } from "../error-code.ts";
import type { JobSpec } from "../job-spec.ts";
import { TYPE_LABEL } from "./template-labels.ts";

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

/**
 * The parameter values of a flow. A step that runs a template also has the template's, which may
 * have the same names, so the steps with the fewest values decide.
 */
export function flowParameters(
  specs: readonly Pick<JobSpec, "env" | "labels">[],
): Readonly<Record<string, string>> {
  const all = specs.map((spec) => {
    const values = Object.entries(runParameters(spec));
    return { values, rank: 2 * values.length + Number(TYPE_LABEL in spec.labels) };
  });
  const [first] = all.sort((a, b) => a.rank - b.rank);
  const isShared = (name: string): boolean =>
    specs.every(({ env }) => `${PARAMETER_PREFIX}${name}` in env);
  return Object.fromEntries((first?.values ?? []).filter(([name]) => isShared(name)));
}

export const parametersUnknown = ({ name }: { readonly name: string }): NlError =>
  nlError(
    "expired",
    `the jobs of flow ${name} have expired, and with them its parameter values`,
    "submit the flow again",
  );
