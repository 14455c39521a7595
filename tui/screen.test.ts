import { expect, test } from "bun:test";
import { renderToString } from "ink";
import { createElement } from "react";
import { EMPTY_LINE, type Line, plainLine, span } from "../engine/ui/view/line.ts";
import { Screen } from "./screen.tsx";

const draw = (lines: readonly Line[], useColor = true): string =>
  renderToString(createElement(Screen, { lines, useColor }), { columns: 20 });

test("without colour, dim and inverse remain", () => {
  const line = [span("✗ failed", "error"), { ...span("older", "muted"), inverse: true }];
  const older = "\u001b[2m\u001b[7molder\u001b[27m\u001b[22m";

  expect(draw([line], true)).toBe(`\u001b[31m✗ failed\u001b[39m${older}`);
  expect(draw([line], false)).toBe(`✗ failed${older}`);
});

test("the highlight of a selected row includes its trailing spaces", () => {
  expect(draw([[{ ...span("a  "), inverse: true }]])).toBe("\u001b[7ma  \u001b[27m");
});

test("every line takes exactly one row: empty, full of wide characters, or too long", () => {
  const wide = "日本語🚀日本語🚀日本";

  const rows = draw([EMPTY_LINE, plainLine(wide), plainLine("x".repeat(30)), EMPTY_LINE]);

  expect(rows.split("\n")).toEqual(["", wide, `${"x".repeat(19)}…`, ""]);
});
