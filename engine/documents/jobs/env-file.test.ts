import { expect, test } from "bun:test";
import { parseEnvFile } from "./env-file.ts";

const own = (name: string) => (name === "HOME" ? "/home/me" : undefined);

test("an env file as people save it: comments, blanks, Windows lines, a byte order mark", () => {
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

test("a file whose lines end as on old Macs is no single comment", () => {
  expect(parseEnvFile("# database\rA=1\rB=2\r", own)).toEqual({
    ok: true,
    value: { A: "1", B: "2" },
  });
});

test("a line that is none is refused by its number", () => {
  const refused = parseEnvFile("A=1\nexport B=2\n", own);

  const error = 'line 2: "export B" is not a variable name: leave out "export"';
  expect(refused).toEqual({ ok: false, error });
});
