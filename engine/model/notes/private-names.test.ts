import { expect, test } from "bun:test";
import { withoutFileNames } from "../legacy/without-file-names.ts";
import { privateName, splitNames, withNames, withoutMarks } from "./private-names.ts";

const NAMES = ["secret", "a: secret", "a; secret", 'a" secret', "$& secret", "a\uFDD1secret"];

const MESSAGES: readonly ((name: string) => string)[] = [
  (name) => `artifacts: 2 skipped: ${name}, …: over the node's limit of 1 MiB (artifact-limit)`,
  (name) => `artifacts: 1 skipped: ${name}: the link leads into nl's own directories`,
  (name) => `artifacts: 1 skipped: nl cannot read ${name}: make artifacts readable`,
  (name) => `artifacts: 1 skipped: ${name}…`,
  (name) => `inputs: the link "${name}" leads out of $NL_INPUTS: keep the file itself`,
  (name) => `inputs: cannot unpack "a/${name}": ${name} is a file: rename the file or the job`,
  (name) => `upload: cannot unpack "${name}": it is a FIFO: correct the archive`,
];

test("a stored detail has no marked name, and its owner reads each in its place", () => {
  for (const marked of MESSAGES.flatMap((message) => NAMES.map(privateName).map(message))) {
    const { detail, names } = splitNames(marked);

    expect(detail).not.toContain("secret");
    expect(withNames(detail, names)).toBe(withoutMarks(marked));
  }
});

test("the path in a system call's error is private too", () => {
  const error = "ENOSPC: no space left on device, open '/proc/self/fd/9/it's secret'";

  expect(splitNames(error).detail).toBe("ENOSPC: no space left on device, open (name hidden)");
});

test("a viewer reads no name in the detail of an attempt without a report", () => {
  for (const detail of MESSAGES.flatMap((message) => NAMES.map(message)))
    expect(withoutFileNames(detail)).not.toContain("secret");
});

test("a viewer still reads why a file was skipped", () => {
  const unnamed = "artifacts: 2 skipped: directories that are unreadable, too deep or too large";

  expect(withoutFileNames(MESSAGES[0]?.("a") ?? "")).toContain("(name hidden): over the node's");
  expect(withoutFileNames(unnamed)).toBe(unnamed);
});
