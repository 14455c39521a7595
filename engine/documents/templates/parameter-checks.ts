import { nearest } from "../../lib/text/nearest.ts";
import { readInterpreter } from "../../model/jobs/script-file.ts";
import type { FieldCheck } from "../checks.ts";
import { STEP_PARTS } from "../flows/each-job.ts";
import { codeAt } from "./fill-placeholders.ts";
import { type ParameterizedJob, parameterizedJobs } from "./parameterized-jobs.ts";
import { MODIFIED, PLACEHOLDER, variableOf } from "./placeholder.ts";
import { jobVariables, scanScript } from "./script-variables.ts";

type Scope = {
  readonly names: ReadonlySet<string>;
  readonly isVariable: (name: string) => boolean;
  /** The parameter that an unknown name is probably a misspelling of. */
  readonly suggest: (name: string) => string | null;
};

/** Further unknown names are not compared with the parameters. */
const SUGGESTIONS_MAX = 200;

/** Steps are visited on their own, and programs have their own syntax in the other fields. */
const SKIPPED = [...STEP_PARTS, "defaults", "description", "files", "stdin", "payload"];

/** What looks like a use of a parameter in any kind of file, but does not get its value. */
export function parameterChecks(document: unknown): readonly FieldCheck[] {
  const jobs = parameterizedJobs(document);
  const budget = { suggestions: SUGGESTIONS_MAX };
  // Steps, defaults and anchors share scripts, so any job's variable passes the check.
  const variables = new Set(jobs.flatMap(({ fields }) => [...jobVariables(fields)]));
  return jobs.flatMap((job) =>
    jobChecks(job, {
      names: job.names,
      isVariable: (name) => variables.has(name),
      suggest: (name) => (budget.suggestions-- > 0 ? nearest(name, job.names) : null),
    }),
  );
}

function jobChecks({ fields, path, isStep }: ParameterizedJob, scope: Scope): FieldCheck[] {
  const code = codeAt(fields);
  const visit = (value: unknown, field: string): readonly FieldCheck[] => {
    if (typeof value === "object" && value !== null) {
      return Object.entries(value).flatMap(([key, inner]) => visit(inner, `${field}.${key}`));
    }
    if (typeof value !== "string" || !value.includes("$")) return [];
    const isScript = field === "run" || code.get(field)?.isScript === true;
    if (!isScript && code.has(field)) return [];
    const sentences = isScript ? scriptMistakes(value, scope) : textMistakes(value, scope);
    const at = [...path, ...field.split(".")];
    return [...new Set(sentences)].map((sentence) => ({
      name: "parameter-syntax",
      sentence,
      path: at,
    }));
  };
  return Object.entries(fields)
    .filter(([field]) => !SKIPPED.includes(field) && (isStep || field !== "parameters"))
    .flatMap(([field, value]) => visit(value, field));
}

const NESTED_SCRIPT = /sh -\w{0,9}c '([^']*)'/g;
/** A test such as `[ -z "${x:-}" ]` sees the parameter, so the assignment that it guards is skipped. */
const GUARD = /-[zn] +"?\$\{(\w+):?-\}/g;
const ARITHMETIC = /\$\(\(([^)]{0,999})/g;

function scriptMistakes(script: string, scope: Scope): readonly string[] {
  if (readInterpreter(script)?.shellIndex === null) return [];
  const { references, assignments } = scanScript(script);
  const modified = [...script.matchAll(MODIFIED)];
  const defaulted = new Set(
    modified.flatMap(([start, , name]) => (start.endsWith("=") ? name : [])),
  );
  const guarded = new Set(
    script
      .matchAll(GUARD)
      .flatMap(({ 1: name = "", index }) => (index < (assignments.get(name) ?? 0) ? [name] : [])),
  );
  const isUnset = (name: string): boolean =>
    (!assignments.has(name) || guarded.has(name)) &&
    !defaulted.has(name) &&
    !scope.isVariable(name);
  const isIgnored = (name: string): boolean => scope.names.has(name) && isUnset(name);
  const captured = (pattern: RegExp, text = script): readonly string[] =>
    [...text.matchAll(pattern)].map(([, group = ""]) => group);
  const bare = [...references].map((reference) => reference.slice(1));
  const misspelt = [...references].flatMap((reference) => {
    const name = reference.slice(2);
    // The variables of an image or of the shell are usually in upper case.
    const isCandidate = /^\$\{[a-z]/.test(reference) && !scope.names.has(name) && isUnset(name);
    const close = isCandidate ? scope.suggest(name) : null;
    return close === null ? [] : `\${${name}} is not a parameter; did you mean \${${close}}?`;
  });
  const inner = [
    ...captured(ARITHMETIC).flatMap((text) => captured(/(?<![\w{])([A-Za-z]\w*)/g, text)),
    ...captured(NESTED_SCRIPT).flatMap(unsetVariables),
  ];
  return [
    ...bare.filter(isIgnored).map(bareMistake),
    ...misspelt,
    ...[...new Set(inner)]
      .filter((name) => isIgnored(name) && !script.includes(`${name}=`))
      .map((name) => `the variable ${name} is not the parameter; write $${variableOf(name)}`),
  ];
}

function unsetVariables(script: string): readonly string[] {
  const { references, assignments } = scanScript(script.replace(PLACEHOLDER, ""));
  const names = [...references].map((reference) => reference.replace(/^\$\{?/, ""));
  return names.filter((name) => !assignments.has(name));
}

function textMistakes(text: string, { names, isVariable }: Scope): readonly string[] {
  const isIgnored = (name: string): boolean => names.has(name) && !isVariable(name);
  const bare = [...text.matchAll(/\$(\w+)/g)].map(([, name = ""]) => name);
  const modified = [...text.matchAll(MODIFIED)].filter(([, , name = ""]) => isIgnored(name));
  return [
    ...bare.filter(isIgnored).map(bareMistake),
    ...modified.map(([start]) => `${start}…} stays text, because modifiers work only in scripts`),
  ];
}

const bareMistake = (name: string): string =>
  `$${name} does not get the value of the parameter; write \${${name}}`;
