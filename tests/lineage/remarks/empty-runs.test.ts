import { expect, test } from "bun:test";
import { rerunFlow } from "../../../engine/api/flows/rerun-flow.ts";
import { rerunJob } from "../../../engine/api/reruns/rerun-job.ts";
import { overrideLimits } from "../../../engine/model/limits.ts";
import { backfillText } from "../../../engine/ui/view/schedule-text.ts";
import { RerunFlowRequest } from "../../../proto/gen/nl/v1/flows.ts";
import { RerunJobRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { ALICE } from "../api-cluster.ts";
import { successOf } from "../loads/load-cluster.ts";
import { DAY } from "../weeks/definition.ts";
import { EMPTY, FAILED, POLL, ScriptedLoad, STEP, timeOfHour } from "./scripted-load.ts";

async function rerunAsFlow(load: ScriptedLoad, fromSteps: string[]): Promise<void> {
  const request = {
    flow: load.run().flowId ?? "",
    newFlowId: load.cluster.newId(),
    options: { fromSteps },
  };
  successOf(await rerunFlow(load.cluster.context, ALICE, RerunFlowRequest.fromPartial(request)));
}

const RERUNS: Readonly<Record<string, (load: ScriptedLoad) => Promise<void>>> = {
  "a backfill after a failed one": async (load) => {
    await load.backfill(1, 1, { load: FAILED });
    load.cluster.changeLeader();
    expect(backfillText(await load.backfill(1, 1, { load: EMPTY }))).toEndWith("(1 empty)");
  },
  "a full rerun": (load) => rerunAsFlow(load, []),
  "a partial rerun": (load) => rerunAsFlow(load, ["load"]),
  "the rerun of a job": async (load) => {
    const request = { jobId: load.run().jobs[0]?.id ?? "", newJobId: load.cluster.newId() };
    successOf(await rerunJob(load.cluster.context, ALICE, RerunJobRequest.fromPartial(request)));
  },
};

test.each(Object.entries(RERUNS))("a success stands if %s is empty", async (_, rerun) => {
  const load = await ScriptedLoad.create(POLL);
  load.passHours(1);
  const { lastSuccessAt } = await load.cluster.get("load");
  const [first] = load.run().jobs;

  await rerun(load);
  load.settle({ load: EMPTY });

  expect(load.text()).toEndWith("had nothing to do, so the earlier success stands");
  expect(successOf(await load.find("last-success")).steps[0]?.job?.id).toBe(first?.id ?? "");
  expect(await load.cluster.get("load")).toMatchObject({ lastSuccessAt });
});

test("a retry that finds nothing is empty, with a remark that later polls do not hide", async () => {
  const load = await ScriptedLoad.create({ ...POLL, retries: { count: 1, backoff: "1s" } });

  for (const ends of [EMPTY, [FAILED, EMPTY], EMPTY, EMPTY]) load.passHours(1, { load: ends });

  const { history } = await load.cluster.get("load", { historyLimit: 9, foldEmpty: true });
  expect(history.map(({ emptyRuns = 1 }) => emptyRuns)).toEqual([1, 1, 2]);
  expect(load.text(2)).toStartWith("empty; load had nothing to do after a failed attempt");
});

test.each([
  ["1y", [1, 2, 3, 4, 5]],
  [2, [1, 4, 5]],
])("keep: %j retains the files of empty runs, and last-success names them", async (keep, hours) => {
  const jobs = { dump: { ...STEP, artifacts: ["dump"] }, tidy: { ...POLL, after: "dump" } };
  const load = await ScriptedLoad.create({ jobs, keep });
  load.passHours(1);
  load.passHours(4, { tidy: EMPTY });
  await load.apply({ jobs, keep, paused: true });

  for (let week = 0; week < 3; week++) {
    load.cluster.nl.wait(7 * DAY);
    load.settle({});
  }

  expect([1, 2, 3, 4, 5].filter((hour) => !load.run(hour).isExpired)).toEqual(hours);
  const { newerFilesDate = "" } = successOf(await load.find("last-success"));
  expect(Date.parse(newerFilesDate)).toBe(Date.parse(timeOfHour(5)));
});

test.each([
  ["0 * * * *", [EMPTY, 0], "skipped"],
  ["0 2 * * *", [EMPTY, 0], "completed"],
  ["0 2 * * *", [0, EMPTY], "completed"],
  ["0 2 * * *", [EMPTY, EMPTY], "skipped"],
])(
  "a dependent at %s is not stuck on a failure between the polls %j",
  async (cron, [before = 0, after = 0], text) => {
    const load = await ScriptedLoad.create(POLL);
    await load.cluster.apply("report", { ...STEP, cron, needs: ["load"] });
    load.passHours(1, { load: before });
    load.passHours(1, { load: FAILED });
    expect(load.text(2, "report")).toStartWith("waiting");

    load.passHours(1, { load: after });

    expect(load.text(2, "report")).toStartWith(text);
    expect(load.alerts("report")).toBe("");
  },
);

const INBOX = { jobs: { take: POLL, write: { ...STEP, after: "take" } } };

test("an empty poll has not caught up with a failed run that took its work", async () => {
  const load = await ScriptedLoad.create(INBOX);
  await load.cluster.apply("report", { ...STEP, needs: ["load"] });
  load.passHours(1, { write: FAILED });

  load.passHours(1, { take: EMPTY });
  expect(load.text(1, "report")).toStartWith("waiting");
  await load.backfill(1, 1, {});

  expect([load.text(1, "report"), load.alerts("report")]).toEqual(["completed", ""]);
});

test("a step of a success can be rerun after an empty rerun, which then has no remark", async () => {
  const load = await ScriptedLoad.create(INBOX);
  load.passHours(1);
  await rerunAsFlow(load, ["take"]);
  load.settle({ take: EMPTY });

  await rerunAsFlow(load, ["write"]);
  load.settle({});

  expect(load.tasks.map(({ name }) => name)).toEqual(["write"]);
  expect(load.text()).toBe("completed");
});

test("a dependent still waits for the repair of a daily poll without a cursor", async () => {
  const load = await ScriptedLoad.create({ ...POLL, cron: "0 1 * * *" });
  await load.cluster.apply("report", { ...STEP, needs: ["load"] });
  load.passHours(1, { load: FAILED });

  load.passHours(24);

  expect(load.text(1, "report")).toStartWith("waiting");
});

test("a dependent that follows the late success of an earlier time has a remark", async () => {
  const load = await ScriptedLoad.create(POLL);
  await load.cluster.apply("report", { ...STEP, needs: ["load"] });
  load.passHours(1, { load: EMPTY });
  await load.backfill(1, 1, {});

  for (const end of [EMPTY, 0]) load.passHours(1, { load: end });

  expect(load.text(2, "report")).toStartWith(`completed; it follows load of ${timeOfHour(1)}`);
  expect(load.text(3, "report")).toBe("completed");
});

test("done_by accepts the evening's file of a poll whose records soon expire", async () => {
  using _ = overrideLimits({ runRecords: 2 });
  const poll = { ...POLL, cron: "0 */3 * * *", keep: 1 };
  const load = await ScriptedLoad.create({ ...poll, alert: { done_by: "08:00" } });

  for (let hour = 3; hour <= 57; hour += 3)
    load.skipToHour(hour, { load: hour % 24 === 15 ? 0 : EMPTY });

  expect(load.alerts()).toBe("");
});

test.each([
  [0, ""],
  [EMPTY, "done_by"],
])(
  "after a first poll with %d, a failed one that an empty one follows raises %j",
  async (first, alert) => {
    const load = await ScriptedLoad.create({
      ...POLL,
      notify: "command",
      alert: { done_by: "03:30" },
    });

    for (const end of [first, FAILED, EMPTY, EMPTY]) load.passHours(1, { load: end });

    expect([...load.alerted].join()).toBe(alert);
  },
);

test("a step that stays skipped after the rerun of its source is named until it is rerun", async () => {
  const list = { ...STEP, result: { from: "stdout", format: "lines" } };
  const load = await ScriptedLoad.create({
    jobs: { list, fetch: { ...STEP, array: { items_from: "list" } } },
  });
  load.passHours(1);

  await RERUNS["the rerun of a job"]?.(load);
  load.settle({});
  expect(load.text()).toContain("fetch is still skipped");
  await rerunAsFlow(load, ["fetch"]);
  load.settle({});

  expect(load.text()).toBe("completed");
});

test("a dependent gets the id of the run that has released it, and its rerun that of a correction", async () => {
  const load = await ScriptedLoad.create(POLL);
  await load.cluster.apply("report", { ...STEP, cron: "0 3 * * *", needs: ["load"] });
  const report = () => load.tasks.find(({ schedule }) => schedule === "report");
  const rerun = async (jobId = "") => {
    const request = RerunJobRequest.fromPartial({ jobId, newJobId: load.cluster.newId() });
    successOf(await rerunJob(load.cluster.context, ALICE, request));
    load.settle({});
    return request.newJobId;
  };
  load.passHours(2);
  const delivered = load.tasks[0]?.jobId;

  load.passHours(1, { load: EMPTY });
  const first = report();
  const corrected = await rerun(delivered);
  await rerun(first?.jobId);

  expect(first?.env["NL_NEEDS_LOAD"]).toBe(delivered ?? "");
  expect(report()?.env["NL_NEEDS_LOAD"]).toBe(corrected);
});
