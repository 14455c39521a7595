import { afterAll, beforeAll, expect, test } from "bun:test";
import { Repository } from "../../cmd/apply/testing/repository.ts";
import { value } from "../../engine/api/testing/live-cluster.ts";
import type { Client } from "../../engine/client/client.ts";
import { headlessTop } from "../../tui/testing/headless-top.ts";

/** What the CLI, REST and `nl top` show of a failed run. The dashboard draws the answers of REST. */

let repository: Repository;
let client: Client;
let rest: (path: string) => Promise<string>;
/** A task is named by its command, and by its index in an array. */
let outcomes: Readonly<Record<string, "fails" | "hangs">> = {};
let started: string[] = [];

beforeAll(async () => {
  repository = await Repository.start();
  client = await repository.client("ci");
  const { token } = value(await client.createToken({ user: "", role: "", lifetimeMillis: 0 }));
  const { webAddress } = value(await client.getStatus());
  const headers = { authorization: `Bearer ${token}` };
  rest = async (path) => (await fetch(`${webAddress}/v1${path}`, { headers })).text();
  const { tasks } = repository;
  tasks.onStart = ({ attemptId, spec }) => {
    const task = `${spec.command.at(-1)}${spec.env["NL_ARRAY_INDEX"] ?? ""}`;
    const outcome = outcomes[task];
    started.push(task);
    if (outcome !== "hangs") queueMicrotask(() => tasks.exit(attemptId, outcome ? 3 : 0));
  };
});
afterAll(() => repository.stop());

const nl = (line: string, file?: object) =>
  repository.nl(line.split(" "), file && { stdin: JSON.stringify(file) });
const out = async (line: string): Promise<string> => (await nl(line)).out.trim();
const json = async (path: string) => JSON.parse(await rest(path));
const rowOf = (name: string, text: string): string =>
  text.split("\n").find((line) => line.includes(name) && !line.startsWith("─")) ?? "";

function runTasks(given: typeof outcomes = {}): void {
  [outcomes, started] = [given, []];
}

const steps = (name: string) => ({
  dump: { run: "dump", env: { OF: name } },
  load: { run: "load", env: { OF: name }, after: "dump" },
});
const define = (name: string) =>
  nl("apply -f -", {
    schedules: { [name]: { cron: "0 1 1 1 *", timezone: "UTC", jobs: steps(name) } },
  });

const DAY = "2024-01-01";
/** Each starts a run, and returns the words that select it. */
const KINDS = {
  async flow(name: string) {
    await nl("flow run - --wait", { name, jobs: steps(name) });
    return name;
  },
  async schedule(name: string) {
    await define(name);
    await nl(`schedule run ${name} --wait`);
    return name;
  },
  /** The schedule's latest run is a success. */
  async backfill(name: string) {
    await define(name);
    await nl(`schedule backfill ${name} --from ${DAY} --to ${DAY} --wait`);
    runTasks();
    await nl(`schedule run ${name} --wait`);
    return `${name} --date ${DAY}`;
  },
};
type Kind = keyof typeof KINDS;
type Run = { readonly kind: Kind; readonly name: string; readonly words: string };

const stepId = ({ words }: Run, step: string) => out(`inspect -q ${words} --name ${step}`);

/** For each interface, whether it shows the run as a success, or as needing no attention. */
async function isGreen({ kind, name, words }: Run): Promise<Record<string, boolean>> {
  using top = await headlessTop(client);
  const date = kind === "backfill" ? `date=${DAY}` : "";
  const isCompleted = (row: string): boolean => /completed|repaired/.test(row) && !/fail/.test(row);
  const problems = top.screen().split(/\n─+.*/)[1] ?? "";
  const ofRun = {
    "nl status NAME": (await out(`status ${words}`)) === "success",
    "nl wait": (await nl(`wait ${words}`)).code === 0,
    "nl status": !(await nl("status")).err.includes(name),
    "REST run": (await json(`/flows/${name}?${date}`)).flow.state === "completed",
    "REST selection": (await json(`/selection?word=${name}&${date}`)).state === "completed",
    "REST attention": !(await rest("/attention")).includes(name),
    "nl top, first page": !new RegExp(`(schedule|job) +${name}.*failed`).test(problems),
  };
  if (kind === "flow") {
    return {
      ...ofRun,
      "nl flow ls": isCompleted(rowOf(name, await out("flow ls"))),
      "nl top, flows": isCompleted(rowOf(name, await top.press("4"))),
    };
  }
  return {
    ...ofRun,
    "nl schedule ls": isCompleted(rowOf(name, await out("schedule ls"))),
    "REST schedule": (await json(`/schedules/${name}`)).state === "completed",
    "nl top, schedules": isCompleted(rowOf(name, await top.press("3"))),
    ...(date && {
      "nl schedule backfill": /completed: 1 of 1/.test(await out(`schedule backfill ${name}`)),
    }),
  };
}

async function expectGreen(run: Run, expected: boolean): Promise<void> {
  const verdicts = Object.entries(await isGreen(run));
  expect(verdicts.flatMap(([where, found]) => (found === expected ? [] : where))).toEqual([]);
}

