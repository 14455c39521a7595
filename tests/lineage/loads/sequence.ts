import { getRun } from "../../../engine/api/schedules/get-run.ts";
import { getSchedule } from "../../../engine/api/schedules/read-schedules.ts";
import type { UnixMillis } from "../../../engine/model/ids.ts";
import { overrideLimits } from "../../../engine/model/limits.ts";
import { CARRIED_VALUE } from "../../../engine/state/runs/carried-value.ts";
import { runAt } from "../../../engine/state/runs/read-runs.ts";
import { RUN_HISTORY } from "../../../engine/state/runs/run-history.ts";
import { SCHEDULED_RUN } from "../../../engine/state/runs/scheduled-run.ts";
import { SCHEDULE } from "../../../engine/state/schedules/schedule.ts";
import { GetScheduleRequest } from "../../../proto/gen/nl/v1/schedules.ts";
import { SimRandom } from "../../sim/world/sim-random.ts";
import { ALICE } from "../api-cluster.ts";
import { HOUR } from "../weeks/definition.ts";
import {
  ACTIONS,
  type Action,
  CALM_ACTIONS,
  passTime,
  pause,
  randomFields,
  runNow,
} from "./actions.ts";
import { FRIDAYS } from "./calendar.ts";
import { openDeadline } from "./deadlines.ts";
import { lastSuccessAt } from "./ledger.ts";
import { World } from "./world.ts";

const ACTION_COUNT = 9;
/** More records than a day has, because a deadline is decided from them. */
const LIMITS = { runRecords: 8 };

/** Runs a random history. Throws, with the history, if nl differs from the model. */
export async function runSequence(seed: number, actions = ACTIONS): Promise<void> {
  using _ = overrideLimits(LIMITS);
  const random = new SimRandom(seed, "loads");
  const isCalm = actions === ACTIONS && seed % 4 === 0;
  const world = new World({
    seed,
    startAt: random.pick(FRIDAYS),
    definition: { owner: "alice", ...randomFields(random) },
    failureRate: isCalm ? 0 : random.pick([0.1, 0.3]),
    growthRate: random.pick([0.3, 0.8]),
    settings: random.pick([{}, { jobsKeptMillis: 30 * HOUR, keepsLastRuns: false }]),
  });
  try {
    await explore(world, random, isCalm ? CALM_ACTIONS : actions);
  } catch (cause) {
    const history = [JSON.stringify(world.setup), ...world.trace].join("\n");
    throw new Error(`seed ${seed}: ${cause}\n${history}`, { cause });
  }
}

async function explore(world: World, random: SimRandom, weighted: typeof ACTIONS): Promise<void> {
  const actions = weighted.flatMap(([weight, action]) =>
    Array.from({ length: weight }, () => action),
  );
  const perform = async (action: Action): Promise<void> => {
    const text = await action(world, random);
    world.trace.push(`${new Date(world.nl.now).toISOString()} ${text}`);
    world.settle();
    await compareReaders(world);
    compareValueRecords(world);
    if (weighted === CALM_ACTIONS) compareCalm(world);
  };
  await world.put(world.setup.definition);
  await perform(passTime);
  for (let count = 0; count < ACTION_COUNT; count++) await perform(random.pick(actions));
  // Whatever has happened, one good run loads all that is missing.
  world.worker.failureRate = 0;
  world.jobsLeft = Number.POSITIVE_INFINITY;
  if (world.ledger.isPaused) await perform(pause);
  world.settle();
  world.worker.rows += 1;
  await perform(runNow);
  const cursor = Number(world.ledger.value?.text);
  world.expect("the last run has loaded every row", cursor >= world.worker.rows - 6, true);
}

async function compareReaders(world: World): Promise<void> {
  const { nl, ledger, load } = world;
  const request = GetScheduleRequest.fromPartial({ name: "load", historyLimit: 1 });
  const read = await getSchedule(nl.context, ALICE, request);
  const { carried, alerts = [] } = (read.ok && read.value.schedule) || {};
  world.expect("nl schedule get", carried?.value, ledger.value?.text);
  world.expect("a deadline was not examined", openDeadline(ledger, nl.now), null);
  world.expect(
    "the alert done_by",
    alerts.some(({ kind }) => kind === "done_by"),
    ledger.late !== null,
  );
  const successAt = lastSuccessAt(ledger);
  if (runAt(nl.state, load, successAt as UnixMillis) === undefined) return;
  const found = await getRun(nl.context, ALICE, { name: "load", date: "last-success" });
  const foundAt = found.ok ? (found.value.flow?.scheduledAt ?? successAt) : found.error.code;
  if (foundAt !== "expired") world.expect("--date last-success", foundAt, successAt);
}

/** A value is stored exactly as long as a job, a run or the history refers to it. */
function compareValueRecords(world: World): void {
  const { state } = world.nl;
  const referred = new Set([
    ...state
      .records(SCHEDULED_RUN)
      .values()
      .flatMap((run) => [run.receivedId, run.storedId]),
    ...state
      .records(RUN_HISTORY)
      .values()
      .map(({ carried }) => carried?.valueId),
  ]);
  referred.delete(undefined);
  for (const { id, jobId } of state.records(CARRIED_VALUE).values()) {
    const isUsed = referred.delete(id) || (jobId !== "" && state.jobs.has(jobId));
    world.expect("an unused value is stored", isUsed ? "" : id, "");
  }
  world.expect("a value that is in use was deleted", [...referred], []);
}

function compareCalm(world: World): void {
  const { worker, ledger, nl } = world;
  const repeated = Object.values(worker.sinks)
    .flat()
    .filter((count) => count > 1);
  world.expect("rows that were loaded twice", repeated, []);
  if (!ledger.definition.polls) return;
  const report = nl.state.records(SCHEDULE).get("report");
  const last = report && runAt(nl.state, report, report.lastAt);
  if (last === undefined || last.state === "missed" || last.at < ledger.changedAt) return;
  const isReported = lastSuccessAt(ledger, last.at + 1) <= Math.max(0, ...ledger.reports);
  world.expect("a useful poll has released the report", isReported, true);
}
