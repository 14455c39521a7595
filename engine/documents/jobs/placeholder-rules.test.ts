import { expect, test } from "bun:test";
import { bytesWithItem, withItem } from "../../model/job-fields/item-placeholders.ts";
import { type ItemLayout, joinValues, splitValues } from "../../model/job-fields/item-values.ts";
import { plainSpec } from "./plain-spec.ts";
import { validateSpec } from "./spec-rules.ts";

const array = { count: 1, maxParallel: 0, only: [], placeholders: true };

function errorOf(line: string, item = "a", layout: ItemLayout = {}): string {
  const result = validateSpec({
    ...plainSpec(line.split("|")),
    array: { ...array, ...layout, items: [item] },
  });
  return result.ok ? "" : result.error.message;
}

test.each([
  "sh|-c|echo {}",
  "sh|-c|{}",
  "/bin/bash|-euo|pipefail|-c|--|echo {.}",
  "timeout|5|env|A=1|bash|-lc|echo {/}",
  "flock|lock|-c|echo {}",
  "flock|--timeout|5|lock|-c|echo {}",
  "node|-r|./setup.js|-e|f('{}')",
  "wrapper|script|-qc|echo {}|/dev/null",
  "script|--log-out|a|--log-timing|b|-c|echo {}",
  "node|--loader|./hooks.mjs|-e|f('{}')",
  "su|bob|--command=echo {}",
  "python3|-u|-c|print('{}')",
  "perl|-ne|print {}",
  "ssh|-p|22|host|gzip|{}",
  "awk|-F|,|/{}/|log",
])("rejects a placeholder in the script of %s", (line) => {
  expect(errorOf(line)).toContain("would run as code");
});

test.each([
  'sh|-c|echo "$1"|_|{}',
  "sh|script.sh|-c|{}",
  "python3|tool.py|-c|{}",
  "gzip|-c|{}",
  "ssh|-i|key|-n|{}|uptime",
  "awk|-v|item={}|/x/|{}",
  "awk|-f|script|{}",
  "grep|awk|{}",
  "tool|script|{}",
  "tool|--lang|sg|{}",
  "grep|-E|a{2}|{}",
  "python3|-u|train.py|-c|{}",
  "python3|-m|tool|-c|{}",
  "perl|-w|x.pl|-e|{}",
  "flock|lock|wc|-c|{}",
  "timeout|5|grep|awk|{}",
  "grep|python|-c|{}",
  "sh|-c|echo {#}",
  "/opt/my tools/run|{}",
])("accepts %s with any item", (line) => {
  expect(errorOf(line, "$(a); 'b'")).toBe("");
});

test.each([
  "timeout|60|ssh|host|echo|{}",
  "nice|ssh|host|echo|{}",
  "env|PAGER=/bin/cat|ssh|host|echo|{}",
  "flock|/tmp/diff|ssh|host|echo|{}",
  "ssh|-o|ProxyCommand=nc {} 22|host",
  'env|LC_ALL=C|awk|BEGIN { print "{}" }',
  "env|-i|-Secho {}",
  'perl|-eprint "{}"',
  "python3|-cprint('{}')",
  "perl5.36.0|-e|print '{}'",
  "node|-p|'{}'",
  "php|-r|echo '{}';",
  "psql|-c|select '{}'",
  "watch|ls|{}",
  "wrapper|sg|staff|-c|echo {}",
  "sg|staff|echo {}",
  "tcsh|-cf|echo {}",
  "env|--unset|A|-S|echo {}",
  "sed|s/a/{/}/|file",
])("accepts only plain words in %s", (line) => {
  expect(errorOf(line, "data/é-1.csv")).toBe("");
  expect(errorOf(line, "a;b")).toContain('the item "a;b" would run as code');
});

test("unsafe_placeholders allows items as code", () => {
  const spec = { ...plainSpec(["sh", "-c", "{}"]), array: { ...array, items: ["echo $HOME"] } };

  expect(validateSpec({ ...spec, unsafePlaceholders: true }).ok).toBe(true);
});

