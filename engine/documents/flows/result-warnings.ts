import { resultVariable } from "../../model/jobs/variable-name.ts";
import type { Fields } from "../document-error.ts";
import { warningTexts } from "../warnings.ts";
import { mapping, STEP_PARTS } from "./each-job.ts";
import { withStepDefaults } from "./step-defaults.ts";

type Step = { readonly key: string; readonly path: string; readonly fields: Fields };

const WARNINGS_MAX = 20;

/** The fields whose text the program may expand. */
const READERS = ["run", "command", "entrypoint", "files", "stdin"];

/** A name that ends in `_` is a prefix, which the program completes. */
const VARIABLE = /\bNL_RESULT_[A-Z0-9_]*[A-Z0-9]\b/g;

/** The result variables that a step names but does not receive, in any kind of file. */
export function resultWarnings(document: unknown): readonly string[] {
  const named = ["schedules", "templates"].flatMap((part) =>
    Object.entries(mapping(mapping(document)[part])).flatMap(([name, flow]) =>
      flowWarnings(mapping(flow)).map((warning) => `${part}.${name}.${warning}`),
    ),
  );
  return [...flowWarnings(mapping(document)), ...named].slice(0, WARNINGS_MAX);
}

function flowWarnings(flow: Fields): readonly string[] {
  const steps = STEP_PARTS.flatMap((part) =>
    Object.entries(mapping(flow[part])).map(([key, step]): Step => {
      const fields = withStepDefaults(mapping(flow["defaults"]), mapping(step));
      return { key, path: `${part}.${key}`, fields };
    }),
  );
  const keys = new Set(steps.map(({ key }) => key));
  const sources = Map.groupBy(steps, ({ key, fields }) =>
    resultVariable(String(fields["name"] ?? key)),
  );
  const warnings = steps.flatMap(({ path, fields }) => {
    const after = dependencies(fields);
    // The name of a job outside the flow is not known here.
    if (!after.isSubsetOf(keys)) return [];
    return [...namedVariables(fields)].flatMap((variable) => {
      const cause = whyUnset(sources.get(variable) ?? [], after);
      const sentence = `${path}: ${variable} is not set, because ${cause}`;
      return cause === null ? [] : ({ name: "unset-result", sentence } as const);
    });
  });
  return warningTexts(warnings, { accept: flow["accept"] });
}

function dependencies({ after = [], array }: Fields): ReadonlySet<string> {
  const listed = [after].flat().map((one) => mapping(one)["job"] ?? one);
  return new Set([listed, mapping(array)["items_from"] ?? []].flat().map(String));
}

/** Without the variables that the step assigns itself. */
function namedVariables(fields: Fields): ReadonlySet<string> {
  const text = READERS.flatMap((field) => textsIn(fields[field])).join("\n");
  const matches = [...text.matchAll(VARIABLE)];
  const assigned = matches.filter(({ 0: name, index }) => text[index + name.length] === "=");
  const namesIn = (found: typeof matches): Set<string> => new Set(found.map(([name]) => name));
  return namesIn(matches).difference(namesIn(assigned));
}

const textsIn = (value: unknown): readonly string[] =>
  typeof value === "object" && value !== null
    ? Object.values(value).flatMap(textsIn)
    : [String(value)];

function whyUnset(sources: readonly Step[], after: ReadonlySet<string>): string | null {
  const [first] = sources;
  if (first === undefined) return "no step has that name";
  const listed = sources.filter(({ key }) => after.has(key));
  if (listed.length === 0) return `${first.key} is not in the step's after list; add it there`;
  // A template may supply the result.
  const hasResult = listed.some(({ fields }) => fields["result"] || fields["type"]);
  return hasResult ? null : `${listed[0]?.key} has no result; give it result: {from: stdout}`;
}
