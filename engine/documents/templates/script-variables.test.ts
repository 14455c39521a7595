import { expect, test } from "bun:test";
import { renderTemplate } from "./render-template.ts";
import { parseTemplate } from "./template.ts";

const NASTY = `a  b'"; $(echo owned) * \\.csv`;

/** What a real shell prints for the rendered script, or the error. */
function output(run: string, x: string, fields: object = {}, shell = "sh"): string {
  const parameters = [{ name: "x" }, { name: "end", default: "*" }];
  const template = parseTemplate({ parameters, run, ...fields });
  const spec = template.ok
    ? renderTemplate(template.value, { parameters: { x }, payload: null })
    : template;
  if (!spec.ok) return spec.error.message;
  const env = { PATH: process.env["PATH"], HOME: "/home/me", ...spec.value.env };
  return Bun.spawnSync([shell, ...spec.value.command.slice(1)], { env }).stdout.toString();
}

const printed = (words: string): string => `printf '<%s>' ${words}`;

test.each(["sh", "bash"])("a modifier applies to the value, which stays one word (%s)", (shell) => {
  const words = [
    ["${x:-y}", NASTY],
    ['"${x-y}"', NASTY],
    ["${x:?no x}", NASTY],
    ["${x%.csv}", NASTY.slice(0, -4)],
    ["${x##*' '}", "\\.csv"],
    ['"${x%${end}}"', NASTY],
    ["${#x}", `${NASTY.length}`],
    ["${x:-${HOME}/'}\"'}z", `${NASTY}z`],
    ["${x:+--in ${x}}", `--in><${NASTY}`],
    ['${x:=y} "$x"', `${NASTY}><${NASTY}`],
    ['"${other:-${x%.csv}}"', NASTY.slice(0, -4)],
    ["'${x:-y}' \\${x:-y}", "${x:-y}><${x:-y}"],
  ];
  const script = words.map(([word = ""]) => `${printed(word)}; echo`).join("\n");

  const lines = output(script, NASTY, {}, shell).trimEnd().split("\n");

  expect(lines).toEqual(words.map(([, expected]) => `<${expected}>`));
});

test("bash's own modifiers apply too", () => {
  const script = printed("${x:1:3} ${x/b/${end}} ${x^^}");

  expect(output(script, "a b c", {}, "bash")).toBe("< b ><a * c><A B C>");
});

test("an empty value gives the default word, as the shell reads it", () => {
  const words = "${x:-'a b'} ${x:-~/d} ${x:-a\\ b} ${x:+--flag}";

  expect(output(printed(words), "")).toBe("<a b></home/me/d><a b>");
});

test.each([
  ["x=own.csv; echo ${x%.csv}", "own"],
  ["export x=own.csv; echo ${x%.csv}", "own"],
  ["for x in own.csv; do echo ${x%.csv}; done", "own"],
  ["echo own.csv | while read -r x; do echo ${x%.csv}; done", "own"],
  ["f() { echo ${x%.csv}; }; x=own.csv; f", "own"],
  ["f() { echo ${x%.csv}; }; x=own.csv f", "own"],
  ["f() (echo ${x%.csv}); x=own.csv; f", "own"],
  ["for i in 1 2; do x=${x:-}$i; done; echo $x", "12"],
  ["x=${x:-y}; x=${x%.csv}; echo ${x#v}", "alue"],
  ["x=1 true; echo x=${x%.csv}", "x=value"],
])("a variable that the script sets is the script's: %s", (script, expected) => {
  expect(output(script, "value.csv")).toBe(`${expected}\n`);
});

test.each([
  "die() { exit 1; }",
  "die()\n{\n  for i in 1; do { :; }; done\n}",
  "die() (exit 1)",
  "while false; do :; done",
  "trap : EXIT",
  "# What to do\n: 'while'",
])("an assignment gets the parameter after %j", (before) => {
  expect(output(`${before}\nx=\${x:-y}; echo $x`, "value")).toBe("value\n");
});

test("a variable that env sets is the job's, and no parameter is exported by its name", () => {
  expect(output("echo ${x:-y} ${x}", "value", { env: { x: "own" } })).toBe("own value\n");
  expect(output("echo ${x:=y}; env | grep -c ^x=", "value")).toBe("value\n0\n");
});

test.each([
  "eval ${x:-y}",
  'sh -c "echo ${x%.csv}"',
  "y=${x#a}; eval $y",
  ": ${x:=y}; eval $x",
  "echo ${!x}",
  "echo ${x@P}",
  "echo ${other:${x:-1}}",
  "cat <<END\n${x:-y}\nEND",
  `echo ${"${x:-".repeat(5_000)}`,
])("a modifier does not make a value code: %#", (script) => {
  expect(output(script, "echo owned")).toStartWith("has ${x} ");
});

test("a modifier that the value does not affect is accepted anywhere", () => {
  const script = "cat <<END\n${x:-eu}\nEND";

  expect([output(script, "eu"), output(script, "")]).toEqual(["eu\n", "eu\n"]);
});
