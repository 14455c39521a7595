import { getRun } from "../../../engine/api/schedules/get-run.ts";
import { getSchedule } from "../../../engine/api/schedules/read-schedules.ts";
import { assert } from "../../../engine/lib/assert.ts";
import { GetRunRequest, GetScheduleRequest } from "../../../proto/gen/nl/v1/schedules.ts";
import { ALICE } from "../api-cluster.ts";
import { type Ledger, outcomeOf } from "./ledger.ts";
import type { World } from "./world.ts";

/** What nl reports, by question. A question has no entry if nl reports that the answer has expired. */
export type Answers = Map<string, string>;

/** Compares what nl reports about each schedule with its ledger. */
export async function compareReaders(world: World): Promise<Answers> {
  const answers: Answers = new Map();
  for (const ledger of world.live) {
    await compareHistory(world, ledger, answers);
    await compareDates(world, ledger);
  }
  return answers;
}

async function compareHistory(
  world: World,
  { name, runs }: Ledger,
  answers: Answers,
): Promise<void> {
  const read = await getSchedule(
    world.nl.context,
    ALICE,
    GetScheduleRequest.fromPartial({ name, historyLimit: 1_000 }),
  );
  assert(read.ok, "a schedule can be read");
  for (const { instant, outcome, flowState, jobs } of read.value.schedule?.history ?? []) {
    const run = runs.get(instant);
    const state = flowState || jobs[0]?.state.replace("pending", "running") || outcome;
    if (run && !run.mayBeUnknown) world.expect("the outcome in the history", state, outcomeOf(run));
    answers.set(`${name} ${instant}`, state);
  }
}

async function compareDates(world: World, { name, sortedRuns }: Ledger): Promise<void> {
  for (const { date, at } of sortedRuns.filter(({ jobs }) => jobs.every(world.isStored))) {
    const found = await getRun(world.nl.context, ALICE, GetRunRequest.fromPartial({ name, date }));
    if (!found.ok && found.error.code === "ambiguous_id") continue;
    world.expect("the run of a date", found.ok && found.value.flow?.scheduledAt, at);
  }
}
