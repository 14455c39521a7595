import type { UnixMillis } from "../../../engine/model/ids.ts";
import { OVERLAPS } from "../../../engine/schedules/model/schedule.ts";
import { WHOLE_RUNS } from "../../../engine/schedules/state/backfill.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { specWith } from "../../../engine/state/testing/test-cluster.ts";
import { BACKFILLED } from "../checkers/jobs/backfills-run-once.ts";
import type { SimRandom } from "../world/sim-random.ts";
import type { RepeatedCommands } from "./repeated-commands.ts";
import { scriptCommand } from "./sim-task.ts";

/** Creates a paused schedule and backfills its first times. */
export function startBackfill(commands: RepeatedCommands, random: SimRandom): void {
  const { name, everyMillis, total } = BACKFILLED;
  const when = { kind: "every", everyMillis } as const;
  const timing = { when, timezone: "UTC", startsAt: 0 as UnixMillis };
  const script = { runMillis: random.pick([5, 50, 400]), exitCode: 0, exitsOnTerm: true };
  const spec = encodeSpec(
    specWith({ name, driver: "plain", isOnLostExplicit: true, command: scriptCommand(script) }),
  );
  const jobs = [{ name, spec, secrets: [] }];
  const order = { ...timing, overlap: random.pick(OVERLAPS), catchUpMax: 0, jitterMillis: 0, jobs };
  const range = { from: everyMillis as UnixMillis, to: (total * everyMillis) as UnixMillis, total };
  const plan = {
    ...timing,
    ...range,
    ...WHOLE_RUNS,
    backfillId: "b",
    maxParallel: 1 + random.below(3),
    rerun: true,
  };
  const put = {
    kind: "put-schedule",
    name,
    order,
    paused: true,
    nextAt: null,
    mayUseAll: true,
  } as const;
  // A late repetition of `put` changes the revision, so the backfill may have to be requested again.
  const request = (): void =>
    commands.until(put, (_, revision) =>
      commands.until({ kind: "start-backfill", name, revision, plan }, ({ kind }) => {
        if (kind === "refused") request();
      }),
    );
  request();
}
