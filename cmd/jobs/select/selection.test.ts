import { afterAll, beforeAll, expect, test } from "bun:test";
import { newJobId, value } from "../../../engine/api/testing/live-cluster.ts";
import { cancelTargets } from "../../../engine/client/bulk/read-actions.ts";
import type { Client, JobActions } from "../../../engine/client/client.ts";
import { stepsToCancel } from "../../../engine/model/jobs/steps-to-cancel.ts";
import { SeededRng } from "../../../engine/raft/testing/chaos.ts";
import { rerunChoices } from "../../../engine/ui/view/runs/rerun-dialog.ts";
import { selectActions } from "../../../tui/select-actions.ts";
import { headlessTop } from "../../../tui/testing/headless-top.ts";
import { Repository } from "../../apply/testing/repository.ts";
import { missingParts, NameHistory, partsOf, type Work } from "./testing/name-history.ts";

const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12];
const EVENTS = 4;
const ID = /\b[0-9a-z]{12}\b/g;

let repository: Repository;
let client: Client;
let rest: (route: string, body?: object) => Promise<Response>;
const calls: { readonly method: unknown; readonly job: unknown }[] = [];

beforeAll(async () => {
  repository = await Repository.start({
    isEnabled: () => true,
    log(_, message, { method, job } = {}) {
      if (message === "call") calls.push({ method, job });
    },
  });
  client = await repository.client("ci");
  const { token } = value(await client.createToken({ user: "", role: "", lifetimeMillis: 0 }));
  const { webAddress } = value(await client.getStatus());
  rest = (route, body) => {
    const [method = "", path] = route.split(" ");
    const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
    return fetch(`${webAddress}/v1${path}`, {
      method,
      headers,
      body: body ? JSON.stringify(body) : null,
    });
  };
});
afterAll(() => repository.stop());

async function nl(line: string, options: Parameters<Repository["nl"]>[1] = {}) {
  const printed: Uint8Array[] = [];
  const write = async (bytes: Uint8Array) => void printed.push(bytes);
  const target = () => ({ write, truncate: () => false });
  const ran = await repository.nl(line.split(" "), { target, ...options });
  return { ...ran, out: `${ran.out}${Buffer.concat(printed)}` };
}

const idsIn = (text: string): string[] => [...new Set(text.match(ID))].sort();
const restJson = async (route: string) => JSON.parse(await (await rest(route)).text());
const select = async (word: string) =>
  value(await client.selectJobs({ words: [word], expandsArrays: true }));

/** The jobs of the calls of one method that an action causes. */
async function jobsCalled(method: string, action: () => Promise<unknown>): Promise<string[]> {
  calls.length = 0;
  await action();
  return idsIn(calls.flatMap((call) => (call.method === method ? `${call.job}` : [])).join(" "));
}

const CLI_VERBS = [
  "status",
  "wait",
  "logs",
  "cp --ls",
  "result",
  "inspect",
  "explain",
  "cancel",
  "rerun",
];
const REST_VERBS = [
  ...["", "/wait", "/output", "/artifacts", "/result", "/explain"].map(
    (end) => `GET /jobs/W${end}`,
  ),
  ...["GET /flows/W", "GET /selection?word=W"],
  ...["jobs/W/cancel", "jobs/W/rerun", "flows/W/cancel", "flows/W/rerun"].map(
    (end) => `POST /${end}`,
  ),
];

async function expectAmbiguous(name: string): Promise<void> {
  for (const verb of CLI_VERBS)
    expect([verb, (await nl(`${verb} ${name}`)).code]).toEqual([verb, 2]);
  for (const verb of REST_VERBS)
    expect([verb, (await restJson(verb.replace("W", name))).code]).toEqual([verb, "ambiguous_id"]);
  expect((await select(name)).targets[0]?.failure?.code).toBe("ambiguous_id");
}

async function expectSameState(name: string, work: Work): Promise<void> {
  const isDone = missingParts(work).length === 0;
  const states = [
    (await nl(`status ${name}`)).out === "success\n",
    (await nl(`wait ${name}`)).code === 0,
    (await restJson(`GET /jobs/${name}/wait`)).job.state === "completed",
    (await restJson(`GET /flows/${name}`)).flow.state === "completed",
    (await restJson(`GET /selection?word=${name}`)).state === "completed",
    (await select(name)).targets[0]?.state === "completed",
  ];
  expect(states).toEqual(states.map(() => isDone));
}

