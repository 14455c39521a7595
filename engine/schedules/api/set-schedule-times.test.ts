import { expect, test } from "bun:test";
import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import {
  PutScheduleRequest,
  SchedulesService,
  type SetScheduleTimesRequest,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { value } from "../../api/testing/live-cluster.ts";
import { SharingWorld } from "../../api/testing/sharing-world.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { Role } from "../../security/identity.ts";
import { readSchedule } from "../documents/read-schedule.ts";
import { scheduleToMessage } from "../model/schedule-message.ts";
import type { PutSchedule } from "../state/put-schedule.ts";
import { SCHEDULE } from "../state/schedule.ts";

const HERE = { run: "true", here: "/home/ann", machine: "desk" };
const SALES = { ...HERE, cron: "@daily", team: "data" };

/** The administrator ann owns the schedules, whose jobs need her role. Bea is in the team data. */
async function sharing(schedules: Readonly<Record<string, object>>) {
  const world = new SharingWorld(1);
  const { cluster } = world;
  await world.setMembers(["bea"]);
  const put = async (name: string, file: object): Promise<void> => {
    const find = () => Promise.reject(new Error("no step uses a template"));
    const read = value(await readSchedule(name, file, { written: () => null, find }));
    const request = PutScheduleRequest.fromPartial({
      schedule: scheduleToMessage({ ...read, project: "ops" }),
      origin: "desk:/home/ann/all.yaml",
      clientLevel: FEATURE_LEVEL,
    });
    value(await cluster.call(world.as("ann"), SchedulesService.putSchedule, request));
  };
  for (const [name, file] of Object.entries(schedules)) await put(name, file);
  const set = (times: Partial<SetScheduleTimesRequest>, user = "bea", role: Role = "submitter") =>
    cluster.call(world.as(user, role), SchedulesService.setScheduleTimes, {
      name: "sales",
      ...times,
    });
  const stored = (name = "sales") => cluster.machine.state.records(SCHEDULE).get(name);
  return { cluster, put, set, stored };
}

test.each<[Partial<SetScheduleTimesRequest>, string[]]>([
  [{ cron: "0 5 * * *" }, ["when", "nextAt"]],
  [{ everyMillis: 7_200_000 }, ["when", "nextAt"]],
  [{ at: Date.UTC(2030, 0) }, ["when", "nextAt"]],
  [{ cron: "@daily", timezone: "Asia/Tokyo" }, ["timezone", "nextAt", "nextWall"]],
  [{ cron: "@daily", except: ["2026-12-25"] }, ["except"]],
])("a member's change %j alters no other stored field", async (times, expected) => {
  const { set, stored } = await sharing({
    sales: {
      cron: "@daily",
      team: "data",
      jobs: { load: { ...HERE, env: { REGION: "${region}" } } },
      parameters: [{ name: "region", default: "eu" }],
      description: "Sales",
      overlap: "queue",
      catch_up: 3,
      jitter: "1m",
      keep: 5,
      paused: true,
      alert: { running_for: "1h" },
    },
  });
  const before: Readonly<Record<string, unknown>> = { ...stored() };

  value(await set(times));

  const after: Readonly<Record<string, unknown>> = { ...stored() };
  const changed = Object.keys({ ...before, ...after }).filter(
    (field) => !Bun.deepEquals(before[field], after[field]),
  );
  expect(changed.sort()).toEqual([...expected, "revision"].sort());
});

test.each<[string, Role]>([
  ["bea", "viewer"],
  ["cy", "submitter"],
  ["cy", "operator"],
  ["cy", "admin"],
])("%s cannot change the times of a here schedule as %s", async (user, role) => {
  const { set, stored } = await sharing({ sales: SALES });
  const before = stored();

  const answer = await set({ cron: "@hourly" }, user, role);

  expect(answer).toMatchObject({ error: { code: "forbidden" } });
  expect(stored()).toBe(before);
});

test("the right ends with the membership", async () => {
  const { cluster, set } = await sharing({ sales: SALES });
  await cluster.administer(AccessService.setTeam, { name: "data", members: ["cy"] });

  expect(await set({ cron: "@hourly" })).toMatchObject({ error: { code: "forbidden" } });
});

test("every schedule that inherits the times must be shared too", async () => {
  const mail = { ...HERE, needs: ["report"] };
  const report = { ...HERE, needs: ["sales"], team: "data" };
  const { put, set, stored } = await sharing({ sales: SALES, report, mail });

  const denied = await set({ cron: "@hourly" });
  await put("mail", { ...mail, team: "data" });
  value(await set({ cron: "@hourly" }));

  expect(denied).toMatchObject({ error: { message: expect.stringContaining("schedule mail") } });
  expect(stored("mail")?.when).toEqual({ kind: "cron", cron: "@hourly" });
});

test.each<[Partial<SetScheduleTimesRequest>, string]>([
  [{}, "is required"],
  [{ cron: "0 25 * * *" }, "cron"],
  [{ cron: "@daily", everyMillis: 60_000 }, "exactly one"],
  [{ cron: "@daily", timezone: "Mars/Olympus" }, "timezone"],
  [{ cron: "@daily", except: ["Christmas"] }, "except"],
  [{ at: 1 }, "in the past"],
  [{ cron: "@hourly" }, "schedule total"],
])("rejects the times %j", async (times, error) => {
  const total = { ...HERE, cron: "@daily", needs: ["sales"] };
  const { set, stored } = await sharing({ sales: SALES, total });
  const before = stored();

  const answer = await set(times);

  expect(answer).toMatchObject({ error: { message: expect.stringContaining(error) } });
  expect(stored()).toBe(before);
});

test("a change that the owner's edit or removal has overtaken reverts nothing", async () => {
  const { cluster, put, set, stored } = await sharing({ sales: SALES });
  const { machine } = cluster;
  const change = machine.change.bind(machine);
  let proposed: PutSchedule | undefined;
  machine.change = (body, options) => {
    if (body.kind === "put-schedule") proposed ??= body;
    return change(body, options);
  };
  value(await set({ cron: "@hourly" }));
  const late = () => change(proposed as PutSchedule, { principal: "user/ann" }).outcomes[0];

  await put("sales", { ...SALES, run: "corrected" });
  const edited = stored();
  expect(late()).toMatchObject({ kind: "refused" });
  expect(stored()).toBe(edited);

  await cluster.administer(SchedulesService.removeSchedule, { name: "sales" });
  expect(late()).toMatchObject({ kind: "refused" });
});
