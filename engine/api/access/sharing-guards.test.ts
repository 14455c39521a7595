import { describe, expect, spyOn, test } from "bun:test";
import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import { FlowsService, RerunOptions } from "../../../proto/gen/nl/v1/flows.ts";
import { HistoryService } from "../../../proto/gen/nl/v1/history.ts";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { SchedulesService } from "../../../proto/gen/nl/v1/schedules.ts";
import { assert } from "../../lib/assert.ts";
import type { Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import { EMPTY_REPORT, NO_FILES } from "../../model/files/file-report.ts";
import * as removedFields from "../../model/jobs/removed-fields.ts";
import { isRestricted } from "../../model/jobs/restricted.ts";
import { hereNote } from "../../model/legacy/names-in-note.ts";
import { HIDDEN_NAME } from "../../model/notes/private-names.ts";
import { specToMessage } from "../../model/wire/spec-message.ts";
import { rejectEarlierSteps, rejectKeptSteps } from "../../schedules/api/reruns/member-rerun.ts";
import { SCHEDULE } from "../../schedules/state/schedule.ts";
import { sharedSchedule } from "../../schedules/state/shared-schedule.ts";
import type { Role } from "../../security/identity.ts";
import { FLOW } from "../../state/flows/flow.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { mayUse, rejectMethod, rejectUnlessOwner } from "../pipeline/caller.ts";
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
async function finishedRun(
  fields: Partial<Definition> = {},
  isApproved = true,
  appliedAs: Role = "admin",
) {
  const world = new SharingWorld(1);
  const { cluster } = world;
  const define = (change: Partial<Definition>, role?: Role) =>
    world.define({ ...SHARED, ...fields, ...change }, role);
  await world.setMembers(["bea"]);
  await define({}, appliedAs);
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
    rerunJob: (caller = bea, original = false) =>
      cluster.call(caller, JobsService.rerunJob, {
        jobId: job.id,
        newJobId: world.newId(),
        original,
      }),
    rerunFlow: (options: Partial<RerunOptions> = {}) =>
      cluster.call(bea, FlowsService.rerunFlow, {
        flow: job.links?.flow ?? "",
        newFlowId: world.newId(),
        options: { ...RerunOptions.fromPartial({}), ...options },
      }),
  };
}

const NAME_IN_NOTES = {
  detail: (["touched", "older", "link", "resumed"] as const)
    .map((kind) => hereNote(kind, ["salary: a.pdf"], 1))
    .join("; "),
};
const NAME_IN_REPORT = {
  detail: `artifacts: kept from an earlier attempt: ${HIDDEN_NAME}`,
  fileReport: {
    ...EMPTY_REPORT,
    patterns: [NO_FILES],
    groups: [{ kind: "resumed", count: 1, names: ["salary: a.pdf"] }],
    detailNames: ["salary: a.pdf"],
  },
};

test.each([
  ["notes", NAME_IN_NOTES],
  ["report", NAME_IN_REPORT],
])("only readers of a step learn the file names in its %s", async (_, facts) => {
  const world = new SharingWorld(1);
  const { cluster } = world;
  await world.setMembers(["bea"]);
  // Only the runs that 1.6.0 has stored have such names.
  using _asIn160 = spyOn(removedFields, "removedField").mockReturnValue(null);
  await world.define({ ...SHARED, isHere: true, hasPatterns: true });
  const backfill = { ...DAY, backfillId: world.newId() };
  value(await cluster.call(world.as("ann"), SchedulesService.backfillSchedule, backfill));
  world.advanceBackfill();
  world.work(() => {}, 0, facts);
  const showsNames = async (name: string) => {
    const caller = world.as(name, "submitter");
    const run = value(await cluster.call(caller, SchedulesService.getRun, { name: NAME }));
    const answers = [
      run.flow,
      run.steps,
      value(await cluster.call(caller, SchedulesService.getSchedule, { name: NAME })),
      value(await cluster.call(caller, HistoryService.listScheduleRuns, { name: NAME })),
      value(await cluster.call(caller, SchedulesService.listSchedules, {})),
      value(await cluster.call(caller, FlowsService.listFlows, {})),
    ];
    return answers.map((answer) => JSON.stringify(answer).includes("salary"));
  };

  expect(await showsNames("eve")).not.toContain(true);
  for (const reader of ["ann", "bea"])
    expect(await showsNames(reader)).toEqual([true, true, true, true, false, false]);

  await world.define({ ...SHARED, isHere: true, owner: "boss" });
  // The new owner may not read the earlier jobs either, unless her role allows it.
  for (const other of ["bea", "boss"]) expect(await showsNames(other)).not.toContain(true);
});

test("an administrator who may not start a shared here job is told to join its team", async () => {
  const { world, backfill, rerunJob } = await finishedRun({ isHere: true, steps: ["load"] });
  const hint = "nl team set data --members bea,eve";

  expect(outcome(await backfill("eve", "admin"))).toContain(hint);
  expect(outcome(await rerunJob(world.as("eve", "admin")))).toContain(hint);
  expect(outcome(await backfill("eve", "submitter"))).not.toContain("bea");

  await world.setMembers(["bea", "eve"]);
  expect(outcome(await backfill("eve", "admin"))).toBe("allowed");
});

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

    expect(outcome(await rerunJob(world.as("bea", "submitter"), true))).not.toBe("allowed");
    expect(outcome(await rerunJob(world.as("bea", "operator"), true))).toBe("allowed");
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