async function expectSameJobs(name: string, work: Work): Promise<void> {
  const { targets, jobs } = await select(name);
  const ids = [...targets, ...jobs].flatMap(({ job }) => job?.id ?? []).sort();
  const listed: { readonly id: string }[] = (await restJson(`GET /selection?word=${name}`)).jobs;
  expect(listed.map(({ id }) => id).sort()).toEqual(ids);
  expect(idsIn((await nl(`inspect -q ${name}`)).out)).toEqual(ids);
  expect(idsIn((await nl(`explain -q ${name}`)).out)).toEqual(ids);
  expect(ids).toContain((await restJson(`GET /jobs/${name}/explain`)).id);

  const tasks = [...work.tasks.values()].map(({ id }) => id).sort();
  const queries =
    work.shape === "steps" ? [...work.tasks.keys()].map((step) => `?step=${step}`) : [""];
  const outputs = queries.map(async (query) =>
    (await rest(`GET /jobs/${name}/output${query}`)).text(),
  );
  expect(idsIn((await nl(`logs ${name}`)).out)).toEqual(tasks);
  expect(idsIn((await Promise.all(outputs)).join(" "))).toEqual(tasks);
}

/** Only the last step has a result, and work that has not completed is not read. */
async function expectSameFiles(name: string, work: Work): Promise<void> {
  const sources = [...work.tasks].flatMap(([part, { id }]) => (part === "x" ? [] : id));
  const expected = missingParts(work).length === 0 ? sources.sort() : [];
  const step = work.shape === "steps" ? "y" : "";
  const readers = [
    () => nl(`result ${name}`),
    () => nl(`cp --ls ${name}:${step && " --name y"}`),
    () => rest(`GET /jobs/${name}/result`),
    () => rest(`GET /jobs/${name}/artifacts${step && "?step=y"}`),
  ];
  for (const [at, read] of readers.entries()) {
    const called = await jobsCalled("Jobs/ReadArtifacts", read);
    // REST also checks the reader's access on the array itself.
    const { targets, jobs } = await select(name);
    const array = work.shape === "array" && (targets[0]?.job ?? jobs[0]?.job)?.id;
    expect([at, called.filter((id) => id !== array)]).toEqual([at, expected]);
  }
}

/** The rows that a user of a UI selects for this name, in the order of the steps. */
const rowsOf = async (name: string): Promise<string[]> =>
  (await nl(`explain -q ${name}`)).out.trim().split("\n");

const dashboardActions = async (ids: readonly string[]): Promise<JobActions[]> =>
  (await restJson(`GET /selection/actions?ids=${ids.join(",")}`)).jobs;

async function expectSameActions(name: string, work: Work): Promise<void> {
  const rows = await rowsOf(name);
  const actions = await dashboardActions(rows);
  const isBroken = work.shape === "steps" && missingParts(work).length > 0;
  expect(value(await selectActions(client, rows))).toEqual(actions);
  expect(actions.map(({ continuesRun }) => continuesRun)).toEqual(rows.map(() => isBroken));
}

async function pressInTop(id: string, key: string): Promise<void> {
  using top = await headlessTop(client);
  await top.press("2", "/", ...`id:${id}`, "return", key, "y");
}

/** The default answer of each UI on the row of the part that has failed. */
const UI_REPAIRS: readonly ((name: string) => Promise<unknown>)[] = [
  async (name) => pressInTop((await rowsOf(name))[0] ?? "", "r"),
  async (name) => {
    const choices = rerunChoices(await dashboardActions((await rowsOf(name)).slice(0, 1)), "");
    const effect =
      typeof choices === "string" ? null : (choices.continuing ?? choices.alone).effect;
    if (effect?.kind === "resume-flow")
      return rest(`POST /flows/${effect.flowId}/rerun`, { onlyFailed: true });
    const { jobIds = [], partialIds = [] } = effect?.kind === "rerun" ? effect : {};
    return rest(`POST /jobs/${jobIds[0]}/rerun`, { onlyFailed: partialIds.length > 0 });
  },
];

