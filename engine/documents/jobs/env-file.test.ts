import { expect, test } from "bun:test";
import { parseEnvFile } from "./env-file.ts";

const own = (name: string) => (name === "HOME" ? "/home/me" : undefined);

test("accepts comments, blank lines and CRLF", () => {
  const text =
    '# database\r\nPGHOST=db.example\r\nspring.profiles.active=test\r\n\r\n  PGUSER=a b="c"\r\nHOME\r\nNOT_SET\r\n';

  expect(parseEnvFile(text, own)).toEqual({
    ok: true,
    value: {
      PGHOST: "db.example",
      "spring.profiles.active": "test",
      PGUSER: 'a b="c"',
      HOME: "/home/me",
    },
  });
});

test("treats a lone CR as a line ending", () => {
  expect(parseEnvFile("# database\rA=1\rB=2\r", own)).toEqual({
    ok: true,
    value: { A: "1", B: "2" },
  });
});

test("rejects an invalid line with its line number", () => {
  const rejected = parseEnvFile('A="1\n2"\nB = 2\n', own);

  const error = 'line 3: "B " is not a variable name: remove the spaces around =';
  expect(rejected).toEqual({ ok: false, error });
});

test.each([
  ['A="Little Rock"', "Little Rock", ""],
  ["export A='a \\n $HOME' # note", "a \\n $HOME", ""],
  ['A="a\\n\\"b\\" # c"', 'a\n"b" # c', ""],
  ['A="a\r\n\r\n# b"', "a\n\n# b", ""],
  ['A="C:\\new\\table"', "C:\\new\\table", ""],
  ['A="C:\\new\\"', "C:\\new\\", ""],
  ['A=""', "", ""],
  ["A=a#b\\n'c'", "a#b\\n'c'", ""],
  ['A="a" "b"', '"a" "b"', "keeps its quotes"],
  ['A="a', '"a', "keeps its quotes"],
  ["A=1 # one", "1 # one", "includes the text after #"],
  ["A=1 ", "1 ", "starts or ends with a space"],
  ['A="$HOME/a"', "$HOME/a", "keeps its $"],
])("%j has the value %j", (line, value, warning) => {
  const warnings: string[] = [];

  const parsed = parseEnvFile(`${line}\nB=2\n`, own, (message) => warnings.push(message));

  expect(parsed).toEqual({ ok: true, value: { A: value, B: "2" } });
  expect(warnings).toEqual(warning ? [expect.stringContaining(`line 1: A ${warning}`)] : []);
});
