import { afterAll, beforeAll, expect, test } from "bun:test";
import { value } from "../../engine/api/testing/live-cluster.ts";
import {
  SCHEDULE_FIELDS,
  type ScheduleField,
} from "../../engine/schedules/model/schedule-fields.ts";
import { Repository } from "../apply/testing/repository.ts";

const FILE = `schedules:
  first: {every: 366d, jobs: {a: {driver: auto, run: "true"}}}
  once: {at: "2099-01-01 18:00", paused: true, driver: auto, run: "true"}
  full:
    description: Loads the orders
    cron: 0 0 2 1 *
    timezone: Asia/Tokyo
    needs: first
    except: [2099-01-02]
    webhook: {verify: github, secret: hook}
    overlap: replace
    keep: 12
    team: data
    accept: [quiet-need, empty-retry]
    alert: {no_success_for: 26h, running_for: 2h, failing: 3, done_by: "07:00", done_from: "01:00", remind: 12h}
    parameters: [{name: region, default: eu}]
    jobs: {load: {run: "true"}}
    finally: {tidy: {run: "true"}}
`;

/** How the output for the schedules of `FILE` shows each field. */
const PRINTED: Readonly<Record<string, RegExp>> = {
  description: /^description +Loads the orders$/m,
  cron: /^when +0 0 2 1 \*/m,
  every: /^when +every 366d/m,
  at: /^when +at 2099-01-01 18:00/m,
  timezone: /^when .*\(Asia\/Tokyo\)$/m,
  needs: /^when .*first/m,
  except: /^except +2099-01-02$/m,
  webhook: /^webhook .*\/v1\/hooks\/full$/m,
  overlap: /^overlap +replace$/m,
  keep: /^keep +12 runs$/m,
  team: /^shared with .*data/m,
  alert: /^alert rules +\w/m,
  "alert.no_success_for": /^alert rules .*no_success_for 26h/m,
  "alert.running_for": /^alert rules .*running_for 2h/m,
  "alert.failing": /^alert rules .*failing 3/m,
  "alert.done_by": /^alert rules .*done_by 07:00/m,
  "alert.done_from": /^alert rules .*done_from 01:00/m,
  "alert.remind": /^alert rules .*remind 12h/m,
  accept: /^accept +empty-retry, quiet-need$/m,
  paused: /^next +paused$/m,
  parameters: /^parameter +region=eu$/m,
  jobs: /^jobs +load/m,
  finally: /^jobs .*tidy$/m,
};

/** `-o yaml` has the first two. `defaults` is stored as part of the jobs. */
const OMITTED = ["catch_up", "jitter", "defaults"];

let repository: Repository;
beforeAll(async () => {
  repository = await Repository.start();
});
afterAll(() => repository.stop());

async function nl(line: string, stdin = ""): Promise<string> {
  const { code, out, err } = await repository.nl(line.split(" "), { stdin });
  expect([code, err]).toEqual([0, err]);
  return out;
}

const FIELDS = Object.entries<ScheduleField>(SCHEDULE_FIELDS).filter(
  ([field]) => !OMITTED.includes(field),
);

test("each field without examples is checked here", () => {
  const unchecked = FIELDS.filter(([field, { examples }]) => !examples && !(field in PRINTED));

  expect(unchecked).toEqual([]);
});

test.each(FIELDS.filter(([, { examples }]) => examples))(
  "each example of %s changes the output",
  async (field, { examples = [] }) => {
    const outputs = new Set<string>();

    for (const example of [undefined, ...examples]) {
      const one = {
        cron: "@yearly",
        jobs: { a: { driver: "auto", run: "true" } },
        [field]: example,
      };
      await nl("apply -f -", JSON.stringify({ schedules: { one } }));
      outputs.add((await nl("schedule get one")).replace(/^next .*$/m, ""));
    }

    expect(outputs.size).toBe(examples.length + 1);
  },
);

test("shows the value of each field", async () => {
  await repository.call(async (client) => {
    value(await client.setSecret({ name: "hook", value: Buffer.from("x"), users: [] }));
  });
  await nl("apply -f -", FILE);

  const outputs = ["first", "once", "full"].map((name) => nl(`schedule get ${name}`));
  const text = (await Promise.all(outputs)).join("");

  for (const pattern of Object.values(PRINTED)) expect(text).toMatch(pattern);
});
