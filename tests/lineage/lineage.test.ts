import { expect, test } from "bun:test";
import { runsTier } from "../support/tier.ts";
import { advance, compareRerun, startRun, timeOut } from "./operations.ts";
import { compareReaders } from "./readers.ts";
import { runSequence } from "./sequence.ts";
import { type Subject, World } from "./world.ts";

const FIRST_SEED = Number(process.env["NL_LINEAGE_FROM"] ?? 1);
const SEQUENCES = Number(process.env["NL_LINEAGE_SEQUENCES"] ?? (runsTier("ci") ? 400 : 6));

test("the rerun of an alarm's rerun receives the failure that it reports", async () => {
  expect((await runSequence(9538)).trace).toContain("step alarm after [a:failure] ");
});

test("a deleted rerun is reported as deleted, and not as other work", async () => {
  expect((await runSequence(215)).trace).toContain("nl rm 000000000003");
});

// Random sequences almost never rerun every step that a timeout has ended.
test("a flow that timed out completes once each step has been rerun", async () => {
  const states = new Set<string>();

  for (let seed = 1; seed <= 20; seed++) {
    const world = new World(seed);
    startRun(world);
    await timeOut(world);
    const subject = world.subjects[0] as Subject;
    for (const known of [...world.known.values()]) {
      const request = { jobId: known.id, newJobId: world.newId(), onlyFailed: false };
      await compareRerun(world, known, request);
      while (advance(world, 0));
      await compareReaders(world, subject);
    }
    if (subject.model.hasTimedOut) states.add(subject.model.state);
  }

  expect(states).toContain("completed");
});

test("every reader agrees with the model after each operation of random sequences", async () => {
  const reached = { forced: 0, outOfDate: 0, repaired: 0 };

  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEQUENCES; seed++) {
    for (const { model } of (await runSequence(seed)).subjects) {
      const hasFailed = model.works.some(({ end }) => end === "failed");
      reached.forced += Number(model.works.some(({ isForced }) => isForced));
      reached.outOfDate += Number(model.steps.some((step) => model.outOfDate(step).length > 0));
      reached.repaired += Number(hasFailed && model.state === "completed");
    }
  }

  // A sequence that is replayed alone need not reach them.
  const expected = Math.floor(SEQUENCES / 50);
  expect(Math.min(...Object.values(reached))).toBeGreaterThanOrEqual(expected);
});
