import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";

/**
 * Each known pitfall of Raft is cited by the titles of the tests that describe and detect it:
 * `git grep -w P12` finds them. The simulator's checkers also watch for P1, P6–P10, P24–P27, P36,
 * P43, P44 and P49 in every run, as `tests/mutants` verifies.
 */
const PITFALL_COUNT = 52;
/** Concerns leader leases, which nl does not use. */
const NOT_APPLICABLE = "P51";
/** The first argument of `test`, or of the function that `test.each` returns. */
const TITLE = /(?:\btest|\))\(\s*(["`])(.*?)\1,/g;

const root = join(import.meta.dir, "..");

test("every pitfall of Raft is cited by the title of a test", () => {
  const cited = new Set(
    [...new Bun.Glob("engine/**/*.test.ts").scanSync(root)]
      .flatMap((path) => [...readFileSync(join(root, path), "utf8").matchAll(TITLE)])
      .flatMap(([, , title = ""]) => title.match(/\bP\d+\b/g) ?? []),
  );
  const pitfalls = Array.from({ length: PITFALL_COUNT }, (_, at) => `P${at + 1}`);

  expect(pitfalls.filter((name) => !cited.has(name))).toEqual([NOT_APPLICABLE]);
});
