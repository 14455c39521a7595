import { expect, test } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { blocksOf } from "./markdown.ts";

test("headings, paragraphs, lists, tables and code become blocks", () => {
  const text =
    "# T\n\none\ntwo\n\n- a\n  b\n- c\n\n| x | y\\|z |\n|---|---|\n\n```console\n$ a\n\n$ b\n```\n\n    d  e\n";

  expect(blocksOf(text)).toEqual([
    { kind: "heading", level: 1, text: "T" },
    { kind: "paragraph", text: "one two" },
    { kind: "list", items: ["a b", "c"] },
    { kind: "table", rows: [["x", "y|z"]] },
    { kind: "code", text: "$ a\n\n$ b" },
    { kind: "code", text: "d  e" },
  ]);
});

test("the manual uses only supported Markdown", () => {
  const manual = join(import.meta.dir, "../../../cmd/help");
  const left = readdirSync(manual)
    .filter((name) => name.endsWith(".md"))
    .flatMap((name) => blocksOf(readFileSync(join(manual, name), "utf8")))
    .flatMap((block) => (block.kind === "paragraph" ? [block.text] : []))
    .filter((text) => /^[#>|*]|^\d+\.|```/.test(text));

  expect(left).toEqual([]);
});

test("third-level headings and numbered lists become blocks", () => {
  expect(blocksOf("### T\n\n1. a\n   b\n2. c\n")).toEqual([
    { kind: "heading", level: 3, text: "T" },
    { kind: "steps", items: ["a b", "c"] },
  ]);
});
