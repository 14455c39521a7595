import { resultsNamedIn } from "../../model/jobs/named-results.ts";
import { resultVariable } from "../../model/jobs/variable-name.ts";
import type { FieldCheck } from "../checks.ts";
import type { Fields } from "../document-error.ts";
import { mapping, STEP_PARTS } from "./each-job.ts";
import { withStepDefaults } from "./step-defaults.ts";

type Step = {
  readonly part: string;
  readonly key: string;
  readonly own: Fields;
  /** With the flow's `defaults`. */
  readonly whole: Fields;
};

/** The result variables that a step of this flow names, but would not receive. */
export function resultChecks(flow: Fields): readonly FieldCheck[] {
  const steps = STEP_PARTS.flatMap((part) =>
    Object.entries(mapping(flow[part])).map(([key, fields]): Step => {
      const own = mapping(fields);
      return { part, key, own, whole: withStepDefaults(mapping(flow["defaults"]), own) };
    }),
  );
  const byKey = new Map(steps.map((step) => [step.key, step]));
  return steps.flatMap((step) => {
    const { all, needed } = namedBy(step);
    return [...all].flatMap((variable): FieldCheck[] => {
      const cause = whyMissing(step, { variable, isNeeded: needed.has(variable) }, byKey);
      const sentence = `${variable} would be empty, because ${cause}`;
      return cause ? [{ name: "missing-result", sentence, path: [step.part, step.key] }] : [];
    });
  });
}

/** A file in `defaults` may be a library, of which each step uses a part. */
function namedBy({ own, whole }: Step) {
  const texts = [whole["run"], whole["command"], own["entrypoint"], own["files"], own["stdin"]];
  return resultsNamedIn(textsIn(texts), Object.keys(mapping(whole["env"])));
}

const textsIn = (value: unknown): readonly string[] =>
  typeof value === "object" && value !== null
    ? Object.values(value).flatMap(textsIn)
    : [String(value)];

function whyMissing(
  step: Step,
  { variable, isNeeded }: { readonly variable: string; readonly isNeeded: boolean },
  byKey: ReadonlyMap<string, Step>,
): string | false {
  const ancestors = ancestorKeys(step, byKey);
  // The name of a job outside the flow is not known here.
  if (!ancestors.isSubsetOf(byKey)) return false;
  const sources = [...byKey.values()].filter(
    ({ key, whole }) => resultVariable(String(whole["name"] ?? key)) === variable,
  );
  const earlier = sources.filter(({ key }) => ancestors.has(key));
  // A template may supply the result.
  if (earlier.some(({ whole }) => whole["result"] || whole["type"])) return false;
  if (earlier[0]) return `${earlier[0].key} has no result; give it result: {from: stdout}`;
  const other = sources.find((one) => one !== step);
  if (other) return `${step.key} does not come after ${other.key}; add that to its after list`;
  return isNeeded && "no earlier step has that name";
}

function ancestorKeys(step: Step, byKey: ReadonlyMap<string, Step>): ReadonlySet<string> {
  const keys = new Set(dependencyKeys(step.whole));
  // The loop also visits what it adds.
  for (const key of keys)
    for (const next of dependencyKeys(byKey.get(key)?.whole ?? {})) keys.add(next);
  return keys;
}

function dependencyKeys({ after, array }: Fields): readonly string[] {
  const listed = [after ?? []].flat().map((one) => mapping(one)["job"] ?? one);
  return [listed, mapping(array)["items_from"] ?? []].flat().map(String);
}
