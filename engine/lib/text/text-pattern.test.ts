import { expect, test } from "bun:test";
import { patternTest } from "./text-pattern.ts";

test("a star matches any text, including none, and no character matches twice", () => {
  const matching = (pattern: string, ...texts: string[]) => texts.filter(patternTest(pattern));

  expect(matching("train", "train", "trains")).toEqual(["train"]);
  expect(matching("train-*", "train-", "train-7", "train")).toEqual(["train-", "train-7"]);
  expect(matching("*a*b*", "ab", "xaxbx", "ba")).toEqual(["ab", "xaxbx"]);
  expect(matching("aba*aba", "ababa", "abaaba")).toEqual(["abaaba"]);
  expect(matching("*", "", "anything")).toEqual(["", "anything"]);
});
