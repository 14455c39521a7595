import { moduleGraph } from "./import-graph.ts";
import type { Part } from "./parts.ts";
import { ROOT } from "./repository.ts";
import { isTestFile } from "./tiers.ts";

/** Whether a change to the path makes an earlier result of a part out of date. */
export type Guard = (path: string) => boolean;

/** They decide how every part is built and run. */
const OF_EVERY_PART = [
  "{bun.lock,bunfig.toml,tsconfig.json}",
  "scripts/{bun,build.ts,test-image.ts}",
  "tests/cluster/harness/janitor.ts",
  "tests/support/{preload.ts,observe.sh}",
];

const DOCUMENT_OR_FAKE = /\.md$|\/testing\//;
const TEST_CODE = /^(scripts|tests)\/|\/testing\//;

/**
 * A release part guards the paths that it names, and its own test code. Every other part guards
 * everything, because CI must pass on the final commit.
 *
 * Most parts run the whole binary, so the imports of the program cannot show what a part is for.
 * For example, the soak starts its nodes with the CLI, but exists to find leaks in the engine. A fix
 * in `cmd/schedules` therefore costs a run of CI, and one in `engine/replica` also a soak.
 */
export function guardOf(part: Part): Guard {
  if (part.guards === undefined) return () => true;
  const isNamed = anyOf(part.guards);
  const isCommon = anyOf(OF_EVERY_PART);
  const code = testCodeOf(part, isNamed);
  return (path) => isNamed(path) || isCommon(path) || code.has(path);
}

/** A directory ends with a slash, and does not cover its documents, tests and fakes. The rest are globs. */
export function matcherOf(pattern: string): Guard {
  if (pattern.endsWith("/")) {
    return (path) => path.startsWith(pattern) && !DOCUMENT_OR_FAKE.test(path) && !isTestFile(path);
  }
  const glob = new Bun.Glob(pattern);
  return (path) => glob.match(path);
}

/** What the part starts, the test code that it names, and the test code that those import. */
export function testCodeOf(part: Part, isNamed: Guard = () => false): ReadonlySet<string> {
  const { imports } = moduleGraph(ROOT);
  const started = part.kind === "files" ? part.paths() : part.words.slice(0, 1);
  const reached = new Set([
    ...started,
    ...imports.keys().filter((path) => (TEST_CODE.test(path) || isTestFile(path)) && isNamed(path)),
  ]);
  // Iterating over a set also visits what is added meanwhile.
  for (const path of reached) {
    for (const target of imports.get(path) ?? []) if (TEST_CODE.test(target)) reached.add(target);
  }
  return reached;
}

function anyOf(patterns: readonly string[]): Guard {
  const matchers = patterns.map(matcherOf);
  return (path) => matchers.some((matches) => matches(path));
}
