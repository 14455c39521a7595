import { expect, test } from "bun:test";
import { asTyped } from "../cli/program-name.ts";
import { renderPage } from "./render-page.ts";

test("commands of a page can be pasted where nl has another name", () => {
  const page = "`nl up` starts it.\n\n```console\n$ id=$(nl submit -- true)\n```\n";
  const typed = (line: string) => asTyped(line, { NL_PROGRAM: "scripts/nl" });

  expect(renderPage(page, { columns: 80, asTyped: typed })).toBe(
    "`nl up` starts it.\n\n  $ id=$(scripts/nl submit -- true)\n",
  );
});

test("the widest column of a table wraps to the terminal", () => {
  const page = `| Field | Description |\n|---|---|\n| a | ${"word ".repeat(8)}|\n`;

  expect(renderPage(page, { columns: 40, asTyped: (line) => line }).split("\n")).toEqual([
    "  Field  Description",
    "  a      word word word word word word",
    "         word word",
    "",
  ]);
});
