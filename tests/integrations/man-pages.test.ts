import { expect, test } from "bun:test";
import { $ } from "bun";
import { TOPICS } from "../../cmd/help/topics.ts";
import { tree } from "../../cmd/tree.ts";
import { blocksOf } from "../../engine/lib/text/markdown.ts";
import { manPages } from "../../scripts/man/man-pages.ts";
import { blockToRoff } from "../../scripts/man/roff.ts";
import { isMissing, toolPath } from "../support/requirements.ts";

const pages = await manPages();
const withGroff = test.skipIf(isMissing("groff"));

async function format(source: string): Promise<string> {
  const { stdout, stderr } =
    await $`${toolPath("groff")} -man -Kutf8 -Tutf8 -ww -P-cbou < ${Buffer.from(source)}`.quiet();
  expect(stderr.toString()).toBe("");
  return stdout.toString();
}

test("visible commands and the manual have pages, and nl(1) is left to coreutils", () => {
  const wanted = ["man7/nl.7", "man1/nl-flow.1", "man1/nl-flow-run.1", "man7/nl-flows.7"];
  const unwanted = ["man1/nl.1", "man1/nl-task-host.1", "man1/nl-job-cancel.1"];

  expect([...wanted, ...unwanted].filter((path) => pages.has(path))).toEqual(wanted);
});

withGroff("every page is formatted without a warning, and examples stay as written", async () => {
  const manual = await Promise.all([...TOPICS.values()].map((load) => load(tree)));
  const examples = manual
    .flatMap(blocksOf)
    .flatMap((block) => (block.kind === "code" ? block.text.split("\n") : []));
  const compact = (line: string): string => line.trim().replace(/\s+/g, " ");

  const lines = new Set((await format([...pages.values()].join(""))).split("\n").map(compact));

  expect(examples.filter((line) => !lines.has(compact(line)))).toEqual([]);
  expect(lines).toContain("nl run [flags] [-- CMD...]");
  expect(lines).toContain("-o, --output FORMAT");
});

withGroff("text that looks like roff is printed", async () => {
  const blocks = blocksOf(
    ".SH a\\fB\n\n'br `**`\n\n| A | B | C |\n|---|---|---|\n| .x | | **y** |",
  );

  const text = await format([".TH A 1 a", ...blocks.map(blockToRoff), ""].join("\n"));

  expect(text.replace(/\s+/g, " ")).toContain(".SH a\\fB 'br ** A / B / C .x C: y");
});
