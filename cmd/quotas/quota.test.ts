import { expect, test } from "bun:test";
import type { Args } from "../cli/args.ts";
import { readLimits } from "./quota.ts";

const given = (flags: Readonly<Record<string, number>>): Args => ({
  ...flags,
  positionals: [],
  jobCommand: [],
});

test("an unspecified limit is kept, and 0 removes a limit", () => {
  const known = { running: 0, jobs: 100, share: 2 };

  expect(readLimits(given({ running: 3 }), known)).toEqual({ ...known, running: 3 });
  expect(readLimits(given({ jobs: 0 }), known)).toEqual({ ...known, jobs: 0 });
  expect(() => readLimits(given({}), known)).toThrow("no limit specified");
});
