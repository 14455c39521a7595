import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { createMask } from "./mask-values.ts";

test.each([
  ["every occurrence", ["s.cret\n"], "s.cret secret s.cret", "*** secret ***"],
  ["values that overlap", ["abcd", "cdef", "bc"], "-abcdef-", "-***-"],
  ["one line of a value", ['{\r\n  "key": "k1"\r\n}'], 'bad {"key": "k1"}', "bad {***}"],
  ["the password in a value", ["ftp://app:swordfish@db"], "app swordfish", "app ***"],
  ["a short value", ["42"], "pin 42", "pin ***"],
  ["the start of a value before a cut", ["swordfish"], "sword is sword…", "sword is ***…"],
  ["the end of a value after a cut", ["swordfish"], "…fish is fish", "…*** is fish"],
  ["nothing for an empty value", ["", "\n"], "text…", "text…"],
])("masks %s", (_, values, text, masked) => {
  expect(createMask(values)(text)).toBe(masked);
});

test("hides the same characters as a search for each value at each position", async () => {
  const unit = fc.constantFrom("a", "b", "c", "…");
  const values = fc.array(fc.string({ unit, minLength: 1, maxLength: 6 }), { maxLength: 4 });

  await fc.assert(
    fc.property(values, fc.string({ unit, maxLength: 30 }), (secrets, text) => {
      const masked = createMask(secrets)(text);

      expect(masked.replace(/\*+/g, "*")).toBe(maskByDefinition(secrets, text));
    }),
    { numRuns: 2_000 },
  );
});

function maskByDefinition(secrets: readonly string[], text: string): string {
  const characters = [...text];
  for (let start = 0; start < text.length; start++) {
    for (let end = start + 1; end <= text.length; end++) {
      const part = text.slice(start, end);
      const isCutFrom = (secret: string): boolean =>
        (text[end] === "…" && secret.startsWith(part)) ||
        (text[start - 1] === "…" && secret.endsWith(part));
      const isHidden = secrets.includes(part) || (part.length >= 3 && secrets.some(isCutFrom));
      if (isHidden) characters.fill("*", start, end);
    }
  }
  return characters.join("").replace(/\*+/g, "*");
}
