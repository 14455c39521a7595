import { expect, test } from "bun:test";
import { createMask } from "./mask-values.ts";

test.each([
  ["every occurrence", ["s.cret\n"], "s.cret secret s.cret", "*** secret ***"],
  ["values that overlap", ["abcd", "cdef", "bc"], "-abcdef-", "-***-"],
  ["one line of a value", ['{\r\n  "key": "k1"\r\n}'], 'bad {"key": "k1"}', "bad {***}"],
  ["a short value", ["42"], "pin 42", "pin ***"],
  ["the start of a value before a cut", ["swordfish"], "sword is sword…", "sword is ***…"],
  ["the end of a value after a cut", ["swordfish"], "…fish is fish", "…*** is fish"],
  ["nothing for an empty value", ["", "\n"], "text…", "text…"],
])("masks %s", (_, values, text, masked) => {
  expect(createMask(values)(text)).toBe(masked);
});
