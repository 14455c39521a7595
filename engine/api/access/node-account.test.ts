import { expect, test } from "bun:test";
import { ExchangeRequest } from "../../../proto/gen/nl/v1/programs.ts";
import { PutScheduleRequest } from "../../../proto/gen/nl/v1/schedules.ts";
import type { JobId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { isRestricted } from "../../model/jobs/restricted.ts";
import { specToMessage } from "../../model/wire/spec-message.ts";
import { runSchedule } from "../../schedules/api/change-schedule.ts";
import { putSchedule } from "../../schedules/api/put-schedule.ts";
import { SCHEDULE } from "../../schedules/state/schedule.ts";
import type { Role } from "../../security/identity.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { taskSpec } from "../../state/tasks/task-spec.ts";
import { nodeInfo, reportOf, specWith } from "../../state/testing/test-cluster.ts";
import { submitFlow } from "../flows/submit-flow.ts";
import { exec } from "../jobs/exec.ts";
import { jobMessage } from "../jobs/job-message.ts";
import { submitJob } from "../jobs/submit/submit-job.ts";
import { writeInput } from "../jobs/write-input.ts";
import type { Caller } from "../pipeline/caller.ts";
import { rerunJob } from "../reruns/rerun-job.ts";
import { FakeNode } from "../testing/fake-node.ts";

const id = (number: number) => `${number}`.padStart(12, "0") as JobId;
const PLAIN = specWith({ name: "a", driver: "plain", labels: { team: "x" } });
const CACHE = [{ source: "cache", target: "/c", readOnly: false }];

/** One node that alice owns. She calls with credentials of different roles. */
function machine() {
  const fake = new FakeNode();
  const { context } = fake;
  const labels = { "nl.owner": "user/alice", "nl.plain": "user/alice", "nl.volume/cache": "" };
  const { nodeId } = context;
  const node = { nodeId, peerId: fake.peerId, labels, drivers: ["plain"] };
  fake.apply({ kind: "register-node", node: nodeInfo(1, node) });
  const { view } = context.replica;
  const as = (role: Role) => ({
    ...fake.caller,
    principal: { kind: "user", name: "alice", role } as const,
  });
  const jobOf = (jobId: string) => {
    const job = view.jobs.get(jobId as JobId);
    if (job === undefined) throw new Error(`there is no job ${jobId}`);
    return job;
  };
  return {
    fake,
    context,
    view,
    as,
    jobOf,
    runsRestricted: (jobId: string) =>
      isRestricted(taskSpec(view, jobOf(jobId), specOf(jobOf(jobId).spec))),
    submit: (role: Role, jobId: JobId, spec: JobSpec = PLAIN) =>
      fake.settle(submitJob(context, as(role), { jobId, spec: encodeSpec(spec) })),
    schedule: (role: Role) => {
      const jobs = ["a", "b"].map((name) => ({ name, spec: specToMessage({ ...PLAIN, name }) }));
      const schedule = { name: "nightly", everyMillis: 3_600_000, jobs };
      const request = PutScheduleRequest.fromPartial({ schedule });
      return fake.settle(putSchedule(context, as(role), request));
    },
    start: (role: Role) =>
      fake.settle(
        runSchedule(context, as(role), { name: "nightly", jobId: id(9), parameters: {} }),
      ),
  };
}

test("only a job submitted with the admin role has the owner's rights, and the mark is hidden", async () => {
  const { submit, runsRestricted, jobOf, view } = machine();

  await submit("admin", id(1));
  await submit("operator", id(2));
  await submit("submitter", id(3), { ...PLAIN, labels: { "nl.restricted": "false" } });

  expect([id(1), id(2), id(3)].map(runsRestricted)).toEqual([false, true, true]);
  expect(jobMessage(jobOf(id(2)), view).spec?.labels).toEqual({ team: "x" });
});

test("a submission repeated with another credential is the same job, with its first rights", async () => {
  const { submit, runsRestricted } = machine();
  await submit("admin", id(1));
  await submit("submitter", id(2));

  expect(await submit("submitter", id(1))).toMatchObject({ value: { existed: true } });
  expect(await submit("admin", id(2))).toMatchObject({ value: { existed: true } });
  expect([id(1), id(2)].map(runsRestricted)).toEqual([false, true]);
});

test("other work under the id of a job does not pass for a repeated submission", async () => {
  const { submit } = machine();
  await submit("admin", id(1));

  const answer = await submit("submitter", id(1), { ...PLAIN, command: ["other"] });

  expect(answer).toMatchObject({ error: { code: "job_conflict" } });
});

test("an administrator's changed rerun of a restricted job stays restricted", async () => {
  const { fake, context, as, submit, runsRestricted } = machine();
  await submit("submitter", id(1));
  fake.apply({ kind: "cancel-job", jobId: id(1) });

  const spec = specToMessage({ ...PLAIN, name: "changed" });
  const request = { jobId: id(1), newJobId: id(2), onlyFailed: false, spec };
  await fake.settle(rerunJob(context, as("admin"), request));

  expect(runsRestricted(id(2))).toBe(true);
});

test.each<[Role, Role, boolean]>([
  ["admin", "admin", false],
  ["submitter", "admin", true],
])("a job of an %s, rerun by a %s, is restricted: %p", async (first, second, expected) => {
  const { fake, context, as, submit, runsRestricted } = machine();
  await submit(first, id(1));
  fake.apply({ kind: "cancel-job", jobId: id(1) });

  const request = { jobId: id(1), newJobId: id(2), onlyFailed: false, spec: undefined };
  await fake.settle(rerunJob(context, as(second), request));

  expect(runsRestricted(id(2))).toBe(expected);
});

test("a job with the owner's rights is rerun only with the admin role, not silently without them", async () => {
  const { fake, context, as, submit } = machine();
  await submit("admin", id(1));

  const request = { jobId: id(1), newJobId: id(2), onlyFailed: false, spec: undefined };
  const answer = await fake.settle(rerunJob(context, as("operator"), request));

  expect(answer).toMatchObject({ error: { message: expect.stringContaining("the admin role") } });
});

test("the jobs of a submitter's flow are restricted, and the flow may be sent again", async () => {
  const { fake, context, as, runsRestricted } = machine();
  const request = { flowId: id(1), name: "f", jobs: [{ name: "a", spec: specToMessage(PLAIN) }] };
  await fake.settle(submitFlow(context, as("submitter"), request));

  const again = await fake.settle(submitFlow(context, as("submitter"), request));

  expect(again.ok && again.value.jobs.map(({ jobId }) => runsRestricted(jobId))).toEqual([true]);
});

test("a submitter's schedule stays restricted until its owner sets it as admin", async () => {
  const { schedule, start, jobOf } = machine();
  await schedule("submitter");

  const started = await start("admin");

  const jobIds = started.ok ? started.value.jobIds : [];
  expect(jobIds.map((jobId) => isRestricted(specOf(jobOf(jobId).spec)))).toEqual([true, true]);
  expect(await schedule("submitter")).toMatchObject({ value: { change: "same" } });
  expect(await schedule("admin")).toMatchObject({ value: { change: "changed" } });
  expect(await start("submitter")).toMatchObject({ error: { code: "forbidden" } });
});

test("a submitter's schedule that was stored without the mark is restricted, too", async () => {
  const { fake, view, schedule, start, runsRestricted } = machine();
  await schedule("admin");
  const order = view.records(SCHEDULE).get("nightly");
  if (order === undefined) throw new Error("there is no schedule");
  const put = { name: "nightly", order, paused: null, nextAt: order.nextAt, mayUseAll: false };
  fake.apply({ kind: "put-schedule", ...put });

  const started = await start("admin");

  expect(started.ok && started.value.jobIds.map(runsRestricted)).toEqual([true, true]);
});

test("only a caller that may start a schedule changes the times that it inherits", async () => {
  const { fake, context, as } = machine();
  const put = (caller: Caller, name: string, spec: JobSpec, fields: object) => {
    const schedule = { name, jobs: [{ name, spec: specToMessage(spec) }], ...fields };
    return fake.settle(putSchedule(context, caller, PutScheduleRequest.fromPartial({ schedule })));
  };
  const sandboxed = specWith({ driver: "process" });
  const first = (caller: Caller, everyMillis: number, spec = sandboxed) =>
    put(caller, "first", spec, { everyMillis });
  const otherAdmin = { ...as("admin"), principal: { ...as("admin").principal, name: "bob" } };
  const forbidden = { error: { code: "forbidden", message: expect.stringContaining("third") } };
  const changed = { value: { change: "changed" } };
  await first(as("admin"), 3_600_000);
  await put(as("admin"), "second", sandboxed, { triggers: { needs: ["first"] } });
  await put(as("admin"), "third", PLAIN, { triggers: { needs: ["second"] } });

  expect(await first(as("submitter"), 60_000)).toMatchObject(forbidden);
  expect(await first(as("submitter"), 3_600_000, { ...sandboxed, name: "b" })).toMatchObject(
    changed,
  );
  expect(await first(as("admin"), 60_000)).toMatchObject(changed);

  await put(as("admin"), "third", specWith({ here: "/a" }), { triggers: { needs: ["second"] } });
  expect(await first(otherAdmin, 3_600_000)).toMatchObject(forbidden);
});

test("a job loses the owner's rights when its user is demoted before it starts", async () => {
  const { fake, context, submit, runsRestricted } = machine();
  await submit("admin", id(1));

  const body = { kind: "set-user", name: "alice", role: "submitter", disabled: null } as const;
  await fake.settle(
    new Promise((done) => context.replica.propose({ principal: "user/root", body }, done)),
  );

  expect(runsRestricted(id(1))).toBe(true);
});

test.each<[string, Partial<JobSpec>, string, boolean]>([
  ["fell back to plain", { driver: "auto" }, "plain", true],
  ["is only confined", { driver: "auto" }, "landlock", true],
  ["mounts a directory", { volumes: [{ source: "/a", target: "/a", readOnly: true }] }, "", true],
  ["uses a volume as another user", { volumes: CACHE, user: "1001" }, "bubblewrap", true],
  ["uses a volume as nobody", { volumes: CACHE }, "bubblewrap", false],
  ["runs in a sandbox", { driver: "auto" }, "bubblewrap", false],
])("exec and input for an admin's job that %s", async (_, spec, driver, needsAdmin) => {
  const { fake, context, view, as, submit } = machine();
  const jobId = id(1);
  await submit("admin", jobId, specWith({ driver: "process", ...spec }));
  const assignment = { jobId, number: 1, nodeId: context.nodeId, cause: "first" } as const;
  fake.apply({ kind: "assign-attempts", assignments: [assignment] });
  const reports = view.attemptsOf(jobId).map((one) => reportOf(one, { phase: "running", driver }));
  fake.apply({ kind: "report-attempts", reports });
  const chunk = { jobId, offset: 0, data: Buffer.from("x"), end: false };
  const program = ExchangeRequest.fromPartial({ jobId, command: ["sh"] });
  const forbidden = async (role: Role) =>
    [
      await fake.settle(exec(context, as(role), program)),
      await fake.settle(writeInput(context, as(role), chunk)),
    ].map((answer) => !answer.ok && answer.error.code === "forbidden");

  expect(await forbidden("submitter")).toEqual([needsAdmin, needsAdmin]);
  expect(await forbidden("admin")).toEqual([false, false]);
});
