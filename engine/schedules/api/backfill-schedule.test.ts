import { afterAll, beforeAll, expect, setSystemTime, test } from "bun:test";
import { LiveCluster, newJobId, specOf, value } from "../../api/testing/live-cluster.ts";
import { scheduleOf } from "../../api/testing/user-objects.ts";

let cluster: LiveCluster;

beforeAll(async () => {
  cluster = await LiveCluster.start(3);
});
afterAll(() => cluster.stop());

test("a backfill continues under the next leader, and a second one skips what succeeded", async () => {
  const client = await cluster.client();
  const leader = await cluster.leader(client);
  value(await client.drainNode({ nodeId: leader.id, deadlineMillis: 1_000, message: "" }));
  value(await client.putSchedule(scheduleOf("yearly"), false));
  const range = { name: "yearly", from: "1991-01-01", to: "2020-12-31", maxParallel: 2 };
  const request = { ...range, backfillId: newJobId(), rerun: false, dryRun: false };
  const read = async () =>
    value(await client.getScheduleHistory("yearly", { limit: 100, before: 0 })).schedule;

  value(await client.backfillSchedule(request));
  await cluster.stopNode(leader.id);
  while ((await read())?.backfill?.state === "running") await Bun.sleep(20);

  const after = await read();
  expect(after?.backfill).toMatchObject({ state: "completed", total: 30, completed: 30 });
  expect(after?.history.map(({ jobs }) => jobs[0]?.state)).toEqual(Array(30).fill("completed"));
  expect(value(await client.listJobs({ limit: 100 })).jobs).toHaveLength(30);
  const [listed] = value(await client.listSchedules()).schedules;
  expect(listed?.history).toEqual(after?.history.slice(-8));
  const again = value(
    await client.backfillSchedule({ ...request, to: "2021-01-01", dryRun: true }),
  );
  expect(again.times.filter(({ skip }) => !skip)).toEqual([{ at: Date.UTC(2021, 0), skip: false }]);
});

test("a backfill omits the dates in except of the schedules whose times it inherits", async () => {
  const client = await cluster.client();
  const needing = (name: string, need: string) => ({
    ...scheduleOf(name),
    when: { kind: "none" } as const,
    needs: [need],
  });
  value(await client.putSchedule({ ...scheduleOf("load"), except: ["2002-01-01"] }, false));
  value(await client.putSchedule(needing("report", "load"), false));
  value(await client.putSchedule(needing("mail", "report"), false));
  const dates = { from: "2001-01-01", to: "2003-12-31" };
  const range = { ...dates, name: "mail", maxParallel: 1, ignoreNeeds: true };
  const read = async () =>
    value(await client.getScheduleHistory("mail", { limit: 100, before: 0 })).schedule;

  value(
    await client.backfillSchedule({ ...range, backfillId: newJobId(), rerun: true, dryRun: false }),
  );
  while ((await read())?.backfill?.state === "running") await Bun.sleep(20);

  expect((await read())?.backfill).toMatchObject({ total: 2, completed: 2 });
});

test("a backfill ends at the time of the clocks while the cluster's time is ahead", async () => {
  const single = await LiveCluster.start(1);
  const client = await single.client();
  const when = { kind: "cron", cron: "* * * * *" } as const;
  value(await client.putSchedule({ ...scheduleOf("often"), when }, false));
  setSystemTime(Date.now() + 600_000);
  await client.putSchedule(scheduleOf("other"), false).finally(() => setSystemTime());
  const [from = "", to = ""] = [-120_000, 600_000].map((millis) =>
    new Date(Date.now() + millis).toISOString().slice(0, 16).replace("T", " "),
  );

  const request = { name: "often", from, to, backfillId: newJobId(), maxParallel: 1 };
  const planned = await client.backfillSchedule({ ...request, rerun: false, dryRun: true });
  await single.stop();

  expect(value(planned).times.at(-1)?.at).toBeLessThanOrEqual(Date.now());
});

