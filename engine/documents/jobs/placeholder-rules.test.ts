import { expect, test } from "bun:test";
import { withItem } from "../../model/job-fields/item-placeholders.ts";
import { plainSpec } from "./plain-spec.ts";
import { validateSpec } from "./spec-rules.ts";

const array = { count: 1, maxParallel: 0, items: ["a"], only: [], placeholders: true };

function errorOf(line: string): string {
  const result = validateSpec({ ...plainSpec(line.split("|")), array });
  return result.ok ? "" : result.error.message;
}

test.each([
  "sh|-c|echo {}",
  "sh|-c|{}",
  "/bin/bash|-euo|pipefail|-c|--|echo {.}",
  "timeout|5|env|A=1|bash|-lc|echo {/}",
  "flock|lock|-c|echo {}",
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
  "grep|-E|a{2}|{}",
])("accepts %s", (line) => {
  expect(errorOf(line)).toBe("");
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
  expect(withItem(["{.}|{/}|{//}|{/.}"], item, 0)).toEqual([parts]);
});