test("limits the command with the item in it as Linux does", () => {
  const item = "a".repeat(60_000);

  expect(errorOf("echo|{}{}|{}", item)).toBe("");
  expect(errorOf(`echo|${"{}".repeat(30_000)}`, item)).toContain("1800000000 bytes");
  expect(errorOf(`echo${"|{}".repeat(35)}`, item)).toContain("Linux allows 2 MiB");
});

test("measures a command without building it", () => {
  const command = ["é{}{.}", "{/}{//}{/.}", "{#}{x}", "{2/}{1}"];
  const element = { item: "ü/a.b 'c d'", index: 99, layout: { columns: 2 } };

  const built = withItem(command, element).map((word) => Buffer.byteLength(word));

  expect(bytesWithItem(command, element)).toEqual(built);
});

test("rejects what GNU parallel would read differently", () => {
  expect(errorOf("gzip {} > out")).toContain("not run by a shell");
  expect(errorOf("echo|{%}")).toContain("unsupported placeholder {%}");
});

// The expected values are those of GNU parallel.
test.each([
  ["d.x/a.tar.gz", "d.x/a.tar|a.tar.gz|d.x|a.tar"],
  ["d.x/a", "d.x/a|a|d.x|a"],
  [".bashrc", "|.bashrc|.|"],
  ["a/b/", "a/b/||a|"],
  ["/$&{}", "/$&{}|$&{}|/|$&{}"],
])("splits the item %s", (item, parts) => {
  expect(withItem(["{.}|{/}|{//}|{/.}"], { item, index: 0, layout: {} })).toEqual([parts]);
});

test("an item keeps its values, whatever they contain", () => {
  const values = ["", "a b", "it's", "\\", "''", "\n", " ", "{1}", "'".repeat(16_000)];
  const layout = { columns: values.length };

  expect(splitValues(joinValues(values, layout), layout)).toEqual(values);
});

test.each([
  ["x{}y|{2/.}|a{3}|$" + "{1}", { columns: 2 }, ["x{2}", "d/b.cy", "b", "a{3}", "$" + "{1}"]],
  ["{2}|a{2}|{3}|{/}", { batch: 3 }, ["d/b.c", "a{2}", "", "{2}", "b.c"]],
])("fills %s with several values", (line, layout, expected) => {
  expect(withItem(line.split("|"), { item: "'{2}' d/b.c", index: 0, layout })).toEqual(expected);
});

test("only the columns that are in code must be plain words", () => {
  expect(errorOf("sed|s/a/{1}/|{2}", "b 'my file'", { columns: 2 })).toBe("");
  expect(errorOf("sed|s/a/{1}/|{2}", "'b;e' f", { columns: 2 })).toContain('"b;e" would run');
  expect(errorOf("sh|-c|echo {2/}", "a b", { columns: 2 })).toContain("{2/} in the script of sh");
});

test.each([{ columns: 2 }, { batch: 9 }])("with %o, a later value can move into code", (layout) => {
  expect(errorOf("nice|ssh|{}|uptime", "host 'a;b'", layout)).toContain("would run as code");
  expect(errorOf("awk|-v|x={}|/a/", "1 'a;b'", layout)).toContain("would run as code");
});

test("limits a command with several values, in arguments and in variables", () => {
  const many = "a ".repeat(30_000).trim();
  const variables = ["", "_ROOT", "_BASE", "_STEM"].map((suffix) => `$NL_ITEM_1${suffix}`);

  expect(errorOf("echo|{}", many, { batch: 30_000 })).toBe("");
  expect(errorOf(`echo|${"{}".repeat(9_000)}`, many, { batch: 30_000 })).toContain("2 MiB");
  expect(errorOf("echo|{2}{2}{2}", `a ${"b".repeat(50_000)}`, { columns: 2 })).toContain("128 KiB");
  expect(
    errorOf(`echo|${variables.join("|")}${"|{}".repeat(32)}`, "a".repeat(60_000), { columns: 1 }),
  ).toContain("2 MiB");
});

test("rejects an item with another number of values, and a column that does not exist", () => {
  expect(errorOf("echo|{1}", "a b c", { columns: 2 })).toContain("the item at index 0 has 3");
  expect(errorOf("echo|{3}", "a b", { columns: 2 })).toContain("unsupported placeholder {3}");
});
