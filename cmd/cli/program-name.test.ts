import { expect, test } from "bun:test";
import { asTyped, impliedCommand, shellWord } from "./program-name.ts";

const FROM_CLONE = { NL_PROGRAM: "scripts/nl" };

test.each([
  ["start one: nl up", "start one: scripts/nl up"],
  ["nl ps lists them, nl inspect ID one", "scripts/nl ps lists them, scripts/nl inspect ID one"],
  ["see: nl --help", "see: scripts/nl --help"],
  ["see /var/lib/nl and nl.log", "see /var/lib/nl and nl.log"],
])("a hint can be pasted into the shell that nl was started from: %p", (hint, typed) => {
  expect(asTyped(hint, FROM_CLONE)).toBe(typed);
  expect(asTyped(hint, {})).toBe(hint);
});

test("a printed path stays one shell word when pasted", async () => {
  expect(shellWord("/var/lib/nl-1/n1")).toBe("/var/lib/nl-1/n1");
  for (const path of ["/home/a b/é", "/it's $HOME/`x`", "/a;b&c"]) {
    const shell = Bun.spawn(["sh", "-c", `printf %s ${shellWord(path)}`]);
    expect(await shell.stdout.text()).toBe(path);
  }
});

test("a link named nl-cancel is nl cancel, for the binary and from source", () => {
  const fromSource = { NL_PROGRAM: "/home/ann/bin/nl-cancel" };

  expect(impliedCommand("/home/ann/bin/nl-cancel", {})).toEqual(["cancel"]);
  expect(impliedCommand("bun", fromSource)).toEqual(["cancel"]);
  expect(impliedCommand("nl-linux-x64", FROM_CLONE)).toEqual([]);
  expect(asTyped("nl ps", fromSource)).toBe("nl ps");
});