const RERUNS: readonly ((name: string, onlyFailed: boolean) => Promise<unknown>)[] = [
  (name, onlyFailed) => nl(`rerun ${name}${onlyFailed ? " --failed" : ""}`),
  (name, onlyFailed) => rest(`POST /jobs/${name}/rerun`, { onlyFailed }),
  (name, onlyFailed) => rest(`POST /flows/${name}/rerun`, { onlyFailed }),
  async (name, onlyFailed) => {
    const { id = "", run, wholeJobId = "" } = (await select(name)).targets[0] ?? {};
    if (run?.hasFlow)
      return value(await client.rerunFlow({ flow: id, newFlowId: newJobId(), onlyFailed }));
    const jobId = onlyFailed ? id : (run?.wholeJobId ?? wholeJobId);
    return value(await client.rerunJob({ jobId, newJobId: newJobId(), spec: null, onlyFailed }));
  },
];

const CANCELS: readonly ((name: string) => Promise<unknown>)[] = [
  (name) => nl(`cancel ${name}`),
  (name) => rest(`POST /jobs/${name}/cancel`),
  (name) => rest(`POST /flows/${name}/cancel`),
  async (name) => {
    const { run, unfinishedIds = [] } = (await select(name)).targets[0] ?? {};
    const ids = run ? stepsToCancel(run.steps).map(({ job }) => job?.id ?? "") : unfinishedIds;
    for (const id of ids) await client.cancelJob(id);
  },
  async (name) => pressInTop((await rowsOf(name))[0] ?? "", "x"),
  async (name) => {
    const ids = await rowsOf(name);
    const rows = ids.map((id) => ({ id }));
    for (const { id } of cancelTargets(rows, await dashboardActions(ids)))
      await rest(`POST /jobs/${id}/cancel`);
  },
];

async function rerun(history: NameHistory, work: Work, rng: SeededRng): Promise<void> {
  const onlyFailed = missingParts(work).length > 0 && rng.chance(70);
  const expected = onlyFailed ? missingParts(work) : partsOf(work);
  // The rerun of a flow has no job of an earlier one for a step that it skips.
  if (work.shape === "steps") for (const part of expected) work.tasks.delete(part);
  const outcome = rng.pick(["completes", "completes", "fails"] as const);
  const { parts } = history.expectTasks(work, outcome);

  await rng.pick(onlyFailed && rng.chance(60) ? UI_REPAIRS : RERUNS)(history.name, onlyFailed);
  await nl(`wait ${history.name}`);

  expect(parts.sort()).toEqual(expected.filter((part) => part !== "y" || outcome === "completes"));
}

async function expectSameMeaning({ name, meaning: work }: NameHistory): Promise<void> {
  if (work === null) return expectAmbiguous(name);
  for (const check of [expectSameState, expectSameJobs, expectSameFiles, expectSameActions])
    await check(name, work);
}

async function expectCancels(
  history: NameHistory,
  work: Work,
  { rng, at }: { readonly rng: SeededRng; readonly at: number },
): Promise<void> {
  const { name } = history;
  const { firstStarted } = history.expectTasks(work, "hangs");
  await rng.pick(RERUNS)(name, false);
  await firstStarted;

  await CANCELS[at % CANCELS.length]?.(name);

  const hanging = work.tasks.get(partsOf(work)[0] ?? "")?.id ?? "";
  expect(value(await client.waitJob(hanging, new AbortController().signal)).state).toBe(
    "cancelled",
  );
  expect((await nl(`wait ${name}`)).code).not.toBe(0);
}

test.each(SEEDS)("every interface acts on the jobs that a name means (seed %i)", async (seed) => {
  const rng = new SeededRng(seed);
  const history = new NameHistory(repository, `work-${seed}`);
  for (let event = 0; event < EVENTS; event++) {
    const before = history.meaning;
    await (before && rng.chance(50) ? rerun(history, before, rng) : history.startAny(rng));
    await expectSameMeaning(history);
  }
  const work = history.meaning;
  if (work === null) return;
  for (const at of [seed, seed + 3]) await expectCancels(history, work, { rng, at });
});

/** Tasks fail while their command is in this set. */
const broken = new Set<string>();

function runTasks(...failing: string[]): void {
  const { tasks } = repository;
  broken.clear();
  for (const command of failing) broken.add(command);
  tasks.onStart = ({ attemptId, spec }) =>
    queueMicrotask(() => {
      tasks.write(attemptId, "output\n");
      tasks.exit(attemptId, broken.has(spec.command.at(-1) ?? "") ? 3 : 0);
    });
}

const STEPS = "{dump: {run: dump, array: {count: 2}}, check: {run: check, after: dump}}";

