import { expect, test } from "bun:test";
import { PutScheduleRequest, RunScheduleRequest } from "../../../proto/gen/nl/v1/schedules.ts";
import { PutTemplateRequest } from "../../../proto/gen/nl/v1/templates.ts";
import type { JobId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { firstLack } from "../../model/jobs/constraints.ts";
import { restricted } from "../../model/jobs/restricted.ts";
import { specToMessage } from "../../model/wire/spec-message.ts";
import { runSchedule } from "../../schedules/api/change-schedule.ts";
import { putSchedule } from "../../schedules/api/put-schedule.ts";
import type { Role } from "../../security/identity.ts";
import type { Attempt } from "../../state/cluster-state.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { readDemand } from "../../state/store/demand.ts";
import { nodeInfo, specWith } from "../../state/testing/test-cluster.ts";
import { submitJob } from "../jobs/submit/submit-job.ts";
import { rerunJob } from "../reruns/rerun-job.ts";
import { putTemplate } from "../templates/templates.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { rejectEntry, rejectHereInTemplate } from "./node-account.ts";

const id = (number: number) => `${number}`.padStart(12, "0") as JobId;
const HERE = specWith({ name: "a", driver: "auto", here: "/home/alice/x", machine: "desk" });
const LABELS = {
  "nl.machine": "desk",
  "nl.shared//data": "",
  "nl.account/user/alice": "",
  "nl.account/user/root": "admin",
};

function cluster() {
  const fake = new FakeNode();
  const { context, peerId } = fake;
  const { nodeId } = context;
  const node = nodeInfo(1, { nodeId, peerId, labels: LABELS });
  fake.apply({ kind: "register-node", node });
  const as = (name: string, role: Role) => ({
    ...fake.caller,
    principal: { kind: "user", name, role } as const,
  });
  const submit = (name: string, role: Role) =>
    fake.settle(submitJob(context, as(name, role), { jobId: id(1), spec: encodeSpec(HERE) }));
  return { fake, context, as, submit };
}

test.each<[string, Partial<JobSpec>, boolean]>([
  ["alice", {}, true],
  ["alice", restricted(HERE), true],
  ["bob", {}, false],
  ["team:alice", {}, false],
  ["root", {}, true],
  ["root", restricted(HERE), false],
  ["alice", { machine: "laptop" }, false],
  ["alice", { machine: "laptop", here: "/data/x" }, true],
  ["alice", { machine: "", here: "/database" }, false],
])("placement needs an account and the directory (%#)", (user, change, fits) => {
  const { requirements } = readDemand(encodeSpec({ ...HERE, ...change }), `user/${user}`);

  expect(firstLack(requirements.needs, LABELS, requirements.principal) === null).toBe(fits);
  // Otherwise users with the same spec would share one demand.
  expect(requirements.principal).toBe(`user/${user}`);
});

test.each<[string, string, Role, boolean]>([
  ["alice", "alice", "submitter", true],
  ["alice", "root", "admin", false],
  ["alice", "olga", "operator", false],
  ["root", "root", "admin", true],
  ["root", "root", "operator", false],
])("the work of %s can be entered and started by %s (%s): %p", async (owner, name, role, may) => {
  const { fake, context, as, submit } = cluster();
  await submit(owner, "admin");
  const jobs = [{ name: "a", spec: specToMessage(HERE) }];
  const put = PutScheduleRequest.fromPartial({ schedule: { name: "s", everyMillis: 1e7, jobs } });
  await fake.settle(putSchedule(context, as(owner, "admin"), put));
  const caller = as(name, role);
  const attempt = { jobId: id(1), nodeId: context.nodeId, driver: "plain" } as Attempt;

  const entry = rejectEntry(caller, context.replica.view, attempt);
  fake.apply({ kind: "cancel-job", jobId: id(1) });
  const again = { jobId: id(1), newJobId: id(2), onlyFailed: false, spec: undefined };
  const rerun = await fake.settle(rerunJob(context, caller, again));
  const start = RunScheduleRequest.fromPartial({ name: "s", jobId: id(3) });
  const run = await fake.settle(runSchedule(context, caller, start));

  expect([entry === null, rerun.ok, run.ok]).toEqual([may, may, may]);
});

test.each([
  ["alice", { everyMillis: 2_000 }, true],
  ["root", { everyMillis: 2_000 }, false],
  ["root", { catchUpMax: 5 }, false],
  ["root", { paused: true }, true],
  ["root", {}, true],
])("%s may set alice's schedule with %j: %p", async (name, change, may) => {
  const { fake, context, as } = cluster();
  const jobs = [{ name: "a", spec: specToMessage(HERE) }];
  const put = (caller: ReturnType<typeof as>, fields: object) => {
    const schedule = { name: "s", everyMillis: 1e7, jobs, ...fields };
    return fake.settle(putSchedule(context, caller, PutScheduleRequest.fromPartial({ schedule })));
  };
  await put(as("alice", "submitter"), {});

  const changed = await put(as(name, "admin"), change);

  expect(changed.ok || changed.error.code).toBe(may || "forbidden");
});

test.each([
  { run: "id", here: "/" },
  { jobs: { a: { run: "id", here: "/" } } },
  { defaults: { here: "/" }, jobs: { a: { run: "id" } } },
])("a template cannot set here (%#)", async (job) => {
  const { context, as } = cluster();
  const request = { name: "t", definition: JSON.stringify(job), onlyCheck: true };

  const put = putTemplate(context, as("eve", "operator"), PutTemplateRequest.fromPartial(request));

  expect(await put).toMatchObject({ error: { message: "here: cannot be set in a template" } });
});

test("a template may have a step or a variable that is named here", () => {
  expect(rejectHereInTemplate({ jobs: { here: { run: "id", env: { here: "/" } } } })).toBeNull();
});
