import { expect, test } from "bun:test";
import { report, reportError } from "./report-error.ts";
import type { World } from "./world.ts";

test("an internal error is never mistaken for a job's exit code", () => {
  const printed: string[] = [];
  const world = { env: {}, err: (text: string) => printed.push(text) } as unknown as World;
  const codeWhere = (exitsAsJob: boolean): number =>
    report(new TypeError("x is undefined"), world, { exitsAsJob, format: null });

  expect([codeWhere(false), codeWhere(true)]).toEqual([70, 125]);
  expect(printed.join("")).toContain("internal error, please report it: x is undefined");
});

test.each([
  [false, "error: no such job\ncode: not_found\n"],
  [true, "error: no such job\n"],
])("the error code is printed only for a program (terminal: %p)", (errIsTerminal, expected) => {
  const printed: string[] = [];
  const err = (text: string) => printed.push(text);

  const world = { env: {}, err, errIsTerminal } as unknown as World;
  reportError({ code: "not_found", message: "no such job", hint: "" }, world, null);

  expect(printed.join("")).toBe(expected);
});
