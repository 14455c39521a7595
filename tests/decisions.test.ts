import { expect, test } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const root = join(import.meta.dir, "..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");
const names = readdirSync(join(root, "engine/adr")).filter((name) => name !== "README.md");

const OPENING = /^# (\d{4}): .+\n\n\*\*Status\.\*\* (Accepted|Superseded) \(\d{4}-\d\d-\d\d\)\./;
const PARTS = ["Status", "Context", "Decision", "Consequences", "Alternatives"];

test("every ADR has its number, a dated status and the same parts", () => {
  const wrong = names.filter((name) => {
    const text = read(`engine/adr/${name}`);
    const parts = text.match(/(?<=^\*\*)\w+(?=\.\*\*)/gm);
    return OPENING.exec(text)?.[1] !== name.slice(0, 4) || !Bun.deepEquals(parts, PARTS);
  });

  expect(wrong).toEqual([]);
});

test("the index lists every ADR", () => {
  const listed = read("engine/adr/README.md").match(/(?<=\]\()\d{4}-[^)]+/g) ?? [];

  expect(listed.toSorted()).toEqual(names.toSorted());
});

test("a citation has the form ADR-0035, and names an ADR that exists", () => {
  const known = new Set(names.map((name) => `ADR-${name.slice(0, 4)}`));

  const wrong = ["*.md", "{cmd,engine,scripts,tests,tui}/**/*.{md,ts,tsx}"]
    .flatMap((pattern) => [...new Bun.Glob(pattern).scanSync(root)])
    .flatMap((path) =>
      (read(path).match(/\bADR[ -]\d+/g) ?? [])
        .filter((citation) => !known.has(citation))
        .map((citation) => `${path}: ${citation}`),
    );

  expect(wrong).toEqual([]);
});
