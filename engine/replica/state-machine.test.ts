import { expect, test } from "bun:test";
import type { Index, Term } from "../model/ids.ts";
import type { Clock } from "../platform/clock.ts";
import type { Entry } from "../raft/types.ts";
import { createEmptyState } from "../state/create-state.ts";
import { ApplyBudget, StateMachine } from "./state-machine.ts";
import { FakeWorld } from "./testing/fake-world.ts";

const ROUNDS = 100;
const ENTRIES_PER_ROUND = 40;

/** Each reading advances 3 ms, so a turn ends long before the queue is empty. */
let nowMillis = 0;
const slowClock: Clock = {
  ...new FakeWorld().clock,
  monotonicMillis: () => {
    nowMillis += 3;
    return nowMillis;
  },
};

test("releases applied entries even when the queue is never empty", async () => {
  const machine = new StateMachine(createEmptyState("test-cluster"), null, slowClock);
  const references = applyWithBacklog(machine);

  await Promise.resolve();
  Bun.gc(true);

  // The collector scans the stack conservatively, so a few entries may survive.
  const left = references.filter((reference) => reference.deref() !== undefined);
  expect(left.length).toBeLessThan(machine.waitingCount + 2 * ENTRIES_PER_ROUND);
});

/** Simulate a slow state machine: entries arrive as fast as they are applied, with a backlog. */
function applyWithBacklog(machine: StateMachine): readonly WeakRef<Entry>[] {
  const references: WeakRef<Entry>[] = [];
  const take = (count: number): void => {
    const entries = Array.from({ length: count }, (_, at) => entryAt(references.length + at + 1));
    for (const entry of entries) references.push(new WeakRef(entry));
    machine.enqueue(entries);
  };
  take(2 * ENTRIES_PER_ROUND);
  for (let round = 0; round < ROUNDS; round++) {
    machine.applySome(new ApplyBudget(slowClock));
    expect(machine.waitingCount).toBeGreaterThan(0);
    take(ENTRIES_PER_ROUND);
  }
  return references;
}

const entryAt = (index: number): Entry => ({
  index: index as Index,
  term: 1 as Term,
  kind: "noop",
  data: new Uint8Array(0),
});
