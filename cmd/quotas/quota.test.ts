import { expect, test } from "bun:test";
import { Invocation } from "../cli/invocation.ts";
import { readLimits } from "./quota.ts";

const given = (flags: Readonly<Record<string, string>>): Invocation =>
  new Invocation({ flags: new Map(Object.entries(flags)), positionals: [], command: [] });

test("an unspecified limit is kept, and 0 removes a limit", () => {
  const known = { running: 0, jobs: 100, share: 2 };

  expect(readLimits(given({ running: "3" }), known)).toEqual({ ...known, running: 3 });
  expect(readLimits(given({ jobs: "0" }), known)).toEqual({ ...known, jobs: 0 });
  expect(() => readLimits(given({}), known)).toThrow("no limit specified");
});