async function runSchedule(name: string, jobs = STEPS): Promise<string> {
  await nl("apply -f -", { stdin: `schedules: {${name}: {cron: '@yearly', jobs: ${jobs}}}` });
  await nl(`schedule run ${name} --wait`);
  return (await select(name)).targets[0]?.id ?? "";
}

const stepId = async (name: string, step: string): Promise<string> =>
  (await nl(`ps -q ${name} --name ${step}`)).out.trim();

test("nl logs SCHEDULE makes one call before it reads", async () => {
  runTasks();
  await runSchedule("counted");
  calls.length = 0;

  await nl("logs counted");

  // One read is for the job, and one for both elements of the array.
  const [first, ...reads] = calls.map(({ method }) => method);
  expect(first).toBe("Selection/SelectJobs");
  expect(reads.toSorted()).toEqual(["Calls/WaitElements", "Jobs/ReadOutput"]);
});

test("a run is no success until the steps after a repaired one have run", async () => {
  runTasks("dump");
  const flow = await runSchedule("halved");
  runTasks();
  const codes = async () =>
    Promise.all(["wait halved", `wait --flow halved`].map(async (line) => (await nl(line)).code));

  const step = await nl(`rerun ${await stepId("halved", "dump")} --wait`);
  const named = await nl("rerun halved --name dump --wait");
  const only = await nl("rerun halved --only dump --wait");

  expect(step).toMatchObject({ code: 0, err: expect.stringContaining("the rest of its run") });
  expect([named.code, only.code, await codes()]).toEqual([1, 1, [1, 8]]);
  expect([(await nl("status halved")).out, (await nl(`status ${flow}`)).out]).toEqual([
    "failed\n",
    "failed\n",
  ]);
  expect((await nl("rerun halved --from-step check --dry-run")).out).toMatch(/dump +kept/);
  expect((await nl("rerun halved --failed --wait")).code).toBe(0);
  expect([await codes(), (await nl("status halved")).out]).toEqual([[0, 0], "success\n"]);
});

test("the id of a completed flow is no success once a partial rerun has failed", async () => {
  runTasks();
  const flow = await runSchedule("redone");
  runTasks("check");

  await nl("rerun redone --from-step check --wait");

  expect((await nl(`status ${flow}`)).out).toBe("failed\n");
  expect([(await nl(`wait ${flow}`)).code, (await nl(`wait --flow ${flow}`)).code]).toEqual([1, 8]);
  expect((await restJson(`GET /jobs/${flow}/wait`)).job.state).toBe("failed");
});

test("an older success does not stand in for a failed run whose jobs were deleted", async () => {
  runTasks();
  await runSchedule("erased", "{dump: {run: dump, driver: auto}}");
  runTasks("dump");
  await nl("schedule run erased --wait");

  const unconfirmed = await nl("rm erased");
  await nl("rm erased --yes");

  expect(unconfirmed.err).toContain("confirm with --yes");
  expect(await nl("status erased")).toMatchObject({ code: 3, out: "" });
});

test.each([STEPS, "{dump: {run: dump}}"])(
  "a repair of a schedule's good run points to the other runs: %s",
  async (jobs) => {
    runTasks();
    await runSchedule("good", jobs);

    const { code, err } = await nl("rerun good --failed");

    expect(code).toBe(4);
    expect(err).toContain("hint: to repair another run: nl rerun good --failed --date DATE");
  },
);

test("neither another user's job nor another schedule's step makes a name ambiguous", async () => {
  runTasks();
  await runSchedule("check", "{one: {run: one}, two: {run: two}}");

  await runSchedule("other");
  await nl("submit --name check --wait -- work", { user: "ann" });

  expect((await nl("status check")).out).toBe("success\n");
  expect((await nl("status check", { user: "ann" })).code).toBe(2);
  expect((await nl("status check --date last", { user: "ann" })).out).toBe("success\n");
});

test("a job's name means your own job before another user's", async () => {
  runTasks("mine");
  await nl("submit --name train --wait -- mine");
  const theirs = await nl("submit --name train --require disk=none -- theirs", { user: "ann" });

  const [status, cancel] = [await nl("status train"), await nl("cancel train")];

  expect([status.out, cancel.code]).toEqual(["failed\n", 4]);
  expect((await nl("cancel train", { user: "ann" })).out).toContain(theirs.out.trim());
});

