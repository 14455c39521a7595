import { expect, test } from "bun:test";
import { join } from "node:path";

const root = join(import.meta.dir, "../..");

test("every cited contract rule is listed in CONTRACT.md", async () => {
  const contract = await Bun.file(join(import.meta.dir, "CONTRACT.md")).text();
  const listed = [...contract.matchAll(/^(\d+)\. /gm)].map((match) => Number(match[1]));
  // Markdown renumbers a list with gaps, so the rendered numbers would differ from the cited ones.
  expect(listed).toEqual(listed.map((_, index) => index + 1));

  const citations: { file: string; rule: number }[] = [];
  for (const directory of ["engine", "tests"]) {
    for (const file of new Bun.Glob("**/*.{ts,md}").scanSync({ cwd: join(root, directory) })) {
      const text = await Bun.file(join(root, directory, file)).text();
      for (const match of text.matchAll(/\bcontract[\s*/]+(\d+)/gi)) {
        citations.push({ file: join(directory, file), rule: Number(match[1]) });
      }
    }
  }
  expect(citations).not.toBeEmpty();
  expect(citations.filter(({ rule }) => !listed.includes(rule))).toEqual([]);
});
