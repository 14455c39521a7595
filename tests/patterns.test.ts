import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { isSuperlinear } from "./support/cost-growth.ts";

/** Stored text reaches patterns that no request reaches at once, also in other users' clients. */

const ROOT = join(import.meta.dir, "..");
const LENGTH = 4_800;
const UNITS = [" ", "\n", "1", "a", "/", ".", "-", ",", "${", "\\"];
const LITERAL =
  /(?:^|[(=,:![|&?>]|return) *\/(?![*/])((?:\\.|\[(?:\\.|[^\]\\\n])*\]|[^/\\[\n])+)\/([dgimsuvy]*)(?=[.,;)\]]|$)/gm;

/** The code that reads other users' text. */
const DIRECTORIES = ["engine", "tui", "cmd/print"];

/** Their patterns read only text of a checked length, numbers or the manual. */
const EXEMPT = [
  "engine/documents/durations.ts",
  "engine/documents/quoted-line.ts",
  "engine/lib/text/markdown.ts",
  "engine/ui/view/format.ts",
];

const isSlow = (pattern: RegExp, unit: string): Promise<boolean> =>
  isSuperlinear((length) => {
    const text = `1${unit.repeat(length / unit.length)}\0\n\0`;
    return () => text.replace(pattern, "");
  }, LENGTH);

test("a quadratic pattern is detected, and its linear form is not", async () => {
  expect(await isSlow(/\s*,/g, " ")).toBe(true);
  expect(await isSlow(/\s+,?/g, " ")).toBe(false);
});

function repeatingPatterns(path: string): readonly RegExp[] {
  const code = readFileSync(join(ROOT, path), "utf8").replaceAll(/^ *(?:\*|\/[*/]).*/gm, "");
  return [...code.matchAll(LITERAL)].flatMap(([, source = "", flags]) =>
    /[+*]|,\}/.test(source) ? new RegExp(source, flags) : [],
  );
}

test("no regular expression takes quadratic time for a repeated character", async () => {
  const patterns = DIRECTORIES.flatMap((one) => [
    ...new Bun.Glob(`${one}/**/*.{ts,tsx}`).scanSync(ROOT),
  ])
    .filter((path) => !/\.test\.|\/testing\//.test(path) && !EXEMPT.includes(path))
    .flatMap((path) => repeatingPatterns(path).map((pattern) => ({ path, pattern })));

  const slow = new Set<string>();
  for (const { path, pattern } of patterns) {
    for (const unit of UNITS) if (await isSlow(pattern, unit)) slow.add(`${path}: ${pattern}`);
  }

  expect(patterns.length).toBeGreaterThan(100);
  expect([...slow]).toEqual([]);
});
