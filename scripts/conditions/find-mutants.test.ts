import { expect, test } from "bun:test";
import { assert } from "../../engine/lib/assert.ts";
import { findMutants } from "./find-mutants.ts";

test.each([
  [
    "x = f(a) && !b && c",
    ["x = false", "x = (!b) && (c)", "x = (f(a)) && (c)", "x = (f(a)) && (!b)"],
  ],
  [
    "x = a || (b && c)",
    ["x = true", "x = (b && c)", "x = (a)", "x = a || ((c))", "x = a || ((b))"],
  ],
  ['x = "é😀" < b', ["x = true", "x = false", 'x = ("é😀") >= (b)']],
  ["if (!a) f()", ["if (true) f()", "if (false) f()"]],
  ["x = a ? 1 : 2", ["x = true ? 1 : 2", "x = false ? 1 : 2"]],
  ["a.some((b) => b.c)", ["a.some((b) => true)", "a.some((b) => false)"]],
  ["while (a !== b) f()", ["while ((a) === (b)) f()"]],
  ["x = a ?? f<B>(c + 1)", []],
])("changes each condition of %s", (source, expected) => {
  const mutants = findMutants("a.ts", source);

  assert(mutants.ok, "the source is valid");
  const mutated = mutants.value.map(
    ({ edit }) => source.slice(0, edit.start) + edit.text + source.slice(edit.end),
  );
  expect(mutated).toEqual(expected);
});
