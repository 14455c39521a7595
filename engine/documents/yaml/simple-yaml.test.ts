import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { type SpecDocument, YAML_TOKENS_MAX } from "../document-error.ts";
import { readJson } from "../json-document.ts";
import { readSimpleYaml } from "./simple-yaml.ts";
import { readYaml } from "./yaml-document.ts";

const RUNS = Number(process.env["NL_YAML_RUNS"] ?? 1_000);

const USUAL = `---
# Reports
project: reports
schedules:
  daily-1.a:   # at night
    cron: "*/5 * * * *"

    run: |
      echo a: b # c

        make
    command: [curl, -sS, 'it''s', "a\\n", http://a/b#c]
    env: { A: 3.10, B: ~, C: { } , D: [] }
    needs:
    - other
    notify:
      - url: $URL
        on: [failed]
    paused: false
    description: größer als 1 # umlauts
    timeout:
`;

const SCALARS = [
  ...[
    "a",
    "a b",
    "a  b",
    "a:b",
    "a#b",
    "a #b",
    "a: b",
    "a:",
    "a - b",
    "a, b",
    "a]",
    "a{b}",
    "é",
    "aé",
  ],
  ...["1", "-1", "+1", "-0", "007", "1.", ".5", "3.10", "1e3", "1E-3", "1e", "0x1f", "0o7", "1_0"],
  ...["123456789012345678901234567890", ".inf", "-.INF", ".nan", ".", "...", "---", "--a", "-a"],
  ...["true", "True", "tRUE", "FALSE", "null", "NULL", "nuLL", "~", "~a", "yes", "$a", "/a", "(a"],
  ...["''", "'a'", "'a''b'", "' # '", '""', '"a"', '"a\\"b"', '"\\t\\\\"', '"\\x41"', '"1"', "a'b"],
  ...["*a", "&a b", "!a", "? a", "- a", "-", "|", ">", "%a", "@a", "`a", "“a”", "a\u00a0", ""],
];
const KEYS = ["a", "b", "c", "d-e", "f.g/h", "1.10", "2", "null", "true", "__proto__", "toString"];
const INSERTS = [
  ..." \n\t\r:#-,[]{}'\"|>&*?\\a",
  "\n ",
  " #",
  ": ",
  "- ",
  "\n---\n",
  "\n \n",
  "\n#\n",
];

const scalar = fc.constantFrom(...SCALARS);
const key = fc.constantFrom(...KEYS);
const space = fc.constantFrom("", " ", "  ");
const ending = fc.constantFrom("", "", "", " ", " # c", "\n", "\n# c", "\n   # c", "\n  ");
const few = <T>(item: fc.Arbitrary<T>) => fc.array(item, { minLength: 1, maxLength: 3 });
const joined = (...parts: fc.Arbitrary<string>[]) => fc.tuple(...parts).map((all) => all.join(""));
const indented = (text: string, margin: string): string => text.replace(/^(?=.)/gm, margin);

function inline(depth: number): fc.Arbitrary<string> {
  if (depth === 0) return scalar;
  const item = joined(space, inline(depth - 1), space);
  const pair = joined(space, key, fc.constant(": "), item);
  return fc.oneof(
    { weight: 4, arbitrary: scalar },
    fc.array(item, { maxLength: 2 }).map((items) => `[${items}]`),
    fc.array(pair, { maxLength: 2 }).map((pairs) => `{${pairs}}`),
  );
}

function block(depth: number): fc.Arbitrary<string> {
  const line = joined(inline(2), ending);
  const literal = fc
    .tuple(fc.constantFrom("|", "|-", "|+"), few(joined(space, scalar)), space, ending)
    .map(
      ([header, lines, margin, end]) => ` ${header}\n${indented(lines.join("\n"), margin)}${end}`,
    );
  const values = [line.map((text) => ` ${text}`), literal];
  if (depth > 0) {
    const item = fc
      .oneof(line, block(depth - 1))
      .map((text) => `-${indented(text, "  ").slice(1)}`);
    const inner = fc.oneof(
      block(depth - 1),
      few(item).map((items) => items.join("\n")),
    );
    values.push(
      fc
        .tuple(ending, inner, space)
        .map(([end, text, margin]) => `${end}\n${indented(text, margin)}`),
    );
  }
  return few(joined(key, fc.constant(":"), fc.oneof(...values))).map((pairs) => pairs.join("\n"));
}

