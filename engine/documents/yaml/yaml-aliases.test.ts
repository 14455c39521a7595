import { expect, test } from "bun:test";
import { parse } from "yaml";
import { describeDocumentError } from "../document-error.ts";
import { readYaml } from "./yaml-document.ts";

function read(text: string): unknown {
  const document = readYaml(text);
  return document.ok ? document.value.value : describeDocumentError(document.error);
}

test.each([
  "a: &x {k: [1, 2]}\nb: *x\nc: [*x, *x]",
  "a: &x one\nb: *x\nc: &x two\nd: *x\ne: &unused",
  "a: &x [&x 1]\nb: *x",
  "&x a: 1\nb: *x\nc: [k: *x]",
  "a: &x |\n  line\nb:\n  - *x\n  -\n",
  "a: &a {x: 1, y: 1}\nb: &b {y: 2, z: 2, <<: *a}\nc:\n  <<: [*b, *a]\n  z: 3\nd: *a",
  'a: {"<<": text, b: {<<: {c: 1}}}',
])("reads anchors, aliases and merges as the library does: %j", (text) => {
  expect(read(text)).toEqual(parse(text, { merge: true }));
});

test("a copied value keeps its spelling and its line", () => {
  const document = readYaml("a: &x\n  v: [3.10]\nb: {<<: *x}\nc: *x");
  if (!document.ok) throw new Error(document.error.sentence);
  const { written, lineOf } = document.value;

  expect([written(["b", "v", "0"]), written(["c", "v", "0"])]).toEqual(["3.10", "3.10"]);
  expect(lineOf(["b", "v"])).toBe(2);
});

const chain = (count: number, link: (alias: string) => string): string =>
  Array.from({ length: count }, (_, at) => `a${at + 1}: &a${at + 1} ${link(`*a${at}`)}`).join("\n");

test.each([
  ["a: *x\nb: &x 1", "line 1 has the alias *x without an earlier &x"],
  ["a: &x 1\nb: &x [*x]", "line 2 has the alias *x inside its own anchor"],
  ["a: &x 1\nb: {<<: *x}", "line 2 merges a value that is not a mapping"],
  ["a: &x {b: 1}\nb: {<<: *x, <<: *x}", 'line 2 has the duplicate key "<<"'],
  ["a: &x b\n*x : 1", "line 2 uses a list, a mapping or an alias as a key"],
  ["run: &>log make", "line 1 starts a value with &"],
  ["cron: */5 * * * *", "line 1 starts a value with *"],
  [`a0: &a0 []\n${chain(30, (alias) => `[${`${alias},`.repeat(9)}]`)}`, "line 7 has an alias that"],
  [`a0: &a0 {k: 1}\n${chain(30, (alias) => `{<<: [${alias}, ${alias}]}`)}`, "beyond 256 KiB"],
  [`a0: &a0 ${"v".repeat(100_000)}\nb: [*a0, *a0]`, "line 2 has an alias that expands"],
  [`a0: &a0 1\n${chain(40, (alias) => `[${alias}]`)}`, "line 33 is nested deeper than 32"],
])("rejects a reference that is invalid or too costly: %#", (text, sentence) => {
  expect(read(text)).toContain(sentence);
});

test("the number of aliases is not limited by itself", () => {
  const text = `a: &x [v]\nb: [${"*x,".repeat(5_000)}]`;

  expect(read(text)).toMatchObject({ b: Array.from({ length: 5_000 }, () => ["v"]) });
});
