import { describe, expect, test } from "bun:test";
import type { Caller } from "../../../engine/api/pipeline/caller.ts";
import { withSharing } from "../../../engine/api/pipeline/team-member.ts";
import { assert } from "../../../engine/lib/assert.ts";
import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import { backfillSchedule } from "../../../engine/schedules/api/backfill-schedule.ts";
import { runSchedule } from "../../../engine/schedules/api/change-schedule.ts";
import { putSchedule } from "../../../engine/schedules/api/put-schedule.ts";
import { parseSchedule } from "../../../engine/schedules/documents/schedule-document.ts";
import { scheduleToMessage } from "../../../engine/schedules/model/schedule-message.ts";
import { BACKFILL } from "../../../engine/schedules/state/backfill.ts";
import type { CommandBody } from "../../../engine/state/command.ts";
import { specOf } from "../../../engine/state/jobs/spec-of.ts";
import { job } from "../../../engine/state/testing/test-cluster.ts";
import { BackfillScheduleRequest, PutScheduleRequest } from "../../../proto/gen/nl/v1/schedules.ts";
import { ALICE, ApiCluster } from "../api-cluster.ts";

const SHARED = { cron: "0 2 * * *", team: "data", driver: "auto", command: ["old"] };
const DAY = { from: "2020-03-01", to: "2020-03-01" };

/** Applies `load`, and returns the entry that did it. */
async function put(nl: ApiCluster, fields: object): Promise<CommandBody> {
  const parsed = parseSchedule("load", { ...SHARED, ...fields });
  assert(parsed.ok, "the definition is valid");
  const schedule = scheduleToMessage(parsed.value);
  const entries: CommandBody[] = [];
  nl.onFacts = (_, body) => entries.push(body);
  await putSchedule(
    nl.context,
    ALICE,
    PutScheduleRequest.fromPartial({ schedule, clientLevel: FEATURE_LEVEL }),
  );
  assert(entries[0] !== undefined, "the schedule has changed");
  return entries[0];
}

/** A cluster in which an edit is in flight, and a member of the schedule's team. */
async function beforeEdit(fields: object) {
  const nl = new ApiCluster();
  nl.wait(Date.UTC(2021, 0) - nl.now);
  nl.apply({ kind: "set-team", name: "data", members: ["bea"] });
  await put(nl, {});
  const edit = await put(new ApiCluster(), fields);
  const principal = { kind: "user", name: "bea", role: "submitter" } as const;
  return { nl, edit, bea: withSharing({ ...ALICE, principal }, nl.context.replica) };
}

const run = (nl: ApiCluster, caller: Caller) =>
  runSchedule(nl.context, caller, { name: "load", jobId: job(1), parameters: {} });

const backfill = (nl: ApiCluster, caller: Caller) =>
  backfillSchedule(
    nl.context,
    caller,
    BackfillScheduleRequest.fromPartial({ name: "load", backfillId: job(1), ...DAY }),
  );

// Each handler reads the schedule at once, and proposes its entry in a later turn.
describe.each([
  ["a manual run", run],
  ["a backfill", backfill],
] as const)("%s that an edit overtakes", (_, start) => {
  test("starts once, with the new definition", async () => {
    const { nl, edit, bea } = await beforeEdit({ command: ["new"] });

    const started = start(nl, bea);
    nl.apply(edit);

    expect(await started).toMatchObject({ ok: true });
    const commands = [...nl.state.jobs.values()].map(({ spec }) => specOf(spec).command);
    expect(commands).toEqual(start === run ? [["new"]] : []);
    expect(nl.state.records(BACKFILL).size).toBe(start === run ? 0 : 1);
  });

  test("is rejected if the edit ends the sharing", async () => {
    const { nl, edit, bea } = await beforeEdit({ team: undefined });

    const started = start(nl, bea);
    nl.apply(edit);

    expect(await started).toMatchObject({ error: { code: "forbidden" } });
    expect(nl.state.jobs.size + nl.state.records(BACKFILL).size).toBe(0);
  });
});
