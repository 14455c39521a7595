import { expect, test } from "bun:test";
import { readLine } from "./read-line.ts";

test.each([
  [String.raw`a \\; \. \%`, true, String.raw`a \; \. %`, null],
  [String.raw`a \\; \. \%`, false, String.raw`a \\; \. %`, null],
  [String.raw`a \\%b\\c\%%d`, true, "a \\", "b\\\\c%\nd\n"],
  [String.raw`a \\%b`, false, "a \\\\", "b\n"],
])("the backslashes of %s, with Debian's cron: %p", (text, isDebian, command, input) => {
  expect(readLine(`@daily ${text}`, false, isDebian)).toMatchObject({ command, input });
});
