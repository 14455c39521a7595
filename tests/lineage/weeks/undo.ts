import { planUndo } from "../../../cmd/schedules/changes/earlier-definition.ts";
import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import { LIMITS } from "../../../engine/model/limits.ts";
import { putSchedule } from "../../../engine/schedules/api/put-schedule.ts";
import { getSchedule } from "../../../engine/schedules/api/read-schedules.ts";
import { GetScheduleRequest } from "../../../proto/gen/nl/v1/schedules.ts";
import type { SimRandom } from "../../sim/world/sim-random.ts";
import type { Action, Choice } from "./actions.ts";
import { DAY, type Definition, definitionMessage } from "./definition.ts";
import type { Ledger } from "./ledger.ts";
import { callerNamed, type World } from "./world.ts";

/** What the ledger expects of `nl schedule undo`. */
type Undo = {
  readonly name: string;
  readonly owner: string;
  readonly number: number | null;
  /** Null if nl must reject the undo. */
  readonly earlier: Definition | null;
  readonly paused: boolean;
  readonly mayHaveExpired: boolean;
};

/** The owner undoes a change of any schedule that the name identifies, also a removed one. */
export function undo(random: SimRandom, seen: World): Action | null {
  const isUnique = (one: Ledger): boolean =>
    seen.ledgers.every((other) => other === one || other.name !== one.name);
  const ledgers = seen.ledgers.filter(
    (one) => one.changes.length > 0 && (one.removedAt === null || isUnique(one)),
  );
  if (ledgers.length === 0) return null;
  const ledger = random.pick(ledgers);
  const number = random.chance(0.6) ? null : 1 + random.below(ledger.changes.length);
  const wanted = expectedUndo(seen, ledger, number);
  return {
    text: `undo ${JSON.stringify(wanted)}`,
    run: (world) => (world.setup.keepsFiles ? applyEarlier : sendUndo)(world, wanted),
  };
}

export const changeDefaults: Choice = (random) => {
  const timeoutMillis = random.pick([0, 20, 30]) * DAY;
  return {
    text: `the default timeout becomes ${timeoutMillis}`,
    run: (world) => setDefault(world, timeoutMillis),
  };
};

/** A file that sets `paused`, alone or together with another edit. */
export const applyPause: Choice = (random, _, { definition, isPaused }) => {
  const version = definition.version + random.below(2);
  return {
    text: `apply ${definition.name}, version ${version}, with paused: ${!isPaused}`,
    run: (world) => world.put({ ...definition, version }, { paused: !isPaused }),
  };
};

export const moveToProject: Choice = (_, { nl }, { definition }) => {
  const project = `project-${nl.now}`;
  return {
    text: `apply ${definition.name} in ${project}`,
    run: (world) => world.put(definition, { project }),
  };
};

function setDefault(world: World, timeoutMillis: number): void {
  world.defaultMillis = timeoutMillis;
  world.nl.apply({ kind: "set-job-defaults", timeoutMillis });
}

/** A file gives the same jobs only under the same defaults. */
async function withDefaultsOf<T>(world: World, earlier: Definition, run: () => Promise<T>) {
  const { defaultMillis } = world;
  setDefault(world, earlier.defaultMillis ?? 0);
  const result = await run();
  setDefault(world, defaultMillis);
  return result;
}

function expectedUndo({ nl, removals }: World, ledger: Ledger, number: number | null): Undo {
  const { name, changes, removedAt, isPaused } = ledger;
  const { owner } = ledger.definition;
  const later = changes.slice((number ?? changes.length) - 1);
  const isUnclear = number === null && ledger.wasMoved;
  const before = isUnclear || later.length > LIMITS.scheduleChanges ? null : later[0]?.before;
  const lastPaused = removedAt === null ? isPaused : changes.at(-1)?.wasPaused;
  const revertsPause = later.some(({ changesPause }) => changesPause);
  return {
    name,
    owner,
    number,
    earlier: before?.owner === owner ? before : null,
    paused: (revertsPause ? later[0]?.wasPaused : lastPaused) === true,
    mayHaveExpired:
      removedAt !== null &&
      (removals > LIMITS.removedSchedules || nl.now - removedAt >= LIMITS.removedScheduleMillis),
  };
}

async function applyEarlier(world: World, { earlier, paused }: Undo): Promise<string> {
  if (earlier === null) return "rejected";
  return withDefaultsOf(world, earlier, () => world.put(earlier, { paused }));
}

async function sendUndo(world: World, wanted: Undo): Promise<string> {
  const { name, earlier, paused } = wanted;
  const { context } = world.nl;
  const caller = callerNamed(wanted.owner);
  const request = GetScheduleRequest.fromPartial({ name, withChanges: true });
  const recorded = await getSchedule(context, caller, request);
  if (!recorded.ok) {
    world.expect("the changes may have expired", true, wanted.mayHaveExpired);
    return "expired";
  }
  const plan = planUndo(recorded.value, wanted);
  world.expect("an undo is accepted", plan.ok, earlier !== null);
  if (!plan.ok || earlier === null) return "rejected";
  const code = await world.put(earlier, { restored: plan.value, paused });
  const file = await withDefaultsOf(world, earlier, () =>
    putSchedule(context, caller, {
      schedule: { ...definitionMessage(earlier), paused },
      dryRun: true,
      takeOver: false,
      clientLevel: FEATURE_LEVEL,
    }),
  );
  const isAdded = (field: string): boolean => !!earlier.isUpgraded && field.endsWith(".kill_mode");
  const fields = file.ok ? file.value.fields.filter((field) => !isAdded(field)) : [];
  world.expect(
    "the earlier file after an undo",
    file.ok ? fields : file.error.code,
    code === "ok" ? [] : code,
  );
  return code;
}
