import { expect, test } from "bun:test";
import { FlowsService, RerunOptions } from "../../../proto/gen/nl/v1/flows.ts";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { SchedulesService } from "../../../proto/gen/nl/v1/schedules.ts";
import { runsTier } from "../../../tests/support/tier.ts";
import type { Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { firstLack } from "../../model/jobs/constraints.ts";
import { REDACTED } from "../../model/jobs/redacted.ts";
import { isRestricted } from "../../model/jobs/restricted.ts";
import { specToMessage } from "../../model/wire/spec-message.ts";
import { SCHEDULE } from "../../schedules/state/schedule.ts";
import { ROLES } from "../../security/identity.ts";
import type { Job } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { readDemand } from "../../state/store/demand.ts";
import { specWith } from "../../state/testing/test-cluster.ts";
import type { Holder } from "../testing/access-cluster.ts";
import { value } from "../testing/live-cluster.ts";
import { LABELS, NAME, SharingWorld, STEPS } from "../testing/sharing-world.ts";

/**
 * An owner edits, runs and loses a schedule while colleagues call the real operations. Whatever a
 * colleague starts through membership alone must be the present definition, and must find a node.
 */

type World = SharingWorld;
type Request = (world: World, caller: Holder, job: Job) => Promise<Result<unknown, NlError>>;

const COLLEAGUES = ["bea", "cy"];
const FOREIGN = specToMessage(specWith({ name: "load", command: ["foreign"] }));

const flowOf = (world: World, job: Job): string =>
  (world.cluster.machine.state.jobs.get(job.links?.array || job.id) ?? job).links?.flow || job.id;

const rerunFlow =
  (options: (world: World) => Partial<RerunOptions>): Request =>
  (world, caller, job) =>
    world.cluster.call(caller, FlowsService.rerunFlow, {
      flow: flowOf(world, job),
      newFlowId: world.newId(),
      options: { ...RerunOptions.fromPartial({}), ...options(world) },
    });

const someSteps = (world: World): Partial<RerunOptions> =>
  world.pick([
    {},
    { onlyFailed: true },
    { onlyStep: world.pick(STEPS) },
    { onlyStep: "report" },
    { fromSteps: [world.pick(STEPS)] },
  ]);

const rerunJob =
  (fields: { readonly current?: true; readonly spec?: typeof FOREIGN }): Request =>
  (world, caller, { id }) =>
    world.cluster.call(caller, JobsService.rerunJob, {
      jobId: id,
      newJobId: world.newId(),
      ...fields,
    });

const run =
  (parameters: Record<string, string>): Request =>
  (world, caller) =>
    world.cluster.call(caller, SchedulesService.runSchedule, {
      name: NAME,
      jobId: world.newId(),
      parameters,
    });

const backfill: Request = (world, caller) =>
  world.cluster.call(caller, SchedulesService.backfillSchedule, {
    name: NAME,
    backfillId: world.newId(),
    from: "2025-12-01",
    to: "2025-12-01",
    rerun: true,
    ...world.pick([{}, { onlyStep: "report" }, { fromStep: "load" }]),
  });

/** What members may ask for. */
const REPAIRS: Readonly<Record<string, Request>> = {
  run: run({}),
  backfill,
  rerunJob: rerunJob({}),
  currentJob: rerunJob({ current: true }),
  rerunFlow: rerunFlow(someSteps),
  currentFlow: rerunFlow((world) => ({ ...someSteps(world), current: true })),
};

/** These supply something of the caller's. */
const CHANGES: Readonly<Record<string, Request>> = {
  parameter: (world, caller, job) =>
    run({ region: caller.principal.kind === "user" ? caller.principal.name : "" })(
      world,
      caller,
      job,
    ),
  spec: rerunJob({ spec: FOREIGN }),
  file: rerunFlow(() => ({ jobs: [{ name: "load", spec: FOREIGN }] })),
};

const REQUESTS = [
  ...Object.entries(REPAIRS),
  ...Object.entries(REPAIRS),
  ...Object.entries(CHANGES),
];

function edit(world: World, owner = world.model.definition?.owner ?? "ann"): Promise<void> {
  const before = world.model.definition;
  const drawn = {
    version: world.draw(1_000),
    steps: world.pick([["load"], ["load", "report"], STEPS, STEPS]),
    isHere: world.draw(4) > 0,
    isArray: world.draw(4) === 0,
    team: world.pick(["data", "data", "data", "data", "unknown", undefined]),
  };
  const field = world.pick(["version", "steps", "steps", "isArray", "team"] as const);
  return world.define({ ...(before ?? drawn), [field]: drawn[field], owner });
}

/** Returns the jobs that `act` has created, and notes in the model which of them are runs. */
async function created(world: World, act: () => unknown): Promise<readonly Job[]> {
  const known = new Set(world.jobs.map(({ id }) => id));
  await act();
  world.advanceBackfill();
  const jobs = world.jobs.filter(({ id }) => !known.has(id));
  const { definition, epoch, epochs } = world.model;
  for (const { id, scheduled, principal, links } of jobs) {
    const schedule = world.cluster.machine.state.records(SCHEDULE).get(NAME);
    const isRun = scheduled?.createdIndex === schedule?.createdIndex && scheduled !== null;
    // An array that waited creates its elements late, but they belong to its run.
    const own = links?.array ? epochs.get(links.array) : epoch;
    if (isRun && principal === `user/${definition?.owner}` && own !== undefined)
      epochs.set(id, own);
  }
  return jobs;
}

const ACTIONS: Readonly<Record<string, readonly [number, (world: World) => unknown]>> = {
  edit: [8, edit],
  takeOver: [1, (world) => edit(world, world.pick(["ann", "boss"]))],
  remove: [
    1,
    async (world) => {
      await world.cluster.administer(SchedulesService.removeSchedule, { name: NAME });
      world.model.definition = null;
      if (world.draw(3) > 0) await edit(world);
    },
  ],
  setTeam: [3, (world) => world.setMembers(COLLEAGUES.filter(() => world.draw(5) > 0))],
  ownerStarts: [
    12,
    (world) => {
      const [, request] = world.pick([...REQUESTS, ["", run({})] as const]);
      const owner = world.as(world.model.definition?.owner ?? "ann");
      const job = world.pick(world.jobs.slice(-6));
      return (job ? request : run({}))(world, owner, job);
    },
  ],
  // It has the name of the schedule in its flow and its jobs.
  trial: [
    1,
    (world) =>
      world.cluster.call(world.as("ann"), FlowsService.submitFlow, {
        flowId: world.newId(),
        name: NAME,
        jobs: [{ name: "load", spec: FOREIGN }],
        scheduled: { schedule: NAME, at: 1, timezone: "UTC", anyTimeOfDay: false },
      }),
  ],
  decide: [
    6,
    (world) => {
      for (const { id: jobId } of world.jobs.filter((one) => one.approval?.decision === "")) {
        world.cluster.machine.run({
          kind: "decide-approval",
          jobId,
          isApproved: world.draw(3) > 0,
        });
      }
    },
  ],
  save: [1, (world) => world.save()],
  restore: [1, (world) => world.restore(world.draw(3) > 0)],
};

/** One request of a colleague. Returns its kind and outcome, and the jobs that need an approval. */
async function colleagueCalls(world: World, label: string) {
  const [name, role] = [
    world.pick(COLLEAGUES),
    world.pick([...ROLES, "submitter", "submitter"] as const),
  ];
  const caller = world.as(name, role);
  const [kind, request] = world.pick(REQUESTS);
  const job = world.pick(world.jobs.slice(-world.pick([3, 8, 100])));
  const { definition } = world.model;
  const hasRole = role === "admin" || role === "operator";
  if (job === undefined || (hasRole && !needsTeam(world, job))) return;
  const at = `${label}: ${kind} of ${job.id} by ${name} (${role})`;
  if (!hasRole) await expectValues(world, { caller, name, job }, at);

  let answer: Result<unknown, NlError> | undefined;
  const jobs = await created(world, async () => {
    answer = await request(world, caller, job);
  });

  const isAllowed =
    role !== "viewer" && kind in REPAIRS && world.isShared(name, namedBy(kind, job));
  if (!isAllowed) expect(jobs, at).toEqual([]);
  else if (kind === "run") expect(answer, at).toMatchObject({ ok: true });
  for (const one of jobs) expectPresent(world, one, at);
  const gated = definition?.steps.includes("gate") ? jobs : [];
  return { kind, isStarted: jobs.length > 0, gated };
}

/** Operators and administrators need no team for work without `here`. */
const needsTeam = ({ model }: World, { spec }: Job): boolean =>
  model.definition?.isHere === true && specOf(spec).here !== "";

/** A rerun of a flow may continue a later flow of the same run, so only that of a job names it. */
const namedBy = (kind: string, job: Job): Job | undefined =>
  kind.endsWith("Job") ? job : undefined;

async function expectValues(
  world: World,
  { caller, name, job }: { readonly caller: Holder; readonly name: string; readonly job: Job },
  at: string,
): Promise<void> {
  const read = value(await world.cluster.call(caller, JobsService.getJob, { jobId: job.id }));
  const values = Object.values(read.job?.spec?.env ?? {});
  const isShared = world.isShared(name, job);
  expect(
    values.filter((one) => (one === REDACTED) === isShared),
    at,
  ).toEqual([]);
}

function expectPresent(world: World, job: Job, at: string): void {
  const { owner, version, steps, isHere } = world.model.definition ?? {};
  const { command, here } = specOf(job.spec);
  const [step = "", ranVersion, region = "eu"] = command;
  const { requirements } = readDemand(job.spec.bytes, job.principal);
  expect(
    {
      principal: job.principal,
      step: steps?.includes(step),
      version: ranVersion,
      isHere: here !== "",
      isOwnersValue: ["eu", "ann", "boss"].includes(region),
      lack: firstLack(requirements.needs, LABELS, requirements.principal),
    },
    at,
  ).toEqual({
    principal: `user/${owner}`,
    step: true,
    version: `${version}`,
    isHere: isHere === true,
    isOwnersValue: true,
    lack: null,
  });
}

/** A step after the gate starts only in a run whose gate was approved. */
function expectApproved(world: World, job: Job, at: string): void {
  const isApproved = ({ scheduled, approval }: Job): boolean =>
    scheduled?.runId === job.scheduled?.runId && approval?.decision === "approved";
  expect(world.jobs.some(isApproved), `${at}: ${job.id} starts without approval`).toBe(true);
}

const WEIGHTED = Object.values(ACTIONS).flatMap(([weight, act]) =>
  Array.from({ length: weight }, () => act),
);

async function shareSchedule(world: SharingWorld, seed: number): Promise<void> {
  await world.setMembers(COLLEAGUES);
  const steps = seed % 2 === 0 ? ["load"] : STEPS;
  const kind = { isHere: seed % 5 > 0, isArray: false };
  await world.define({ owner: "ann", version: 0, steps, ...kind, team: "data" });
  world.save();
}

/** Returns the kinds of requests with which a colleague has started jobs. */
async function playHistory(seed: number): Promise<readonly string[]> {
  const world = new SharingWorld(seed);
  const [gated, started] = [new Set<string>(), new Set<string>()];
  await shareSchedule(world, seed);
  for (let step = 0; step < 150; step++) {
    const act = world.pick(WEIGHTED);
    const at = `seed ${seed}, step ${step}`;
    world.cluster.advance(1_000);
    if (step % 20 === 19) world.cluster.changeLeader();

    if (step % 3 === 0) await created(world, () => act(world));
    const called = step % 3 === 0 ? undefined : await colleagueCalls(world, at);
    if (called?.isStarted) started.add(called.kind);
    for (const { id } of called?.gated ?? []) gated.add(id);

    const onStart = (job: Job) => gated.has(job.id) && expectApproved(world, job, at);
    await created(world, () => world.work(onStart));
  }
  return [...started];
}

const BATCH_SEEDS = runsTier("release") ? 30 : runsTier("ci") ? 10 : 2;
const FIRST_SEEDS = Array.from(
  { length: runsTier("release") ? 10 : 1 },
  (_, batch) => 3 + batch * BATCH_SEEDS,
);

test.each(FIRST_SEEDS)(
  "whatever a mere member starts is the schedule's present definition, from seed %d",
  async (first) => {
    const started = new Set<string>();

    for (let seed = first; seed < first + BATCH_SEEDS; seed++) {
      for (const kind of await playHistory(seed)) started.add(kind);
    }

    expect([...started].sort()).toEqual(Object.keys(REPAIRS).sort());
  },
);

test("a member cannot run a step alone that has since come to depend on an approval", async () => {
  const world = new SharingWorld(2);
  const before = { owner: "ann", version: 0, isHere: true, isArray: false, team: "data" };
  await world.setMembers(["bea"]);
  await world.define({ ...before, steps: ["load", "report"] });
  const bea = world.as("bea", "submitter");
  const runId = world.newId();
  const day = { name: NAME, from: "2025-12-01", to: "2025-12-01" };
  value(
    await world.cluster.call(bea, SchedulesService.backfillSchedule, { ...day, backfillId: runId }),
  );
  world.advanceBackfill();
  world.work(() => {}, 0);
  await world.define({ ...before, steps: STEPS });

  const rerun = await rerunFlow(() => ({ onlyStep: "report", current: true }))(
    world,
    bea,
    world.pick(world.jobs),
  );
  const steps = { ...day, backfillId: world.newId(), onlyStep: "report" };
  const backfilled = await world.cluster.call(bea, SchedulesService.backfillSchedule, steps);

  const denied = { error: { message: expect.stringContaining("comes after gate") } };
  for (const answer of [rerun, backfilled]) expect(answer).toMatchObject(denied);
});

const FIRST = { owner: "ann", version: 0, isHere: false, isArray: false, team: "data" };

/** A finished run of a schedule that its owner applied and started without the admin role. */
async function restrictedRun(steps: readonly string[], parameters = {}) {
  const world = new SharingWorld(1);
  await world.setMembers(["bea"]);
  await world.define({ ...FIRST, steps }, "submitter");
  value(await run(parameters)(world, world.as("ann", "submitter"), undefined as never));
  world.work(() => {}, 100);
  const rerun =
    steps.length > 1 ? rerunFlow(() => ({ current: true })) : rerunJob({ current: true });
  const rerunBy = (caller: Holder) =>
    created(world, async () => value(await rerun(world, caller, world.jobs[0] as Job)));
  return { world, rerunBy };
}

test.each([
  ["ann", "admin", ["load"]],
  ["bea", "submitter", ["load"]],
  ["bea", "submitter", ["load", "report"]],
] as const)(
  "%s (%s) reruns %j with the rights of the present definition",
  async (name, role, steps) => {
    const { world, rerunBy } = await restrictedRun(steps);
    await world.define({ ...FIRST, steps, isHere: true });

    const jobs = await rerunBy(world.as(name, role));

    expect(jobs).toHaveLength(steps.length);
    for (const job of jobs) expectPresent(world, job, job.id);
  },
);

test("a value that was given without the admin role never gains it", async () => {
  const { world, rerunBy } = await restrictedRun(["load"], { region: "other" });
  await world.define({ ...FIRST, steps: ["load"], isHere: true });

  const jobs = await rerunBy(world.as("bea", "submitter"));

  expect(jobs.map(({ spec }) => isRestricted(specOf(spec)))).toEqual([true]);
});

test.each([
  ["ann", "admin"],
  ["bea", "submitter"],
] as const)(
  "a rerun of one job by %s waits for an approval that it has gained",
  async (name, role) => {
    const { world, rerunBy } = await restrictedRun(["load"]);
    await world.define({ ...FIRST, steps: ["gate"] });

    const [job] = await rerunBy(world.as(name, role));

    expect(job).toMatchObject({ state: "pending", approval: { decision: "" } });
    expect(job?.reason).not.toBe("queued");
  },
);
