import { expect, test } from "bun:test";
import type { Index, Term } from "../model/ids.ts";
import { Waiters } from "./waiters.ts";

/** Waits for entries 1 to 3 of term 2 and records each answer. */
function waiting() {
  const waiters = new Waiters();
  const reported = new Map<number, string>();
  for (const index of [1, 2, 3]) {
    waiters.add(index as Index, {
      term: 2 as Term,
      expiresAtMillis: 5_000,
      done: (answer) => void reported.set(index, answer.ok ? "ok" : answer.error.kind),
    });
  }
  return { waiters, reported };
}

test("a snapshot that covers the entries leaves their outcome unknown", () => {
  const { waiters, reported } = waiting();

  waiters.overtake(2 as Index);

  expect(Object.fromEntries(reported)).toEqual({ 1: "indefinite", 2: "indefinite" });
  expect(waiters.size).toBe(1);
});

test("an entry that this log has lost may still be committed elsewhere", () => {
  const { waiters, reported } = waiting();

  waiters.add(2 as Index, { term: 4 as Term, expiresAtMillis: 9_000, done: () => {} });

  expect(Object.fromEntries(reported)).toEqual({ 2: "indefinite" });
});
