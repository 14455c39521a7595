import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { parse } from "yaml";
import { yamlText } from "./yaml-text.ts";

const PARTS = [
  ...["a", "é", "no", "1:30", "0o7", "010", "1e3", "null", "~", "<<", "=", "---"],
  ...[" ", "\n", "\n", "\t", "\r", ": ", " #", "- ", "'", '"', "\\", "[", ",", "|", "*", "%"],
  ...["\u202e", "\u009b", "\u0085", "\u00a0", "\ufeff", "\u001b"],
];

test("parsers of YAML 1.1 and 1.2 read the same values", async () => {
  const text = fc.array(fc.constantFrom(...PARTS), { maxLength: 5 }).map((all) => all.join(""));

  const roundTrips = fc.property(text, text, (key, value) => {
    const data = { top: value, inner: { [key]: value }, list: [value, { [key]: [value] }] };

    const yaml = yamlText(data);

    expect(yaml).not.toMatch(/[^\P{Cc}\t\n]|\u202e/u);
    expect(parse(yaml)).toEqual(data);
    expect(parse(yaml, { version: "1.1" })).toEqual(data);
    // Bun takes even a quoted `<<` for a merge.
    if (key !== "<<") expect(Bun.YAML.parse(yaml)).toEqual(data);
  });
  await fc.assert(roundTrips, { numRuns: 100, seed: 1 });
});