const toJob = (id: string) => ["2", "/", ...`id:${id}`, "return"];

test.each(Object.keys(KINDS) as Kind[])(
  "a failed %s is green only after its last step",
  async (kind) => {
    const name = `a-${kind}`;
    runTasks({ dump: "fails" });
    const run = { kind, name, words: await KINDS[kind](name) };
    await expectGreen(run, false);

    runTasks();
    using alone = await headlessTop(client);
    const question = await alone.press(...toJob(await stepId(run, "dump")), "r");
    await alone.press("o", "y");
    await nl(`wait ${run.words}`);

    expect(question).toContain("Continue the run");
    expect(started).toEqual(["dump"]);
    await expectGreen(run, false);
    using top = await headlessTop(client);
    expect(await top.press(...toJob(await stepId(run, "dump")), "return")).toContain(
      "its run has failed: step load has not run",
    );

    runTasks();
    await top.press("1", "g", "up", "r", "return");
    await nl(`wait ${run.words}`);

    expect(started).toEqual(["load"]);
    await expectGreen(run, true);

    runTasks({ load: "fails" });
    await nl(`rerun ${run.words} --from-step load --wait`);

    await expectGreen(run, false);

    runTasks();
    await nl(`rerun ${run.words} --failed --wait`);

    await expectGreen(run, true);
  },
);

test("nl top offers no continuation for the old failure of a run that has completed", async () => {
  runTasks({ dump: "fails" });
  const run = { kind: "flow", name: "mended", words: await KINDS.flow("mended") } as const;
  const failed = await stepId(run, "dump");
  runTasks();
  await nl("rerun mended --failed --wait");
  using top = await headlessTop(client);

  const question = await top.press(...toJob(failed), "r");

  expect(question).toContain(`Rerun ${failed}?`);
  expect(question).toContain(`its rerun ${await stepId(run, "dump")} has completed`);
});

test.each([
  ["job", "submit --name busy-job --wait -- dump", "rerun busy-job"],
  ["array", "submit --name busy-array --array 1 --wait -- dump", "rerun busy-array"],
  ["step", "flow run - --wait", "rerun busy-step --failed"],
])("nl top does not start a failed %s next to its unfinished rerun", async (kind, start, rerun) => {
  const name = `busy-${kind}`;
  runTasks({ dump: "fails", dump0: "fails" });
  await nl(start, { name, jobs: steps(name) });
  const failed = await out(`inspect -q ${name}${kind === "step" ? " --name dump" : ""}`);
  runTasks({ dump: "hangs", dump0: "hangs" });
  await nl(rerun);
  using top = await headlessTop(client);

  const screen = await top.press(...toJob(failed), "r");
  await nl(`cancel ${name} --yes`);
  await nl(`wait ${name}`);
  await nl(`rm ${failed} --yes`);

  expect(screen).toContain("has not finished");
});

test("the filter of nl top finds a run by its date, also among the stored jobs", async () => {
  runTasks();
  await define("dated");
  await nl("schedule backfill dated --from 2022-01-01 --to 2023-01-01 --wait");
  const [wanted, other] = [
    await out("inspect -q dated --date 2022-01-01 --name load"),
    await out("inspect -q dated --date 2023-01-01 --name load"),
  ];
  const search = "dated load 2022-01-01 01:00";
  using top = await headlessTop(client);

  const screen = await top.press("2", "/", ...search);
  const { jobs } = value(await client.listJobs({ search }));

  expect(screen).toContain(wanted);
  expect(screen).not.toContain(other);
  expect(jobs.map(({ id }) => id)).toEqual([wanted]);
});

test("nl top continues the runs of several steps, and reruns the other marked jobs", async () => {
  runTasks({ dump: "fails", single: "fails" });
  for (const name of ["bulk-1", "bulk-2"]) await KINDS.flow(name);
  await nl("submit --name dump --wait -- single");
  runTasks();
  using top = await headlessTop(client);

  const question = await top.press("2", "/", ..."dump state:failed", "return", "A", "r");
  await top.press("y");
  await nl("wait bulk-1 bulk-2");
  await nl("wait --name dump");

  expect(question).toContain("Continue 2 runs, and rerun 1 job?");
  expect(started.sort()).toEqual(["dump", "dump", "load", "load", "single"]);
});

test("the row of an array means all of its elements, as its name does", async () => {
  runTasks({ part0: "fails", part1: "fails" });
  const id = await out("submit --name parts --array 3 --wait -- part");
  const pressOnRow = async (key: string): Promise<void> => {
    using top = await headlessTop(client);
    await top.press("2", "/", ..."parts", "return", key, "y");
    await nl("wait parts --timeout 5s");
  };

  runTasks();
  await pressOnRow("r");
  expect(started.sort()).toEqual(["part0", "part1"]);

  runTasks();
  await pressOnRow("r");
  expect(started.sort()).toEqual(["part0", "part1", "part2"]);

  runTasks({ part0: "hangs", part1: "hangs" });
  const elements = (await out("ps -q --all --array parts")).split("\n");
  expect(elements).not.toContain(id);
  for (const element of elements) await nl(`rerun ${element}`);
  await pressOnRow("x");
  expect(await out("ps -q")).toBe("");
});
