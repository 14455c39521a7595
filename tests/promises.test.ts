import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../scripts/testing/repository.ts";
import { filesOfTier } from "../scripts/testing/tiers.ts";

/** The first argument of `test` or `describe`, or of the function that their `each` returns. */
const TITLE = /(?:\btest|\bdescribe|\))\(\s*(["`])(.*?)\1,/g;

/** Only `S3: …`, `S3 S4 …` and `(S3, …)` are citations, because S3 is also a storage protocol. */
const CITATIONS = /^S\d+(?=:)|^S\d+(?: S\d+)+|(?<=\()[SP]\d+(?:, [SP]\d+)*(?=\))/g;

const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");

test("the titles of the default tier's tests cite exactly the listed guarantees", () => {
  const cited = filesOfTier("default")
    .flatMap((path) => [...read(path).matchAll(TITLE)])
    .flatMap(([, , title = ""]) => title.match(CITATIONS) ?? [])
    .flatMap((citations) => citations.match(/S\d+/g) ?? []);
  const listed = read("tests/promises.md").match(/(?<=^\| )S\d+/gm) ?? [];

  expect([...new Set(cited)].sort()).toEqual([...listed].sort());
});
