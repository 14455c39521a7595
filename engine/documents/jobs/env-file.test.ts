import { expect, test } from "bun:test";
import { parseEnvFile } from "./env-file.ts";

const own = (name: string) => (name === "HOME" ? "/home/me" : undefined);

test("accepts comments, blank lines, CRLF and a byte order mark", () => {
  const text =
    '\uFEFF# database\r\nPGHOST=db.example\r\nspring.profiles.active=test\r\n\r\n  PGUSER=a b="c"\r\nHOME\r\nNOT_SET\r\n';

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
  const refused = parseEnvFile("A=1\nexport B=2\n", own);

  const error = 'line 2: "export B" is not a variable name: leave out "export"';
  expect(refused).toEqual({ ok: false, error });
});
