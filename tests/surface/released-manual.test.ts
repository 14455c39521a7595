import { describe, expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { runInProcess } from "../../cmd/cli/testing/run-in-process.ts";
import { blocksIn, MANUAL, stepsIn } from "../cluster/harness/manual-page.ts";
import { DIFFERENCES, differenceOf } from "./manual/differences.ts";
import { useOf } from "./manual/other-blocks.ts";
import { releasedPages } from "./manual/released-pages.ts";
import { callsIn, errorIn } from "./parse-calls.ts";

/** The examples of the last release that need no cluster. The release tier runs the others. */

const pages = await releasedPages();
const blocks = [...pages].flatMap(([page, text]) =>
  blocksIn(text).map((block) => ({ page, ...block, use: useOf(page, block) })),
);

/** The calls of nl in lines of shell, which may have prompts, comments and variables. */
const callsOf = (body: string): readonly (readonly string[])[] =>
  body
    .replace(/\\\n/g, " ")
    .replace(/^\w*\$ +| +#.*| 2>&1 &$/gm, "")
    .replace(/^(?:nohup |export |\w+=[^\s$]+ )+/gm, "")
    .split(/\n|; | && /)
    .flatMap(callsIn);

describe.skipIf(pages.size === 0)("the manual of the last release", () => {
  test("has a row in the table of breaks for each example that differs", () => {
    const upgrades = readFileSync(join(MANUAL, "upgrades.md"), "utf8");
    const [, table = ""] = upgrades.split("\n## Breaking changes\n");

    expect(DIFFERENCES.filter(({ row }) => !table.includes(`\n| ${row}`))).toEqual([]);
  });

  test("has each example that is said to differ", () => {
    const examples = [
      ...blocks.flatMap(({ page, body, use }) =>
        use?.kind === "validated" ? differenceOf(page, body) : [],
      ),
      ...[...pages].flatMap(([page, text]) =>
        stepsIn(text).map(({ command }) => differenceOf(page, command)),
      ),
    ];

    expect(DIFFERENCES.filter((one) => !examples.includes(one))).toEqual([]);
  });

  test("has only commands that the parser accepts, in the blocks that no test runs", async () => {
    const errors: string[] = [];

    for (const { page, body } of blocks.filter(({ use }) => use?.kind === "parsed")) {
      const found = await Promise.all(callsOf(body).map(errorIn));
      if (found.length === 0) errors.push(`${page}: no call of nl in ${body}`);
      errors.push(...found.filter(Boolean).map((error) => `${page}: ${error}`));
    }

    expect(errors).toEqual([]);
  });

  test("has only valid files, except for the listed differences", async () => {
    for (const { page, body, use } of blocks) {
      if (use?.kind !== "validated") continue;

      const { code, err } = await runInProcess(["validate", "-"], use.file(body));

      const prints = differenceOf(page, body)?.prints;
      expect(code === 0, `${page}: ${body}${err}`).toBe(prints === undefined);
      expect(err).toContain(prints ?? "");
    }
  });

  test("has the same recipes as today's manual, where only a test of that runs them", () => {
    for (const { page, body, use } of blocks) {
      if (use?.kind !== "unchanged") continue;

      expect(readFileSync(join(MANUAL, `${page}.md`), "utf8")).toContain(`\n${body}\`\`\``);
      expect(existsSync(join(MANUAL, "../..", use.test)), use.test).toBe(true);
    }
  });

  test("has these numbers of blocks", () => {
    const groups = Map.groupBy(blocks, ({ use }) => use?.kind ?? "run");

    const counts = Object.fromEntries([...groups].map(([kind, { length }]) => [kind, length]));

    expect(counts).toEqual({ run: 178, unchanged: 9, validated: 18, parsed: 44, "no input": 14 });
  });
});
