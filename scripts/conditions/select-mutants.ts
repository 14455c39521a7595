import { relative, resolve } from "node:path";
import { err, ok, type Result } from "../../engine/lib/result.ts";
import type { Sources } from "../testing/import-graph.ts";
import { isTestFile } from "../testing/tiers.ts";
import { findMutants, type Mutant } from "./find-mutants.ts";

/** Some lines of a file, or all lines of the files of a directory. */
type Target = { readonly paths: readonly string[]; readonly first: number; readonly last: number };

const WITH_LINES = /^(.+):(\d+)(?:-(\d+))?$/;

/** A directory does not stand for its fakes and declarations. */
const NOT_PRODUCT = /(^|\/)testing\/|\.d\.ts$/;

export const isWithin = (path: string, parent: string): boolean =>
  parent === "" || path === parent || path.startsWith(`${parent}/`);

export const pathFrom = (root: string, word: string): string => relative(root, resolve(root, word));

/** The mutants of words of the forms `DIRECTORY`, `FILE`, `FILE:LINE` and `FILE:FIRST-LAST`. */
export function selectMutants(
  root: string,
  sources: Sources,
  words: readonly string[],
): Result<readonly Mutant[], string> {
  const targets: Target[] = [];
  for (const word of words) {
    const target = parseTarget(root, sources, word);
    if (!target.ok) return target;
    targets.push(target.value);
  }
  const isWanted = (mutant: Mutant): boolean => targets.some((target) => covers(target, mutant));
  const mutants: Mutant[] = [];
  for (const path of new Set(targets.flatMap(({ paths }) => paths))) {
    const found = findMutants(path, sources.get(path) ?? "");
    if (!found.ok) return err(`${path} has a syntax error: ${found.error}`);
    mutants.push(...found.value.filter(isWanted));
  }
  const empty = words.filter((_, at) => !mutants.some((mutant) => covers(targets[at], mutant)));
  return empty.length === 0 ? ok(mutants) : err(`there is no condition in ${empty.join(", ")}`);
}

const covers = (target: Target | undefined, { path, line }: Mutant): boolean =>
  target?.paths.includes(path) === true && target.first <= line && line <= target.last;

function parseTarget(root: string, sources: Sources, word: string): Result<Target, string> {
  const [, name = word, first, last = first] = WITH_LINES.exec(word) ?? [];
  const path = pathFrom(root, name);
  const paths = modulesOf(sources, path);
  if (paths.length === 0)
    return err(`${name} is neither a TypeScript source file nor a directory that has one`);
  if (first === undefined) return ok({ paths, first: 1, last: Infinity });
  if (!sources.has(path)) return err(`${name} is a directory, so it cannot have line numbers`);
  if (Number(first) > Number(last)) return err(`the lines of ${word} must be in ascending order`);
  return ok({ paths, first: Number(first), last: Number(last) });
}

function modulesOf(sources: Sources, target: string): readonly string[] {
  return [...sources.keys()].filter(
    (path) =>
      isWithin(path, target) && !isTestFile(path) && !NOT_PRODUCT.test(path.slice(target.length)),
  );
}
