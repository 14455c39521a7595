import { rerunFlow } from "../../../engine/api/flows/rerun-flow.ts";
import { removeJob } from "../../../engine/api/jobs/remove-job.ts";
import { rerunJob } from "../../../engine/api/reruns/rerun-job.ts";
import { backfillSchedule } from "../../../engine/schedules/api/backfill-schedule.ts";
import { removeSchedule, runSchedule } from "../../../engine/schedules/api/change-schedule.ts";
import { getRun } from "../../../engine/schedules/api/get-run.ts";
import { pauseSchedule } from "../../../engine/schedules/api/pause-schedule.ts";
import { putNightly } from "../../../engine/state/testing/test-schedule.ts";
import { RerunFlowRequest } from "../../../proto/gen/nl/v1/flows.ts";
import { RerunJobRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { BackfillScheduleRequest, GetRunRequest } from "../../../proto/gen/nl/v1/schedules.ts";
import type { SimRandom } from "../../sim/world/sim-random.ts";
import { ALICE } from "../api-cluster.ts";
import { submitUnrelated } from "../unrelated-work.ts";
import { DAILY, DAY, type Definition, dateIn, HOUR, ZONES, type Zone } from "./definition.ts";
import { type Ledger, outcomeOf, type SeenRun } from "./ledger.ts";
import { callerNamed, codeOf, type World } from "./world.ts";

/** Something that a user does. It names no job id, so another world can repeat it. */
export type Action = {
  readonly text: string;
  /** A call returns its error code, or `ok`. */
  readonly run: ((world: World) => Promise<string>) | ((world: World) => void);
};

/** `ledger` is that of a random schedule. Null if the action does not apply. */
export type Choice = (random: SimRandom, seen: World, ledger: Ledger) => Action | null;

const timeOf = ({ at }: SeenRun): string => new Date(at).toISOString();

const sameRun = (world: World, { ledger, at }: SeenRun): SeenRun =>
  world.ledger(ledger.name)?.runs.get(at) as SeenRun;

const randomFields = (random: SimRandom) => ({
  period: random.pick(["daily", "daily", "daily", "weekly", "monthly"] as const),
  hour: random.pick([1, 2, 6, 22]),
  zone: random.pick(Object.keys(ZONES) as Zone[]),
  steps: random.pick([["load"], DAILY.steps]),
  version: random.below(3),
  overlap: random.pick(["skip", "skip", "queue", "replace", "allow"]),
  keep: random.pick([
    {},
    {},
    {},
    { keepRuns: 1 },
    { keepRuns: 4 },
    { keepMillis: DAY },
    { keepMillis: 9 * DAY },
  ]),
  catchUpMax: random.pick([0, 1, 1, 2, 100]),
});

async function putAll(world: World, definitions: readonly Definition[]): Promise<string> {
  const codes = [];
  for (const definition of definitions) codes.push(await world.put(definition));
  return codes.find((code) => code !== "ok") ?? "ok";
}

const apply = (...definitions: readonly Definition[]): Action => ({
  text: `apply ${definitions.map((one) => JSON.stringify(Object.values(one))).join("; ")}`,
  run: (world) => putAll(world, definitions),
});

export function createSchedules(random: SimRandom): Action {
  const etl = { ...DAILY, ...randomFields(random) };
  const report = { ...DAILY, ...randomFields(random), name: "report", needs: etl.name };
  return random.chance(0.6) ? apply(etl, report) : apply(etl);
}

export function passTime(random: SimRandom, { nl }: World): Action {
  const isOutage = random.chance(0.2);
  const hours = random.pick(isOutage ? [30, 80, 200] : [5, 24, 24, 48, 72, 100]);
  const end = nl.now + hours * HOUR;
  return {
    text: `${hours} hours ${isOutage ? "of outage" : "pass"}`,
    run: (world) => world.passUntil(end, isOutage),
  };
}

const edit: Choice = (random, _, { definition }) => {
  const fields = randomFields(random);
  const field = random.pick(["hour", "zone", ...Object.keys(fields)]) as keyof typeof fields;
  return apply({ ...definition, [field]: fields[field] });
};

const editNeeds: Choice = (random, { live }, { definition }) =>
  apply({ ...definition, needs: definition.needs === null ? random.pick(live).name : null });

const takeOver: Choice = (_, { live }, { definition }) => {
  const owner = definition.owner === "alice" ? "bob" : "alice";
  const definitions = live.map((one) => ({ ...one.definition, owner }));
  return apply(...definitions.sort((a, b) => Number(a.needs !== null) - Number(b.needs !== null)));
};

async function remove(world: World, name: string): Promise<string> {
  const removed = await removeSchedule(world.nl.context, ALICE, { name });
  if (!removed.ok) return codeOf(removed);
  const ledger = world.ledger(name) as Ledger;
  world.noteChange(ledger, ledger.definition);
  Object.assign(ledger, { removedAt: world.nl.now, isPaused: false });
  world.removals += 1;
  return "ok";
}

/** As `nl apply --prune` does it. */
const rename: Choice = (_, { live, ledgers }, { definition, name: old }) => {
  const name = `${old}${ledgers.length}`;
  const dependents = live.map((one) => one.definition).filter(({ needs }) => needs === old);
  const definitions = [
    { ...definition, name },
    ...dependents.map((one) => ({ ...one, needs: name })),
  ];
  return {
    text: `rename ${old} to ${name}`,
    run: async (world) => {
      const code = await putAll(world, definitions);
      return code === "ok" ? remove(world, old) : code;
    },
  };
};

const removeOne: Choice = (_, __, { name }) => ({
  text: `remove ${name}`,
  run: (world) => remove(world, name),
});

export function recreate(random: SimRandom, seen: World): Action | null {
  const removed = seen.ledgers.filter(({ name }) => seen.ledger(name) === undefined);
  if (removed.length === 0) return null;
  const { definition } = random.pick(removed);
  return apply({ ...definition, owner: random.pick([definition.owner, "alice", "bob"]) });
}

const pause: Choice = (_, __, { name, isPaused }) => ({
  text: `${isPaused ? "resume" : "pause"} ${name}`,
  run: async (world) => {
    (world.ledger(name) as Ledger).isPaused = !isPaused;
    return codeOf(await pauseSchedule(world.nl.context, ALICE, { name, paused: !isPaused }));
  },
});

const pauseCluster: Choice = (_, { isPaused }) => ({
  text: `${isPaused ? "resume" : "pause"} the cluster`,
  run: (world) => {
    world.isPaused = !isPaused;
    world.nl.apply(isPaused ? { kind: "resume-cluster" } : { kind: "pause-cluster", message: "" });
  },
});

const stopWorker: Choice = (_, { isWorkerDown }) => ({
  text: `the worker ${isWorkerDown ? "returns" : "stops"}`,
  run: (world) => {
    world.isWorkerDown = !isWorkerDown;
  },
});

/** Without it, most histories would end in their first pause. */
const resume: Choice = (random, seen, ledger) => {
  if (seen.isPaused) return pauseCluster(random, seen, ledger);
  if (seen.isWorkerDown) return stopWorker(random, seen, ledger);
  return ledger.isPaused ? pause(random, seen, ledger) : null;
};

const runNow: Choice = (_, __, { name }) => ({
  text: `run ${name}`,
  run: async (world) => {
    const { nl, newId } = world;
    const result = await runSchedule(nl.context, ALICE, { name, jobId: newId(), parameters: {} });
    if (result.ok) world.ledger(name)?.requested.add(nl.now);
    return codeOf(result);
  },
});

/** `nl flow rerun NAME --date TIME`. */
export async function rerunByDate(
  world: World,
  run: SeenRun,
  onlyFailed: boolean,
): Promise<string> {
  const { context } = world.nl;
  const caller = callerNamed(run.definition.owner);
  const found = await getRun(
    context,
    caller,
    GetRunRequest.fromPartial({ name: run.ledger.name, date: timeOf(run) }),
  );
  if (!found.ok) return codeOf(found);
  // A time that still waits is found, even if the jobs of its backfill were deleted.
  if (found.value.waiting && !found.value.flow?.id) return "expired";
  const { flow, wholeJobId: jobId } = found.value;
  const id = world.newId();
  return codeOf(
    run.definition.steps.length > 1
      ? await rerunFlow(
          context,
          caller,
          RerunFlowRequest.fromPartial({
            flow: flow?.id ?? "",
            newFlowId: id,
            onlyFailed,
            options: { original: true },
          }),
        )
      : await rerunJob(
          context,
          caller,
          RerunJobRequest.fromPartial({ jobId, newJobId: id, original: true }),
        ),
  );
}

const repair: Choice = (random, _, { sortedRuns, name }) => {
  const onlyFailed = random.chance(0.85);
  const outcomes = onlyFailed ? ["failed", "cancelled"] : ["failed", "completed"];
  const runs = sortedRuns.filter((run) => outcomes.includes(outcomeOf(run))).slice(-3);
  if (runs.length === 0) return null;
  const chosen = random.pick(runs);
  return {
    text: `rerun ${name} ${timeOf(chosen)}${onlyFailed ? " --failed" : ""}`,
    run: async (world) => {
      const run = sameRun(world, chosen);
      const isIdle = world.nl.state.counts.pending === 0;
      const isWhole = run.jobs.every(world.isStored);
      const code = await rerunByDate(world, run, onlyFailed);
      if (isWhole && isIdle) world.expect("the rerun of a stored run", code, "ok");
      return code;
    },
  };
};

const backfill: Choice = (random, { nl }, { name, definition: { zone, owner } }) => {
  const start = nl.now - random.pick([0, 1, 1, 2, 2, 3, 5]) * DAY;
  const range = {
    name,
    from: dateIn(start, zone),
    to: dateIn(start + random.below(3) * DAY, zone),
  };
  const rerun = random.chance(0.3);
  return {
    text: `backfill ${Object.values(range).join(" ")}${rerun ? " --rerun" : ""}`,
    run: async (world) => {
      const request = BackfillScheduleRequest.fromPartial({
        ...range,
        rerun,
        ignoreNeeds: true,
        backfillId: world.newId(),
      });
      const plan = await backfillSchedule(world.nl.context, ALICE, { ...request, dryRun: true });
      if (!rerun && plan.ok && plan.value.times.some(({ isBeforeRecords }) => isBeforeRecords))
        world.hasActedOnExpired = true;
      return codeOf(await backfillSchedule(world.nl.context, callerNamed(owner), request));
    },
  };
};

const backfillTwice: Choice = (_, __, { name, sortedRuns, definition }) => {
  const date = sortedRuns.at(-1)?.date;
  if (date === undefined) return null;
  return {
    text: `backfill ${name} ${date} --rerun, twice`,
    run: async (world) => {
      for (const backfillId of [world.newId(), world.newId()]) {
        const request = BackfillScheduleRequest.fromPartial({
          name,
          from: date,
          to: date,
          rerun: true,
          ignoreNeeds: true,
          backfillId,
        });
        await backfillSchedule(world.nl.context, callerNamed(definition.owner), request);
        world.work();
      }
      return "ok";
    },
  };
};

const cancel: Choice = (_, __, { sortedRuns, name }) => {
  const run = sortedRuns.find((one) => outcomeOf(one) === "running");
  if (run === undefined) return null;
  return {
    text: `cancel ${name} ${timeOf(run)}`,
    run: (world) => {
      for (const { id } of sameRun(world, run).jobs)
        world.nl.apply({ kind: "cancel-job", jobId: id });
    },
  };
};

const removeJobs: Choice = (random, seen, { sortedRuns, name }) => {
  const runs = sortedRuns.filter(
    (run) => outcomeOf(run) !== "running" && run.jobs.every(seen.isStored),
  );
  if (runs.length === 0) return null;
  const run = random.pick(runs);
  const chosen = run.jobs.map(() => random.chance(0.7));
  return {
    text: `rm ${name} ${timeOf(run)} ${chosen}`,
    run: async (world) => {
      for (const { id } of sameRun(world, run).jobs.filter((_, i) => chosen[i])) {
        world.expect(
          "nl rm",
          codeOf(await removeJob(world.nl.context, ALICE, { jobId: id })),
          "ok",
        );
      }
      return "ok";
    },
  };
};

const flood: Choice = () => ({
  text: "unrelated flows and jobs",
  run: ({ nl, newId }) => void submitUnrelated(nl, newId),
});

const floodSchedules: Choice = () => ({
  text: "unrelated schedules run once, and are removed with their jobs",
  run: async (world) => {
    const { nl } = world;
    for (const jobId of [world.newId(), world.newId()]) {
      const name = `other${jobId}`;
      nl.apply({ ...putNightly(), name, paused: true });
      await runSchedule(nl.context, ALICE, { name, jobId, parameters: {} });
      nl.apply({ kind: "cancel-job", jobId });
      await removeJob(nl.context, ALICE, { jobId });
      await removeSchedule(nl.context, ALICE, { name });
      world.removals += 1;
    }
    return "ok";
  },
});

const pauseBriefly: Choice = (_, { isPaused }) =>
  isPaused
    ? null
    : {
        text: "two short pauses of the cluster",
        run: ({ nl }) => {
          for (const message of ["first", "second"]) {
            nl.apply({ kind: "pause-cluster", message });
            nl.apply({ kind: "resume-cluster" });
          }
        },
      };

const restart: Choice = (random, { isPaused }) => {
  const how = random.pick(
    isPaused ? (["reload"] as const) : (["reload", "reload", "restore"] as const),
  );
  return {
    text: how,
    run: (world) => {
      world.nl[how]();
      world.changeLeader();
    },
  };
};

export const UPGRADE: Action = { text: "upgrade", run: (world) => world.upgrade() };

/** Each choice, with its weight. */
export const CHOICES: readonly (readonly [number, Choice])[] = [
  [12, passTime],
  [9, repair],
  [4, backfill],
  [1, backfillTwice],
  [7, edit],
  [2, editNeeds],
  [1, takeOver],
  [2, rename],
  [1, removeOne],
  [4, recreate],
  [2, pause],
  [1, pauseCluster],
  [2, stopWorker],
  [8, resume],
  [2, runNow],
  [2, cancel],
  [2, removeJobs],
  [2, flood],
  [1, floodSchedules],
  [1, pauseBriefly],
  [2, restart],
];

/** What an undo follows. Its histories have these in addition. */
export const BEFORE_UNDO: typeof CHOICES = [
  [12, edit],
  [6, removeOne],
  [4, rename],
  [4, takeOver],
  [6, pause],
  [8, restart],
];
