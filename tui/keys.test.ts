import { describe, expect, test } from "bun:test";
import type { Key } from "ink";
import { keyNames } from "./keys.ts";

const none = {} as Key;

describe("keys", () => {
  test("that come alone have the names that Ink gives them", () => {
    expect(keyNames("\r", { ...none, return: true })).toEqual(["return"]);
    expect(keyNames("", { ...none, escape: true })).toEqual(["escape"]);
    expect(keyNames("c", { ...none, ctrl: true })).toEqual(["ctrl-c"]);
  });

  test("that arrive together are reported one by one, including Enter", () => {
    expect(keyNames("a:b\r", none)).toEqual(["a", ":", "b", "return"]);
    expect(keyNames("x\u007fy", none)).toEqual(["x", "backspace", "y"]);
  });

  test("that arrive together keep their Ctrl combinations", () => {
    expect(keyNames("/\u0015\r", none)).toEqual(["/", "ctrl-u", "return"]);
    expect(keyNames("\u0004\u0004", none)).toEqual(["ctrl-d", "ctrl-d"]);
  });

  test("are not read out of mouse reports", () => {
    expect(keyNames("[<0;10;5M", none)).toEqual([]);
  });
});
