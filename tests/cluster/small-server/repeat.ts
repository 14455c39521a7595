import { expect } from "bun:test";
import type { Result } from "../../../engine/lib/result.ts";
import type { NlError } from "../../../engine/model/error-code.ts";

/** Returns the rejection, or "" if there was none. */
type Add = (i: number) => Promise<string>;

export const rejectionOf = (result: Result<unknown, NlError>): string =>
  result.ok ? "" : result.error.message;

/** Every call must be accepted. */
export async function repeat(count: number, add: Add, atOnce = 32): Promise<void> {
  expect((await addUpTo(count, add, atOnce)).rejection).toBe("");
}

/** Adds until a rejection that matches. It must come within `countMax` calls. */
export async function fill(
  what: string,
  { countMax, until, atOnce = 32 }: { countMax: number; until: RegExp; atOnce?: number },
  add: Add,
): Promise<number> {
  const { count, rejection } = await addUpTo(countMax + 1, add, atOnce);
  console.log(`${what}: ${count} accepted, then ${rejection.slice(0, 250)}`);
  expect(rejection).toMatch(until);
  return count;
}

async function addUpTo(countMax: number, add: Add, atOnce: number) {
  let [next, count, rejection] = [0, 0, ""];
  const work = async (): Promise<void> => {
    while (next < countMax && rejection === "") {
      const answer = await add(next++);
      if (answer === "") count += 1;
      else rejection ||= answer;
    }
  };
  await Promise.all(Array.from({ length: atOnce }, work));
  return { count, rejection };
}
