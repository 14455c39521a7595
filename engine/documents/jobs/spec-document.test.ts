import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { describeDocumentError } from "../document-error.ts";
import { parseSpecDocument } from "./spec-document.ts";

async function read(text: string): Promise<unknown> {
  const result = await parseSpecDocument(text);
  return result.ok ? result.value.value : describeDocumentError(result.error);
}

async function errorOf(text: string): Promise<string> {
  const result = await parseSpecDocument(text);
  return result.ok ? "accepted" : describeDocumentError(result.error);
}

describe("parseSpecDocument", () => {
  test("YAML and JSON give the same values", async () => {
    const yaml = "run: echo hi\nenv:\n  A: '1'\nretries: {count: 2, on_exit: [1, 2]}\n";
    const json = '{"run":"echo hi","env":{"A":"1"},"retries":{"count":2,"on_exit":[1,2]}}';

    expect(await read(yaml)).toEqual(JSON.parse(json));
    expect(await read(json)).toEqual(JSON.parse(json));
  });

  test.each([
    "# a comment\n---\nrun: echo hi # a: 1\n",
    "run: |\n  a: 1\n  a: 2\n\n  b: &x *y\nname: x\n",
    "run: >-\n  folded\n  text: here\nname: x",
    "run: echo one\n  * two\n  three\nname: x",
    'run: "echo \\"a: b\\""\nname: x',
    "run: 'it''s: fine'\nname: x",
    "run: curl http://x:80/y\nname: x",
    "command:\n- sh\n- -c\n- |\n  a: 1\n  a: 2\nname: x",
    "command: [sh, -c, it's, 'a: b']\nname: x",
    "jobs:\n- run: a\n  name: x\n- run: b\n  name: x\n",
    "env:\n  A: '1'\nlabels:\n  A: '2'\n",
    "run: x\r\nname: y\r\n",
    "\uFEFFrun: x\n",
    "env: {A: http://x:80, B: 'y'} # end\nname: x",
    "run: x\n...\n",
    "--- {run: a}",
    "run: x\n---\n",
    "run: x\rname: y\r",
  ])("%j is accepted", async (text) => {
    expect(await errorOf(text)).toBe("accepted");
  });

  test.each([
    ["run: a\nrun: b", 'line 2 has the duplicate key "run"'],
    ['run: a\n"run": b', "line 2 has the duplicate key"],
    ["env:\n  A: '1'\n  A: '2'", "line 3 has the duplicate key"],
    ["env: {A: '1', A: '2'}", "has the duplicate key"],
    ["command: [sh, {a: 1, 'a': 2}]", "has the duplicate key"],
    ['{"run":"a","run":"b"}', "has the duplicate key"],
    ['{"run":"a","r\\u0075n":"b"}', "has the duplicate key"],
    ['{"env":{"A":"1"},"labels":[{"x":1,"x":2}]}', "has the duplicate key"],
    ["run: |\n  a\nrun: b", "line 3 has the duplicate key"],
    ["run: 'a\n  b'\nrun: c", "line 3 has the duplicate key"],
    ["jobs:\n- run: a\n  run: b", "line 3 has the duplicate key"],
    ["a: !!str 1", "tag"],
    ["? a\n: 1", "complex key"],
    ["run: a\n---\nrun: b", "a second document"],
    ["run: a\n...\nrun: b", "a second document"],
    ["%YAML 1.2\n---\nrun: a", "directive"],
    ["run: 'a", "unterminated quote"],
    [`${"k".repeat(1025)}: 1`, "more than 1024 characters"],
    ["run: a\0b", "NUL"],
    ["", "empty"],
    ["  \n", "empty"],
  ])("%j is rejected", async (text, words) => {
    expect(await errorOf(text)).toContain(words);
  });

  test.each([
    ['run: "x"\nrun: echo "a: b"', 'line 2 has ": " inside a value', `run: 'echo "a: b"'`],
    ['run: "my prog" --all', "line 1 has extra text after the value", `run: '"my prog" --all'`],
    ["name: x\nrun: *.sh", "line 2 starts a value with *", "run: '*.sh'"],
    ["run: @daily it's", "line 1 starts a value with a character", "run: '@daily it''s'"],
    ['name:\u00A0x\nrun: "true"', "line 1 has a non-breaking", ""],
    ["env:\n\u00A0\u00A0A: b", "line 2 has a non-breaking", ""],
    ["run:\u00A0x", "line 1 has a non-breaking", ""],
    ["name: x\nrun: “echo x”", "line 2 has curly quotes", ""],
    ["{“run”: “x”}", "line 1 has curly quotes", ""],
    ["```yaml\nrun: x\n```", "line 1 is a Markdown code fence", ""],
    ["run: x\n```\n", "line 2 is a Markdown code fence", ""],
    ["env:\n\tA: b", "line 2 is indented with a tab", ""],
    ["name: x\nrun: [a, b\nimage: y", "line 2 has an unclosed [: add ]", ""],
    ['{\n  "run": "x"\n', "line 1 has an unclosed {", ""],
    ['{"run": "x"\n "name": "y"}', "line 2 needs a comma", ""],
    ['{"run": "a\nb"}', "line 1 has a line break inside quotes", ""],
    ['name: x\nrun: "abc\n', "line 2 has an unterminated quote", ""],
    ["name:x\nrun:y", "line 1 is not a field", "run: echo hello"],
    ["name: x\nrun", "line 2 is not a field", ""],
    ["env:\n  A: b\n C: d", "line 3 is not aligned with the other", ""],
    ["run: a\n  name: b", "line 1 is followed by a line that is indented further", ""],
    ['run: "C:\\dir"', "line 1 has an invalid \\ escape in double quotes", ""],
    ["cron: * * * * *", "line 1 starts a value with *", "cron: '* * * * *'"],
    ["run: ! grep a b", "line 1 starts a value with !", "run: '! grep a b'"],
    ["run: !a,b", "line 1 starts a value with !", "run: '!a,b'"],
    ["run: & a", "line 1 starts a value with &", "run: '& a'"],
    ["command: [cat, -]", "line 1 starts a value with a character", ""],
    ["command: [echo, $A{b}]", "line 1 has a bracket inside a value", ""],
    ["env: {A: b C: d}", "line 1 is missing a comma", ""],
    ['command:\n- "echo" name: x', "line 2 has extra text after the value", ""],
    ["run: > make", "line 1 has text after | or >", ""],
    ["run: 'a'# b", "line 1 needs a space before #", ""],
    ["run: 'it''s\nname: 'x'", "line 1 has an unterminated quote", ""],
    ["env: {\n  A: [b, ']'],\nrun: x", "line 1 has an unclosed {", ""],
    ["run: x\nname\nimage: y", "line 2 is not a field", ""],
    ["run: x\n: y", "line 2 has a value without a name", ""],
    ["run: x ?\nenv: {? A: b}", "line 2 has a complex key", ""],
    ["name: x\nrun: a\uFFFDb", "line 2 has a byte that is not UTF-8", "save the file as UTF-8"],
  ])("%j is rejected with its line and the cause", async (text, sentence, suggestion) => {
    const result = await parseSpecDocument(text);

    expect(await errorOf(text)).toStartWith(sentence);
    expect(result).toMatchObject({ ok: false, error: { suggestion } });
  });

  test("accepts comments and trailing commas in JSON", async () => {
    const text =
      '// nightly\n{\n  "run": "curl http://x /* y */, ]", /* a\n b */ "name": "x", // z\n}';

    expect(await read(text)).toEqual({ run: "curl http://x /* y */, ]", name: "x" });
    expect(await errorOf('{\n"run": "a", // b\n"run": "c",\n}')).toBe(
      'line 3 has the duplicate key "run", first used on line 2',
    );
  });

  test.each([
    ["V: 3.10\nW: [0755, ~, 1e3]", ["3.10", "0755", "~", "1e3"]],
    ['{"V": 3.10, "W": [755, null, 1e3]}', ["3.10", "755", "null", "1e3"]],
  ])("%s keeps the source text of its values", async (text, sources) => {
    const result = await parseSpecDocument(text);
    const { written } = result.ok ? result.value : { written: () => null };

    expect([["V"], ["W", "0"], ["W", "1"], ["W", "2"]].map(written)).toEqual(sources);
    expect(written(["nothing", "there"])).toBeNull();
  });

  test.each([
    ["a: [\n  b, # c\n]\nd:\n  e: {\n    f: 1\n  } # g", { a: ["b"], d: { e: { f: 1 } } }],
    ["a: [\r\n  b\r\n]\r\nrun: |\r\n  f() {\r\n  }\r\n", { a: ["b"], run: "f() {\n}\n" }],
    ["a:\t[b,\t'c\td']", { a: ["b", "c\td"] }],
    ["a:\n-\t[b]", { a: [["b"]] }],
    ["a: \x1B[0m\nb: '\x07'\nc: |\n  \f", { a: "\x1B[0m", b: "\x07", c: "\f\n" }],
    ["a: why ? # or ?\nb: '? c'", { a: "why ?", b: "? c" }],
    ["a: [0o7, 0b1, 1_0, +1, .5, 1e999, no]", { a: [7, "0b1", "1_0", 1, 0.5, Infinity, "no"] }],
    ["__proto__: {a: 1}", JSON.parse('{"__proto__": {"a": 1}}')],
  ])("%j has the values that it shows", async (text, value) => {
    expect(await read(text)).toEqual(value);
  });

  test("an empty value and a block have the line on which they start", async () => {
    const result = await parseSpecDocument("a:\nb:\n  - c\n  # - d\n  -\n  -\ne: |\n  f\ng: {h}");
    if (!result.ok) throw new Error(result.error.sentence);
    const { lineOf, written } = result.value;

    expect([["a"], ["b"], ["b", "1"], ["b", "2"], ["e"]].map(lineOf)).toEqual([1, 2, 5, 6, 7]);
    expect([["a"], ["g", "h"]].map(written)).toEqual(["", null]);
  });

  test("a numeric key is read as a string", async () => {
    expect(await read("labels: {1.10: a, 0755: b, true: c}\nrun: x")).toEqual({
      labels: { "1.10": "a", "0755": "b", true: "c" },
      run: "x",
    });
  });

  test.each([
    ["JSON lists", "[".repeat(100_000)],
    ["JSON mappings", '{"a":'.repeat(50_000)],
    ["YAML dashes", "- ".repeat(50_000)],
    ["YAML mappings", Array.from({ length: 200 }, (_, i) => `${" ".repeat(i)}a:`).join("\n")],
    ["YAML brackets", `a: ${"[".repeat(100_000)}`],
  ])("rejects excessively nested %s", async (_, text) => {
    expect(await errorOf(text)).toContain("nested deeper than 32 levels");
  });

  test("quickly rejects input that is expensive to parse", async () => {
    expect(await errorOf("}".repeat(200_000))).toContain("unmatched closing bracket");
  });

  test("rejects a document over 256 KiB before parsing it", async () => {
    expect(await errorOf(`run: ${"x".repeat(256 * 1024)}`)).toContain("larger than 256 KiB");
  });

  test("parses any JSON as JSON.parse does", async () => {
    await fc.assert(
      fc.property(fc.dictionary(fc.string(), fc.jsonValue({ maxDepth: 6 })), async (value) => {
        const text = JSON.stringify(value, null, 2);

        expect(await read(text)).toEqual(JSON.parse(text));
      }),
    );
  });

  test("parses every key of a YAML mapping and rejects duplicates", async () => {
    const key = fc.stringMatching(/^[a-z]{1,8}$/);
    const scalar = fc.oneof(
      fc.string().map((text) => JSON.stringify(text)),
      fc.stringMatching(/^[a-z][a-z :/#-]{0,12}[a-z]$/).filter((text) => !/: | #/.test(text)),
      fc.constantFrom("[a, b]", "{x: 1, y: 2}", "|\n  one: 1\n  one: 2", "'it''s'", "12"),
    );
    const mapping = fc.uniqueArray(fc.tuple(key, scalar), {
      minLength: 1,
      maxLength: 8,
      selector: ([name]) => name,
    });
    await fc.assert(
      fc.property(mapping, fc.nat(), async (pairs, which) => {
        const lines = pairs.map(([name, text]) => `${name}: ${text}`);
        const repeated = pairs[which % pairs.length]?.[0] ?? "";

        const value = await read(lines.join("\n"));

        expect(typeof value === "object" ? Object.keys(Object(value)) : value).toEqual(
          pairs.map(([name]) => name),
        );
        expect(await errorOf([...lines, `${repeated}: again`].join("\n"))).toContain(
          "duplicate key",
        );
      }),
    );
  });

  test("never throws, whatever the text", async () => {
    await fc.assert(
      fc.property(fc.string({ unit: "binary", maxLength: 200 }), async (text) => {
        expect(typeof (await parseSpecDocument(text)).ok).toBe("boolean");
      }),
    );
  });
});
