import { describe, expect, test } from "bun:test";
import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import { FlowsService, RerunOptions } from "../../../proto/gen/nl/v1/flows.ts";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { SchedulesService } from "../../../proto/gen/nl/v1/schedules.ts";
import { assert } from "../../lib/assert.ts";
import type { Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { isRestricted } from "../../model/restricted.ts";
import type { Role } from "../../security/identity.ts";
import { sharedSchedule } from "../../state/access/shared-schedule.ts";
import { FLOW } from "../../state/flows/flow.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { SCHEDULE } from "../../state/schedules/schedule.ts";
import { rejectKeptSteps } from "../reruns/member-rerun.ts";
import type { Plan } from "../reruns/plan-rerun.ts";
import { value } from "../testing/live-cluster.ts";
import { type Definition, NAME, SharingWorld, STEPS } from "../testing/sharing-world.ts";

/** One case for each side of the guards that `sharing-model.test.ts` reaches only by chance. */

const SHARED: Definition = {
  owner: "ann",
  version: 0,
  steps: ["load", "report"],
  isHere: false,
  isArray: false,
  team: "data",
};
const DAY = { name: NAME, from: "2025-12-01", to: "2025-12-01" };

const outcome = (answer: Result<unknown, NlError>): string =>
  answer.ok ? "allowed" : `${answer.error.message}; ${answer.error.hint}`;

/** ann's schedule, which bea's team shares, with a finished run. Its gate has this decision. */
async function finishedRun(fields: Partial<Definition> = {}, isApproved = true) {
  const world = new SharingWorld(1);
  const { cluster } = world;
  const define = (change: Partial<Definition>, role?: Role) =>
    world.define({ ...SHARED, ...fields, ...change }, role);
  await world.setMembers(["bea"]);
  await define({});
  const backfill = (name: string, role: Role, steps = {}) =>
    cluster.call(world.as(name, role), SchedulesService.backfillSchedule, {
      ...DAY,
      ...steps,
      backfillId: world.newId(),
    });
  value(await backfill("ann", "admin"));
  world.advanceBackfill();
  const [job] = world.jobs;
  assert(job !== undefined, "the run has a job");
  if (job.approval) cluster.machine.run({ kind: "decide-approval", jobId: job.id, isApproved });
  world.work(() => {}, 0);
  const bea = world.as("bea", "submitter");
  return {
    world,
    job,
    define,
    backfill,
    rerunJob: (caller = bea) =>
      cluster.call(caller, JobsService.rerunJob, { jobId: job.id, newJobId: world.newId() }),
    rerunFlow: (options: Partial<RerunOptions> = {}) =>
      cluster.call(bea, FlowsService.rerunFlow, {
        flow: job.links?.flow ?? "",
        newFlowId: world.newId(),
        options: { ...RerunOptions.fromPartial({}), ...options },
      }),
  };
}

describe("a member's rerun", () => {
  test.each<[string, Partial<Definition>, Partial<RerunOptions>, string]>([
    ["of the present definition", {}, {}, "allowed"],
    ["after an edit", { version: 1 }, {}, "add --current"],
    ["after a step was removed", { steps: ["load"] }, { onlyStep: "load" }, "add --current"],
    ["with --current after an edit", { version: 1 }, { current: true }, "allowed"],
  ])("of a flow %s", async (_, change, options, expected) => {
    const { define, rerunFlow } = await finishedRun();
    await define(change);

    expect(outcome(await rerunFlow(options))).toContain(expected);
  });

  test.each<[string, Partial<Definition>, string]>([
    ["of the present definition", {}, "allowed"],
    ["after an edit", { version: 1 }, "use the present one"],
    ["that is no longer shared", { team: undefined }, "permission denied"],
  ])("of a job %s", async (_, change, expected) => {
    const { define, rerunJob } = await finishedRun({ steps: ["load"] });
    await define(change);

    expect(outcome(await rerunJob())).toContain(expected);
  });

  test("needs --current if the run had its own parameters", async () => {
    const { world, rerunFlow } = await finishedRun();
    const jobId = world.newId();
    const run = { name: NAME, jobId, parameters: { region: "us" } };
    value(await world.cluster.call(world.as("ann"), SchedulesService.runSchedule, run));
    world.work(() => {}, 0);

    const request = { flow: jobId, newFlowId: world.newId() };
    const own = await world.cluster.call(
      world.as("bea", "submitter"),
      FlowsService.rerunFlow,
      request,
    );

    expect(outcome(own)).toContain("add --current");
    expect(outcome(await rerunFlow())).toBe("allowed");
  });

  test.each<[string, boolean, Partial<RerunOptions>, string]>([
    ["keeps an approval", true, { onlyStep: "report" }, "allowed"],
    ["requests an approval again", false, { fromSteps: ["gate"] }, "allowed"],
    ["would pass a denied approval", false, { onlyStep: "load" }, "needs the success of gate"],
  ])("that %s", async (_, isApproved, options, expected) => {
    const { rerunFlow } = await finishedRun({ steps: STEPS }, isApproved);

    expect(outcome(await rerunFlow(options))).toContain(expected);
  });

  test.each<[string, Role, Role, boolean]>([
    ["an administrator's schedule", "admin", "admin", false],
    ["a schedule that was applied without the admin role", "submitter", "admin", true],
    ["the schedule of a former administrator", "admin", "submitter", true],
  ])("of %s has no more than its owner's rights", async (_, applied, role, expected) => {
    const { world, define, rerunFlow } = await finishedRun();
    await define({ version: 1 }, applied);
    await world.cluster.administer(AccessService.setUser, { name: "ann", role });

    value(await rerunFlow({ current: true }));

    const reruns = world.jobs.slice(-2);
    expect(reruns.map(({ spec }) => isRestricted(specOf(spec)))).toEqual([expected, expected]);
  });

  test("of an earlier definition is allowed if the member's own role allows it", async () => {
    const { world, define, rerunJob } = await finishedRun({ steps: ["load"] });
    await define({ version: 1 });

    expect(outcome(await rerunJob(world.as("bea", "operator")))).toBe("allowed");
  });
});

test.each<[Role, string]>([
  ["submitter", "requires the admin role"],
  ["viewer", "permission denied"],
])("an owner who calls as a %s gains no rights by joining the team", async (role, expected) => {
  const { world, rerunJob } = await finishedRun({ steps: ["load"], isHere: true });
  await world.setMembers(["ann"]);

  expect(outcome(await rerunJob(world.as("ann", role)))).toContain(expected);
});

test("a member who is an operator also reruns with the rights of the schedule", async () => {
  const { world, rerunJob } = await finishedRun({ steps: ["load"] });

  value(await rerunJob(world.as("bea", "operator")));

  expect(world.jobs.map(({ spec }) => isRestricted(specOf(spec)))).toEqual([false, false]);
});

test.each([
  ["was approved", { job: { approval: { decision: "approved" } } }, true],
  ["was not needed", { wasNotNeeded: true }, true],
  ["was denied", { job: { approval: { decision: "denied" } }, wasNotNeeded: false }, false],
  ["is new", undefined, false],
])("a member may keep an approval step that %s", async (_, earlier, mayKeep) => {
  const { world } = await finishedRun({ steps: STEPS });
  const sharedBy = () => world.cluster.machine.state.records(SCHEDULE).get(NAME);
  const plan = { wanted: [{ name: "gate", earlier }], chosen: new Map([["report", {}]]) };

  const rejection = rejectKeptSteps({ ...world.as("bea"), sharedBy }, plan as unknown as Plan);

  expect(rejection === null).toBe(mayKeep);
});

test("a member who pauses a schedule that does not exist learns that", async () => {
  const { world } = await finishedRun();
  const bea = world.as("bea", "submitter");

  const paused = await world.cluster.call(bea, SchedulesService.pauseSchedule, { name: "other" });

  expect(paused).toMatchObject({ error: { code: "not_found" } });
});

test("a run from before a take-over stays private, also if its owner takes the schedule back", async () => {
  const { define, rerunFlow, backfill } = await finishedRun();
  await define({ owner: "boss" });
  await define({ owner: "ann" });

  expect(outcome(await rerunFlow())).toContain("permission denied");
  expect(outcome(await backfill("bea", "submitter", { onlyStep: "report" }))).toContain(
    "is not shared",
  );
});

test("a schedule shares only its owner's runs, and only whole flows", async () => {
  const { world, job } = await finishedRun();
  const { machine } = world.cluster;
  const flow = machine.state.records(FLOW).get(job.links?.flow ?? "");
  assert(flow?.jobs[0] !== undefined, "the run is a flow");
  machine.submit(7);
  const mixed = { ...flow, jobs: [...flow.jobs, { ...flow.jobs[0], jobId: machine.job(7).id }] };
  const objects = [job, flow, { ...job, principal: "user/cy" }, mixed, { principal: "user/ann" }];

  const names = objects.map((object) => sharedSchedule(machine.state, "bea", object)?.id);

  expect(names).toEqual([NAME, NAME, undefined, undefined, undefined]);
  expect(sharedSchedule(machine.state, "cy", job)).toBeUndefined();
});

test.each<[string, Role, string]>([
  ["bea", "submitter", "allowed"],
  ["bea", "viewer", "permission denied"],
  ["cy", "submitter", "belongs to"],
  ["cy", "operator", "allowed"],
])("pausing the schedule as %s (%s): %s", async (name, role, expected) => {
  const { world } = await finishedRun();

  const request = { name: NAME, paused: true };
  const paused = await world.cluster.call(
    world.as(name, role),
    SchedulesService.pauseSchedule,
    request,
  );

  expect(outcome(paused)).toContain(expected);
});

test.each([
  ["bea", true],
  ["cy", false],
])("a denied signal of %s explains what sharing allows: %p", async (name, isExplained) => {
  const { world, job } = await finishedRun();

  const request = { jobId: job.id, signal: "SIGHUP" };
  const denied = await world.cluster.call(
    world.as(name, "submitter"),
    JobsService.signalJob,
    request,
  );

  expect(denied).toMatchObject({ error: { code: "forbidden" } });
  expect(outcome(denied).includes("sharing a schedule does not allow this")).toBe(isExplained);
});