const edits = fc.array(fc.tuple(fc.nat(), fc.nat(2), fc.constantFrom("", ...INSERTS)), {
  maxLength: 2,
});

const edited = (texts: fc.Arbitrary<string>): fc.Arbitrary<string> =>
  fc.tuple(texts, edits).map(([original, all]) =>
    all.reduce((text, [position, removed, inserted]) => {
      const at = position % (text.length + 1);
      return text.slice(0, at) + inserted + text.slice(at + removed);
    }, original),
  );

/** Every value with its path, source text and line, and one path below each that does not exist. */
function outline(document: SpecDocument, value: unknown, path: readonly string[] = []): unknown {
  const at = (where: readonly string[]) => [document.written(where), document.lineOf(where)];
  const own = [path, at(path), at([...path, "absent"])];
  if (typeof value !== "object" || value === null) return [...own, value];
  const inner = Object.entries(value).map(([name, one]) => outline(document, one, [...path, name]));
  return [...own, Array.isArray(value), inner];
}

/** Returns whether the text is simple. */
function compare(text: string): boolean {
  const simple = readSimpleYaml(text);
  if (simple === null) return false;
  const full = readYaml(text);
  expect(full.ok ? outline(full.value, full.value.value) : full.error).toEqual(
    outline(simple, simple.value),
  );
  expect(readJson(text)).toBeNull();
  return true;
}

test("reads the usual forms of a file as the yaml package does", () => {
  expect(compare(USUAL)).toBe(true);
});

test.each([
  ["generated", edited(joined(block(2), fc.constantFrom("\n", "\n", "")))],
  ["edited", edited(fc.constant(USUAL))],
])("each %s text is read as the yaml package reads it, or left to it", async (_, texts) => {
  let simpleCount = 0;

  await fc.assert(
    fc.property(texts, (text) => {
      if (compare(text)) simpleCount += 1;
    }),
    { numRuns: RUNS },
  );

  expect(simpleCount).toBeGreaterThan(RUNS / 20);
});

test.each([
  [
    "a mapping",
    (levels: number) => Array.from({ length: levels }, (_, at) => `${" ".repeat(at)}a:\n`).join(""),
  ],
  ["a list", (levels: number) => `a: ${"[".repeat(levels)}${"]".repeat(levels)}`],
])("leaves %s that is nested too deep to the yaml package", (_, nested) => {
  const levels = [29, 30, 31, 32, 33, 5_000];

  const areSimple = levels.map((count) => compare(nested(count)));

  expect(areSimple.at(0)).toBe(true);
  expect(areSimple.at(-1)).toBe(false);
});

test("leaves a text with too many tokens to the yaml package", async () => {
  const { Lexer } = await import("yaml");
  const oneItem = edited(fc.oneof(block(2), fc.constant(USUAL.slice(4)))).map(
    (text) => `-${indented(text.trimStart(), "  ").slice(1)}\n`,
  );

  await fc.assert(
    fc.property(oneItem, (item) => {
      fc.pre(readSimpleYaml(`a:\n${item}${item}`) !== null);
      const count = (copies: number) => [...new Lexer().lex(`a:\n${item.repeat(copies)}`)].length;
      const copies = Math.ceil(YAML_TOKENS_MAX / (count(2) - count(1)));
      expect(readSimpleYaml(`a:\n${item.repeat(copies)}`) === null).toBe(true);
    }),
    { numRuns: RUNS / 200 },
  );
});
