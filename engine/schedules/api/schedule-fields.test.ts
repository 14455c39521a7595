import { afterAll, beforeAll, expect, test } from "bun:test";
import * as fc from "fast-check";
import { LiveCluster, value } from "../../api/testing/live-cluster.ts";
import type { Client } from "../../client/client.ts";
import { parseSpecDocument } from "../../documents/jobs/spec-document.ts";
import { assert } from "../../lib/assert.ts";
import { toYaml } from "../../lib/text/to-yaml.ts";
import { scheduleRecord } from "../../records/schedule-record.ts";
import { readSchedule } from "../documents/read-schedule.ts";
import { SCHEDULE_FIELDS, type ScheduleField } from "../model/schedule-fields.ts";
import { changedOptions, OPTION_ROWS } from "../model/schedule-options.ts";

const BASE = { cron: "@yearly", jobs: { a: { run: "true", driver: "process" } } };

type Fields = typeof SCHEDULE_FIELDS;
type WithoutExamples = {
  [Name in keyof Fields]: "examples" extends keyof Fields[Name] ? never : Name;
}[keyof Fields];

/** Values other than the default, as nl prints them. `defaults` is stored as part of the jobs. */
const OTHER_EXAMPLES: Record<Exclude<WithoutExamples, "defaults">, readonly unknown[]> = {
  cron: ["0 0 2 1 *", "0 0 2 1 *; 0 0 3 1 *"],
  every: ["365d"],
  at: ["2099-01-01T18:00:00Z"],
  timezone: ["Asia/Tokyo"],
  needs: [["first"]],
  except: [["2099-01-01"]],
  webhook: [{ verify: "github", secret: "hook" }],
  paused: [true],
  parameters: [[{ name: "region", default: "eu" }]],
  jobs: [{ b: { run: "false", driver: "process" } }],
  finally: [{ z: { run: "true" } }],
};

const EXAMPLES: Record<string, readonly unknown[]> = { ...OTHER_EXAMPLES };
for (const [field, { examples }] of Object.entries<ScheduleField>(SCHEDULE_FIELDS)) {
  if (examples) EXAMPLES[field] = examples;
}

const CASES = Object.entries(EXAMPLES).flatMap(([field, examples]) =>
  examples.map((example) => {
    const cron = field === "every" || field === "at" ? undefined : BASE.cron;
    return [field, example, { ...BASE, cron, [field]: example }] as const;
  }),
);

let cluster: LiveCluster;
let client: Client;

beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  await cluster.leader();
  client = await cluster.client();
  value(await client.setSecret({ name: "hook", value: Buffer.from("x"), users: [] }));
  await put("first", BASE);
});
afterAll(() => cluster.stop());

const find = () => Promise.reject(new Error("no example uses a template"));

const read = async (name: string, file: unknown) =>
  value(await readSchedule(name, file, { written: () => null, find }));

const put = async (name: string, file: unknown) =>
  value(await client.putSchedule(await read(name, file), false));

async function get(name: string) {
  const { schedule } = value(await client.getSchedule(name));
  assert(schedule !== undefined, "the response has the schedule");
  return JSON.parse(JSON.stringify(scheduleRecord(schedule))) as ReturnType<typeof scheduleRecord>;
}

test.each(CASES)("%s is changed to %j, read back and reset", async (field, example, file) => {
  await put(field, BASE);

  const { fields } = await put(field, file);
  const changed = await get(field);
  const repeated = await put(field, changed);
  await put(field, { ...BASE, paused: false });

  expect(fields.map((path) => path.split(".")[0])).toContain(field);
  expect(changed.definition?.[field]).toEqual(example);
  expect(repeated.change).toBe("same");
  expect((await get(field)).definition).toEqual(BASE);
});

test("the export of any combination of fields changes nothing when it is applied", async () => {
  const fields = Object.entries(EXAMPLES).map(([field, all]) => [field, fc.constantFrom(...all)]);
  const files = fc.record<Record<string, unknown>>(Object.fromEntries(fields), {
    requiredKeys: [],
  });
  const exported = new Set<string>();
  let count = 0;

  const check = async ({ cron, every, at, ...others }: Record<string, unknown>) => {
    const times = [{ cron }, { every }, { at }][count % 3];
    const file = JSON.parse(JSON.stringify({ jobs: BASE.jobs, ...times, ...others }));
    const name = `generated-${count++}`;
    const schedule = await readSchedule(name, file, { written: () => null, find });
    // Some fields exclude each other.
    fc.pre(schedule.ok && (await client.putSchedule(schedule.value, false)).ok);
    const { definition } = await get(name);
    const parsed = value(await parseSpecDocument(toYaml(definition ?? {})));
    for (const field of Object.keys(definition ?? {})) exported.add(field);
    expect((await put(name, parsed.value)).change).toBe("same");
  };
  await fc.assert(fc.property(files, check), { numRuns: 40, seed: 1 });

  expect(exported).toEqual(new Set(Object.keys(EXAMPLES)));
});

test("the examples set every option", async () => {
  const schedules = await Promise.all(CASES.map(([field, , file]) => read(field, file)));

  const set = schedules.flatMap((one) => changedOptions({ ...one, ...one.alert }, {}));

  expect(new Set(set)).toEqual(new Set(OPTION_ROWS));
});

test("a request is validated like a file", async () => {
  const alert = { noSuccessForMillis: 5, runningForMillis: 0 };

  const reply = await client.putSchedule({ ...(await read("bad", BASE)), alert }, true);

  expect(reply).toMatchObject({
    error: { code: "invalid_spec", message: "alert.no_success_for: must be from 1s to 400d" },
  });
});
