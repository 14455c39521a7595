import { expect, test } from "bun:test";
import { lastWritten, stripStyles, styledChunks } from "./output-text.ts";

test("colour and bold sequences become styles, and a reset clears them", () => {
  expect(styledChunks("a \u001b[1;31mred\u001b[0m b")).toEqual([
    { text: "a ", color: "", isBold: false },
    { text: "red", color: "red", isBold: true },
    { text: " b", color: "", isBold: false },
  ]);
});

test("cursor and title sequences are removed, and markup stays text", () => {
  const line = "\u001b]0;title\u0007\u001b[2J\u001b[Hx<img src=a onerror=b>\u0008";

  expect(stripStyles(line)).toBe("x<img src=a onerror=b>␈");
});

test("a progress line shows its last state, and later output overwrites it", () => {
  expect(stripStyles("10 %\r50 %\r100 %\r")).toBe("100 %");
  expect(lastWritten("10 %\r50 %\r")).toBe("50 %\r");
  expect(lastWritten(`${lastWritten("10 %\r50 %\r")}60 %`)).toBe("60 %");
  expect(["", "\r", "\r\r", "plain"].map(stripStyles)).toEqual(["", "", "", "plain"]);
});
