import type { JobSpec } from "../job-spec.ts";

/** A name that ends in `_` is a prefix, which the program completes. */
const VARIABLE = /\b(NL_RESULT_[A-Z0-9_]*[A-Z0-9])\b(=|:?[-+]|:=)?/g;

export type NamedResults = {
  readonly all: ReadonlySet<string>;
  /** Those that it also uses without an alternative, such as that of `${NAME:-0}`. */
  readonly needed: ReadonlySet<string>;
};

/** The result variables that a job's own text names, without those that it sets itself. */
export function namedResults({ entrypoint, command, env, files, stdin }: JobSpec): NamedResults {
  const contents = [stdin, ...files.map(({ content }) => content)].map((base64) => atob(base64));
  return resultsNamedIn([...entrypoint, ...command, ...contents], Object.keys(env));
}

/** `variables` are those of the job's `env`. A line that is a comment names nothing. */
export function resultsNamedIn(
  texts: readonly string[],
  variables: readonly string[],
): NamedResults {
  const text = texts.join("\n").replace(/^[ \t]*#.*/gm, "");
  const uses = [...text.matchAll(VARIABLE)].map(({ 1: name = "", 2: operator, index }) => {
    const isExpansion = text[index - 1] === "{";
    const isAssigned = operator === "=" && !isExpansion && text[index - 1] !== "$";
    return { name, isAssigned, hasAlternative: isExpansion && operator !== undefined };
  });
  const namesOf = (some: typeof uses): Set<string> => new Set(some.map(({ name }) => name));
  const own = namesOf(uses.filter((use) => use.isAssigned)).union(new Set(variables));
  return {
    all: namesOf(uses).difference(own),
    needed: namesOf(uses.filter((use) => !use.hasAlternative)).difference(own),
  };
}
