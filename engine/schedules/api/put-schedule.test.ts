import { afterEach, expect, mock, spyOn, test } from "bun:test";
import { ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import { LiveCluster, value } from "../../api/testing/live-cluster.ts";
import { UnaryCalls } from "../../client/unary-calls.ts";
import { assert } from "../../lib/assert.ts";
import { OLDEST_LEVEL } from "../../model/feature-level.ts";
import * as removedFields from "../../model/jobs/removed-fields.ts";
import { overrideLimits } from "../../model/limits.ts";
import { readSchedule } from "../documents/read-schedule.ts";
import { parseSchedule } from "../documents/schedule-document.ts";
import { NeedsIndex } from "../state/needs-index.ts";

let cluster: LiveCluster;
afterEach(() => {
  mock.restore();
  return cluster.stop();
});

test("an administrator's change to the needs of their schedule visits no other of its chain", async () => {
  const lookups = spyOn(NeedsIndex.prototype, "dependents");
  cluster = await LiveCluster.start(1);
  await cluster.leader();
  const client = await cluster.client();
  const put = async (name: string, fields: object) =>
    value(
      await client.putSchedule(
        value(parseSchedule(name, { driver: "auto", run: "true", ...fields })),
        false,
      ),
    );
  for (const name of ["other", "s0"]) await put(name, { every: "365d" });
  for (const at of [1, 2, 3]) await put(`s${at}`, { needs: [`s${at - 1}`] });
  lookups.mockClear();

  const { fields } = await put("s1", { needs: ["s0", "other"] });

  expect(fields).toEqual(["needs"]);
  expect(new Set(lookups.mock.calls.flat())).toEqual(new Set(["s1"]));
});

test("a client reads the cluster's status once for many schedules with needs", async () => {
  cluster = await LiveCluster.start(1);
  await cluster.leader();
  const client = await cluster.client();
  const calls = spyOn(UnaryCalls.prototype, "call");

  for (const name of ["a", "b", "c"]) {
    const schedule = value(parseSchedule(name, { driver: "auto", run: "true", needs: ["first"] }));
    value(await client.putSchedule(schedule, true, { planned: ["first"] }));
  }

  expect(calls.mock.calls.filter(([rpc]) => rpc === ClusterService.getStatus)).toHaveLength(1);
});

test.each([
  { kind: "kept runs", keep: 1_000, runRecords: 1 },
  { kind: "histories", keep: undefined, runRecords: 4_000 },
])("the $kind of schedules that are put at once share the memory budget", async (row) => {
  const { keep, runRecords } = row;
  using _ = overrideLimits({ reservedMemoryBytes: 2 ** 50, smallestBudgetBytes: 6e6, runRecords });
  cluster = await LiveCluster.start(1);
  await cluster.leader();
  const client = await cluster.client();
  const put = async (name: string) => {
    const fields = { driver: "auto", run: "true", every: "365d", keep };
    const answer = await client.putSchedule(value(parseSchedule(name, fields)), false);
    return answer.ok || answer.error.message.replace(/.*of the (memory budget).*/, "$1");
  };

  const together = await Promise.all(["a", "b", "c", "d"].map(put));
  const later = await put("c");
  value(await client.removeSchedule("a"));

  expect(together).toEqual([true, true, "memory budget", "memory budget"]);
  expect(later).toBe("memory budget");
  expect(await put("c")).toBe(true);
});

test("the order of variables is no change, also with parameters", async () => {
  cluster = await LiveCluster.start(1);
  await cluster.leader();
  const client = await cluster.client();
  const reading = { written: () => null, find: () => Promise.reject() };
  const put = async (env: object) => {
    const parameters = [{ name: "day", default: "1" }];
    const file = {
      cron: "@yearly",
      parameters,
      jobs: { load: { driver: "auto", run: "true", env } },
    };
    return value(await client.putSchedule(value(await readSchedule("a", file, reading)), false));
  };
  await put({ PATH: "/bin", HOME: "/" });

  expect((await put({ HOME: "/", PATH: "/bin" })).change).toBe("same");
  expect((await put({ HOME: "/bin", PATH: "/" })).change).toBe("changed");
});

test("a CLI from before 1.6.0 changes no schedule", async () => {
  cluster = await LiveCluster.start(1);
  await cluster.leader();
  const client = await cluster.client();
  const schedule = value(parseSchedule("a", { driver: "auto", run: "true", cron: "@yearly" }));
  const older = sendClientLevel(OLDEST_LEVEL - 1);

  const rejected = await client.putSchedule(schedule, false);
  older.mockRestore();
  sendClientLevel(OLDEST_LEVEL);
  const accepted = await client.putSchedule(schedule, false);

  expect(rejected).toMatchObject({
    error: { hint: "upgrade nl on this machine to 1.6.0 or later" },
  });
  expect(value(accepted).change).toBe("created");
});

test("only a client that knows keep can remove it", async () => {
  cluster = await LiveCluster.start(1);
  await cluster.leader();
  const client = await cluster.client();
  const put = async (fields: object) =>
    value(
      await client.putSchedule(
        value(parseSchedule("a", { driver: "auto", run: "true", ...fields })),
        false,
      ),
    );
  await put({ cron: "@yearly", keep: 30 });
  const older = sendClientLevel(undefined);

  const edited = await put({ cron: "@monthly" });
  older.mockRestore();
  const removed = await put({ cron: "@monthly" });

  expect(edited.fields).not.toContain("keep");
  expect(removed.fields).toEqual(["keep"]);
});

test("only a client that knows accept can remove it", async () => {
  cluster = await LiveCluster.start(1);
  await cluster.leader();
  const client = await cluster.client();
  const put = async (fields: object) => {
    const file = { cron: "@yearly", run: "true", driver: "process", ...fields };
    return value(await client.putSchedule(value(parseSchedule("a", file)), false));
  };
  await put({ accept: ["quiet-need"] });
  const older = sendClientLevel(undefined);

  const edited = await put({ cron: "@monthly" });
  older.mockRestore();
  const removed = await put({ cron: "@monthly" });

  expect(edited.fields).toEqual(["cron"]);
  expect(removed.fields).toEqual(["accept"]);
});

test("only a client that knows carry and empty_on_exit can remove them", async () => {
  cluster = await LiveCluster.start(1);
  await cluster.leader();
  const client = await cluster.client();
  const reading = { written: () => null, find: () => Promise.reject() };
  const put = async (fields: object) => {
    const schedule = await readSchedule("a", { cron: "@monthly", ...fields }, reading);
    return client.putSchedule(value(schedule), false);
  };
  const load = { run: "true", result: { from: "stdout" } };
  value(await put({ cron: "@yearly", jobs: { load: { ...load, carry: true, empty_on_exit: 9 } } }));
  const older = sendClientLevel(undefined);

  const edited = value(await put({ jobs: { load } }));
  const renamed = await put({ jobs: { other: load } });
  const templated = await put({ jobs: { load }, parameters: [{ name: "day", default: "1" }] });
  older.mockRestore();
  const removed = value(await put({ jobs: { load } }));

  expect(edited.fields).toEqual(["cron"]);
  const message = expect.stringContaining("step load of schedule a has carry");
  expect([renamed, templated]).toMatchObject([{ error: { message } }, { error: { message } }]);
  expect(removed.fields).toEqual(["jobs.load.carry", "jobs.load.empty_on_exit"]);
});

test.each([
  ["without parameters", {}],
  ["with parameters", { parameters: [{ name: "day", default: "1" }] }],
])("an undo restores a removed schedule %s that has a removed field", async (_, fields) => {
  cluster = await LiveCluster.start(1);
  await cluster.leader();
  const client = await cluster.client();
  const reading = { written: () => null, find: () => Promise.reject() };
  const put = async (load: object) => {
    const file = { cron: "@yearly", ...fields, jobs: { load } };
    value(await client.putSchedule(value(await readSchedule("a", file, reading)), false));
  };
  const undo = async () => {
    const last = value(await client.getScheduleChanges("a")).changes?.items.at(-1);
    assert(last?.before?.definition !== undefined, "the change is recorded");
    return client.restoreSchedule({ ...last.before.definition, restores: last.number }, false);
  };
  const stored = async () => {
    const { definition, parameters } = value(await client.getScheduleChanges("a")).schedule ?? {};
    return { definition, parameters };
  };
  // Admission would remember a shorter spec as valid.
  const load = { run: `echo ${"x".repeat(3_000)}`, here: "/srv", result: "c", carry: true };
  const asIn160 = spyOn(removedFields, "removedField").mockReturnValue(null);
  await put(load);
  asIn160.mockRestore();
  const before = await stored();
  value(await client.removeSchedule("a"));

  value(await undo());
  const restored = await stored();
  await put({ ...load, outputs: "required" });
  const undoOfConversion = await undo();

  expect(restored).toEqual(before);
  expect(undoOfConversion).toMatchObject({ error: { code: "invalid_spec" } });
});

function sendClientLevel(clientLevel: number | undefined) {
  const { call } = UnaryCalls.prototype;
  return spyOn(UnaryCalls.prototype, "call").mockImplementation(function (
    this: UnaryCalls,
    rpc,
    request,
    ...rest
  ) {
    return Reflect.apply(call, this, [rpc, { ...request, clientLevel }, ...rest]);
  } as typeof call);
}
