import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";

/** Concerns leader leases, which nl does not use. */
const NOT_APPLICABLE = "P51";
/** The first argument of `test`, or of the function that `test.each` returns. */
const TITLE = /(?:\btest|\))\(\s*(["`])(.*?)\1,/g;

const root = join(import.meta.dir, "..");

test("the titles of tests cite exactly the listed pitfalls of Raft", () => {
  const cited = new Set(
    [...new Bun.Glob("engine/**/*.test.ts").scanSync(root)]
      .flatMap((path) => [...readFileSync(join(root, path), "utf8").matchAll(TITLE)])
      .flatMap(([, , title = ""]) => title.match(/\bP\d+\b/g) ?? []),
  );
  const list = readFileSync(join(root, "engine/raft/PITFALLS.md"), "utf8");

  expect(new Set(list.match(/(?<=^\| )P\d+/gm))).toEqual(new Set([...cited, NOT_APPLICABLE]));
});