test("a member may keep a step whose job was deleted, but not repeat it", async () => {
  const { world, job } = await finishedRun();
  const { state } = world.cluster.machine;
  const schedule = state.records(SCHEDULE).get(NAME);
  assert(schedule !== undefined, "the schedule exists");
  const earlier = state.records(FLOW).get(job.links?.flow ?? "");
  const wanted = [
    { name: "load", earlier: { job } },
    { name: "report", earlier: { job: undefined } },
  ];

  const [repeated, kept] = ["report", "load"].map((step) => {
    const plan = { earlier, wanted, chosen: new Map([[step, {}]]) };
    return rejectEarlierSteps(state, plan as unknown as Plan, schedule);
  });

  expect(repeated?.hint).toContain("add --current");
  expect(kept).toBeNull();
});

test("a restricted run loses its restriction only for the steps that an administrator applied", async () => {
  const { world, job, define, rerunFlow } = await finishedRun({}, true, "submitter");
  await define({ version: 1 });
  const spec = specToMessage({ ...specOf(job.spec), labels: {}, timeoutMillis: 60_000 });
  const changed = { jobId: job.id, newJobId: world.newId(), spec, original: true };

  value(await world.cluster.call(world.as("ann"), JobsService.rerunJob, changed));
  world.work(() => {}, 0);
  value(await rerunFlow({ current: true }));

  const reruns = world.jobs.slice(2);
  expect(reruns.map(({ spec }) => isRestricted(specOf(spec)))).toEqual([true, false, false]);
});

test.each<[string, Role, Record<string, string>, boolean, string]>([
  ["cy", "submitter", {}, false, "belongs to"],
  ["bea", "admin", { region: "us" }, true, "only its owner can give a run other values"],
  ["bea", "admin", { region: "us" }, false, "allowed"],
  ["bea", "submitter", {}, true, "allowed"],
])("a run by %s (%s) with %j, here: %p: %s", async (name, role, parameters, isHere, expected) => {
  const { world } = await finishedRun({ isHere });

  const request = { name: NAME, jobId: world.newId(), parameters };
  const ran = await world.cluster.call(world.as(name, role), SchedulesService.runSchedule, request);

  expect(outcome(ran)).toContain(expected);
});

test.each<[string, string, string | undefined, string | undefined]>([
  ["another administrator's change", "boss", "web", "forbidden"],
  ["another administrator's edit", "boss", "data", "data"],
  ["the owner's change", "ann", "web", "web"],
  ["the owner's edit without a client level", "ann", undefined, "data"],
  ["a take-over without a client level", "heir", undefined, undefined],
])("the team after %s", async (_, name, team, expected) => {
  const world = new SharingWorld(1);
  const { cluster } = world;
  await world.define(SHARED);
  const stored = await cluster.call(world.as("ann"), SchedulesService.getSchedule, { name: NAME });
  const definition = value(stored).schedule?.definition;
  assert(definition !== undefined, "the schedule exists");

  const put = await cluster.call(world.as(name), SchedulesService.putSchedule, {
    schedule: { ...definition, team },
    takeOver: name === "heir",
    clientLevel: team === undefined ? undefined : FEATURE_LEVEL,
  });

  const after = cluster.machine.state.records(SCHEDULE).get(NAME);
  expect(put.ok ? after?.team : put.error.code).toBe(expected);
});

test("a denial on a team's job explains how to act as the team", () => {
  const bea = new SharingWorld(1).as("bea", "submitter");

  const denied = rejectUnlessOwner(bea, JobsService.cancelJob.path, {
    principal: "user/team:data",
  });

  expect(denied?.hint).toContain("nl team use data");
});

test("a viewer reads output only through a team, even that of their own job", () => {
  const viewer = new SharingWorld(1).as("ann", "viewer");
  const member = { ...viewer, sharedBy: () => undefined };
  const { readOutput, cancelJob } = JobsService;

  expect(mayUse(member, readOutput.path, { principal: "user/ann" })).toBe(false);
  expect(rejectMethod(viewer, readOutput.path)?.code).toBe("forbidden");
  expect(rejectMethod(member, cancelJob.path)?.code).toBe("forbidden");
  expect(rejectMethod(member, readOutput.path)).toBeNull();
});

test("a member who names a schedule that does not exist learns that", async () => {
  const { world } = await finishedRun();
  const bea = world.as("bea", "submitter");

  const paused = await world.cluster.call(bea, SchedulesService.pauseSchedule, { name: "other" });
  const cancelled = await world.cluster.call(bea, SchedulesService.cancelWaitingRun, {
    name: "other",
  });

  expect(paused).toMatchObject({ error: { code: "not_found" } });
  expect(cancelled).toMatchObject({ error: { code: "not_found" } });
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