test.each([
  ["alone", "{dump: {run: dump, driver: auto, array: {count: 2}}}"],
  ["among", STEPS],
])("--state changes an array only if the array has that state: %s", async (name, jobs) => {
  runTasks();
  await runSchedule(name, jobs);
  const rerun = await nl(`rerun ${name} --state failed`);
  const listed = await restJson(`GET /selection?word=${name}&state=failed`);
  const { promise: started, resolve } = Promise.withResolvers<void>();
  repository.tasks.onStart = () => resolve();
  await nl(`schedule run ${name}`);
  await started;

  const waiting = await nl(`cancel ${name} --name dump --state assigned --yes`);
  const all = await nl(`cancel ${name}`);
  await nl(`wait ${name}`);

  expect([rerun.out, listed.jobs, waiting.out, all.code]).toEqual(["", [], "", 0]);
});

test("a mistyped step of a schedule with one job is rejected", async () => {
  runTasks();
  await runSchedule("single", "{dump: {run: dump, driver: auto}}");

  const mistyped = await nl("rerun single --name dmup");
  const finished = await nl("cancel single --name dump --state running");

  expect([mistyped.code, mistyped.err]).toEqual([3, expect.stringContaining("no step dmup")]);
  expect(finished.code).toBe(0);
});

test("a selection shows a viewer no command, and no filter finds one", async () => {
  runTasks();
  await runSchedule("hidden", "{a: {run: hunter2, array: {items: [hunter2]}}, b: {run: hunter2}}");
  const viewer = await repository.client("viewer", "viewer");
  const selectors = [
    { words: ["hidden"], expandsArrays: true },
    { words: ["hidden"], oneJob: { step: "a/0", reads: "" } },
    { words: [await stepId("hidden", "b")] },
  ];
  const filtered = { words: ["hidden"], filter: { command: "hunter2" } };

  for (const selector of selectors) {
    expect(JSON.stringify(value(await client.selectJobs(selector)))).toContain("hunter2");
    expect(JSON.stringify(value(await viewer.selectJobs(selector)))).not.toContain("hunter2");
  }
  expect(value(await client.selectJobs(filtered)).jobs).toHaveLength(2);
  expect(value(await viewer.selectJobs(filtered)).jobs).toEqual([]);
});

test.each([
  ["", "dump", "success\n"],
  ["n", "dump", "failed\n"],
  ["", "check", "success\n"],
])(
  "on a terminal, the answer %j to the rerun of the failed step %s leaves its run: %s",
  async (answer, step, status) => {
    const name = `asked-${step}${answer}`;
    runTasks(step);
    await runSchedule(name);
    runTasks();
    const terminal = { inIsTerminal: true, outIsTerminal: true, errIsTerminal: true, columns: 80 };
    async function* inputLines() {
      yield answer;
    }

    const { err } = await nl(`rerun ${await stepId(name, step)} --wait`, {
      ...terminal,
      inputLines,
    });

    expect(err).toContain("continue the run?");
    expect((await nl(`status ${name}`)).out).toBe(status);
  },
);

test.each([
  ["wait --flow counted --name prat", "has no step prat"],
  ["rerun counted --name prat --wait", "has no step prat"],
  ["cancel counted --name prat", "has no step prat"],
  ["inspect counted --name prat", "has no step prat"],
  ["wait counted --name dump/7", "has no element 7"],
  ["wait --flow counted --name dump/1", "its id is"],
  ["wait --flow counted --name x*", "no jobs match"],
  ["wait --name prat --state running", "no jobs match"],
  ["wait --flow cuonted", "flow cuonted not found"],
  ["logs counted hidden --date last", "--date applies to one schedule"],
  ["logs count*", "--name"],
  ["cancel - --all", "ids cannot be combined with --all"],
  ["cancel counted", "has already finished"],
  ["rerun --name dump --only dump", "--only applies to a whole flow"],
  ["ps --state faild", "unknown state"],
])("nl %s is rejected: %s", async (line, message) => {
  const { code, err } = await nl(line);

  expect(err).toContain(message);
  expect(code).not.toBe(0);
});

test.each(["wait --name dump --state running", "wait --state running", "wait counted hidden"])(
  "nl %s succeeds if nothing is left to wait for",
  async (line) => {
    expect((await nl(line)).code).toBe(0);
  },
);

test("the timeout of nl wait also applies while ids are still being read", async () => {
  async function* inputLines() {
    yield await new Promise<string>(() => {});
  }

  expect((await nl("wait - --timeout 10ms", { inputLines })).code).toBe(9);
});
