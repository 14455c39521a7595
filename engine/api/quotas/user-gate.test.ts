import { expect, test } from "bun:test";
import { ok } from "../../lib/result.ts";
import type { Caller } from "../pipeline/caller.ts";
import { UserGate } from "./user-gate.ts";

const submitter = (name: string): Caller => ({
  principal: { kind: "user", name, role: "submitter" },
  credential: null,
  deadlineMillis: 0,
  signal: null,
  forwarded: false,
});
const [alice, bob] = [submitter("alice"), submitter("bob")];

test("a waiting call holds its user's slot until it is answered", async () => {
  const gate = new UserGate(1, "calls");
  const end = Promise.withResolvers<ReturnType<typeof ok<number>>>();
  const waiting = gate.answer(bob, () => end.promise);

  expect(await gate.answer(bob, async () => ok(2))).toMatchObject({
    error: { code: "overloaded" },
  });
  expect(await gate.answer(alice, async () => ok(2))).toEqual(ok(2));

  end.resolve(ok(1));
  await waiting;
  expect(gate.enter(bob).ok).toBe(true);
});

test("a reader that stops early frees its slot", async () => {
  const gate = new UserGate(1, "streams");
  const reader = gate.read(bob, async function* () {
    yield* [ok(1), ok(2)];
  });
  await reader.next();
  expect(gate.enter(bob).ok).toBe(false);

  await reader.return(undefined);

  expect(gate.enter(bob).ok).toBe(true);
});
