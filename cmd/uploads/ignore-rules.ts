import type { Ignore } from "ignore";

/** The patterns of one gitignore(5) file. nl reads them itself, so that they hold with or without git. */
export type IgnoreRules = {
  /** The directory that the patterns are relative to, with a trailing slash. */
  readonly base: string;
  readonly patterns: readonly string[];
  readonly ignoreCase: boolean;
  readonly matcher: Ignore;
  readonly onlyDotfiles?: boolean;
};

/** Stands for any file name: only a pattern for everything in a directory matches it. */
const ANY_NAME = "\u0001";

/** Returns no rules for an empty text. */
export function parseIgnoreRules(text: string, base: string, ignoreCase: boolean): IgnoreRules[] {
  // Between line feeds, a CR can be part of a name, as in `Icon[\r]` for macOS.
  const lines = text.split(text.includes("\n") ? /\r?\n/ : "\r");
  return text === "" ? [] : [compile({ base, ignoreCase }, lines)];
}

/** The last file with a matching pattern decides. The rules must be `within` the parent of `path`. */
export function isIgnored(
  files: readonly IgnoreRules[],
  path: string,
  isDirectory: boolean,
): boolean {
  for (const { base, matcher, onlyDotfiles } of files.toReversed()) {
    if (onlyDotfiles && path[path.lastIndexOf("/") + 1] !== ".") continue;
    const { ignored, unignored } = matcher.test(path.slice(base.length) + (isDirectory ? "/" : ""));
    if (ignored || unignored) return ignored;
  }
  return false;
}

/**
 * The rules for the entries of a directory that is listed. A matcher ignores everything below a
 * directory that it ignores, but another file or the user can overrule it. For example, with `build`
 * in .gitignore and `!build` in a/.gitignore, a/build/x is uploaded. So the matcher gets `!/a/build/`.
 */
export function within(rules: IgnoreRules, directory: string): IgnoreRules {
  const path = directory.slice(rules.base.length);
  if (path === "" || !rules.matcher.ignores(path)) return rules;
  const parents = [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index + 1));
  const exceptions = parents.map((parent) => `!/${parent.replace(/[\\*?[]/g, "\\$&")}`);
  return { ...rules, matcher: createMatcher(rules).add(rules.matcher).add(exceptions) };
}

/** Removes each pattern that ignores every file in the directory, such as `*` or `dist/*`. */
export function withoutIgnoreAll(rules: IgnoreRules, directory: string): IgnoreRules {
  const ignoresAll = (pattern: string): boolean =>
    isIgnored([within(compile(rules, [pattern]), directory)], directory + ANY_NAME, false);
  const kept = rules.patterns.filter((pattern) => !ignoresAll(pattern));
  if (kept.length === rules.patterns.length) return rules;
  return within({ ...rules, ...compile(rules, kept) }, directory);
}

type Source = Pick<IgnoreRules, "base" | "ignoreCase">;

function compile({ base, ignoreCase }: Source, patterns: readonly string[]): IgnoreRules {
  return { base, ignoreCase, patterns, matcher: createMatcher({ base, ignoreCase }).add(patterns) };
}

function createMatcher({ ignoreCase }: Source): Ignore {
  // Most commands that import this module upload nothing.
  const ignore: typeof import("ignore") = require("ignore");
  return ignore({ ignoreCase });
}