test("the id of a backfill can be used again only for the same range", async () => {
  const client = await cluster.client();
  const range = { name: "twice", from: "2001-01-01", to: "2002-12-31", maxParallel: 1 };
  const request = { ...range, backfillId: newJobId(), rerun: false, dryRun: false };
  value(await client.putSchedule(scheduleOf("twice"), false));
  value(await client.backfillSchedule(request));

  const changes = [
    {},
    { from: "2002-01-01" },
    { to: "2001-12-31" },
    { to: "2003-12-31" },
    { rerun: true },
  ];
  const answers = await Promise.all(
    changes.map((change) => client.backfillSchedule({ ...request, ...change })),
  );

  expect(answers.map((answer) => answer.ok || answer.error.code)).toEqual([
    true,
    ...Array(4).fill("job_conflict"),
  ]);
});

/** A yearly `NAME-report` that needs `NAME`, whose job has this command. */
async function neededBy(name: string, ...command: string[]) {
  const client = await cluster.client();
  const report = `${name}-report`;
  value(await client.putSchedule(scheduleOf(name, specOf(...command)), false));
  value(await client.putSchedule({ ...scheduleOf(report), needs: [name] }, false));
  const backfill = (of: string, from: number, to: number, ignoreNeeds = false) => {
    const range = { name: of, from: `${from}-01-01`, to: `${to}-01-01`, maxParallel: 1 };
    const options = { backfillId: newJobId(), rerun: false, dryRun: false, ignoreNeeds };
    return client.backfillSchedule({ ...range, ...options });
  };
  const ended = async (of: string) => {
    for (;;) {
      const { schedule } = value(await client.getSchedule(of));
      if (schedule?.backfill?.state !== "running") return schedule;
      await Bun.sleep(20);
    }
  };
  return { client, report, backfill, ended };
}

test("a backfill is rejected for the days whose need has failed or has no run", async () => {
  const { report, backfill, ended } = await neededBy("failing", "exit", "1");
  value(await backfill("failing", 2001, 2001));
  await ended("failing");

  const rejected = await backfill(report, 2001, 2002);
  value(await backfill(report, 2001, 2002, true));

  expect(rejected).toMatchObject({
    error: {
      message: expect.stringMatching(/needs failing, .* 2001-01-01.*, 2002-01-01/),
      hint: expect.stringContaining("--ignore-needs"),
    },
  });
  expect((await ended(report))?.backfill).toMatchObject({ state: "completed", completed: 2 });
});

test("a backfill waits for a needed run that is queued", async () => {
  const { client, report, backfill, ended } = await neededBy("queued", "exit", "0");
  value(await backfill("queued", 1991, 2002));

  value(await backfill(report, 2002, 2002));

  expect((await ended(report))?.backfill).toMatchObject({ state: "completed", completed: 1 });
  expect(value(await client.getSchedule("queued")).schedule?.backfill?.completed).toBe(12);
});

test("a backfill stops if the run that it waits for does not succeed", async () => {
  const { client, report, backfill, ended } = await neededBy("endless", "cat");
  value(await backfill("endless", 2001, 2001));
  const started = value(await backfill(report, 2001, 2001));

  value(await client.cancelBackfill("endless"));

  const schedule = await ended(report);
  expect(started.backfill).toMatchObject({ state: "running", detail: "it waits for endless" });
  expect(schedule?.backfill?.state).toBe("stopped");
  expect(schedule?.backfill?.detail).toContain("endless, which has not succeeded for 2001-01-01");
  expect(schedule?.history).toEqual([]);
});

test("a dry run and the backfill itself have the same notes, for every client", async () => {
  const client = await cluster.client();
  value(await client.putSchedule(scheduleOf("stamp", specOf("date")), false));
  const range = { name: "stamp", from: "2001-01-01", to: "2001-01-01", maxParallel: 1 };
  const request = { ...range, backfillId: newJobId(), rerun: false };

  const preview = value(await client.backfillSchedule({ ...request, dryRun: true }));
  const started = value(await client.backfillSchedule({ ...request, dryRun: false }));

  expect(preview.notes).toEqual([expect.stringMatching(/^the command calls date/)]);
  expect(started.notes).toEqual(preview.notes);
});
