import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { processDriver } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import type { Outcome } from "./harness/run-nl.ts";

/** What the commands say about a run that is partly repaired. The model test judges the rules. */

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "repairs");
const nl = (line: string): Promise<Outcome> => cluster.nl(line.split(" "));

beforeAll(async () => {
  mkdirSync(lab.path("failing"));
  await cluster.up("--nodes", "1", "--driver", processDriver());
});
afterAll(() => lab.close());

/** A step or element fails while a file with its name exists. */
async function runFlow(name: string, failing: readonly string[]): Promise<void> {
  const isPlain = processDriver() === "plain";
  const directory = isPlain ? lab.path("failing") : "/w";
  const volumes = isPlain ? [] : [`${lab.path("failing")}:${directory}`];
  const run = (step: string) =>
    `test ! -e ${directory}/${name}.${step}$NL_ARRAY_INDEX; echo 1 | tee out`;
  const jobs = {
    part: { run: run("part"), array: 3 },
    merge: { run: run("merge"), after: "part" },
    publish: { run: run("publish"), after: "merge" },
  };
  const defaults = { volumes, result: "out", artifacts: ["out"] };
  writeFileSync(lab.path(`${name}.json`), JSON.stringify({ name, defaults, jobs }));
  for (const step of failing) writeFileSync(lab.path("failing", `${name}.${step}`), "");
  await nl(`flow run --wait ${name}.json`);
  for (const step of failing) rmSync(lab.path("failing", `${name}.${step}`));
}

async function idOf(flow: string, step: string): Promise<string> {
  return (await nl(`ps --all -q --flow ${flow} --name ${step}`)).stdout.split("\n")[0] ?? "";
}

/** Runs the command at the end of the last note. */
async function followNote({ stderr }: Outcome): Promise<Outcome> {
  const command = [...stderr.matchAll(/^nl: .*: nl (.*)$/gm)].at(-1)?.[1];
  expect(command, stderr).toBeDefined();
  return nl(`${command} --wait`);
}

test("every reader notes an out-of-date step, with a command that updates it", async () => {
  await runFlow("stale", []);

  const rerun = await nl("rerun --flow stale --name merge --wait");
  const publish = await idOf("stale", "publish");
  const readers = await Promise.all([
    nl(`result ${publish}`),
    nl(`cp ${publish}:out copied`),
    nl("logs --flow stale --name publish"),
    nl(`logs ${publish}`),
  ]);
  const byName = await Promise.all(
    ["result --flow stale publish", "cp --flow stale publish:out named"].map(nl),
  );
  const [shown, json, waited] = await Promise.all(
    ["flow show stale", "flow show stale -o json", "flow wait stale"].map(nl),
  );

  expect(rerun.stderr).toContain("still to run after this rerun: publish (out of date); then use:");
  for (const { code, stderr } of readers) {
    expect(stderr).toContain("nl: step publish is out of date: merge has changed since it ran;");
    expect(code).toBe(0);
  }
  for (const { code, stdout, stderr } of byName)
    expect([code, stdout, stderr]).toEqual([4, "", expect.stringContaining("is out of date")]);
  expect(shown?.stdout).toMatch(/! +publish .* out of date: merge has changed/);
  expect(JSON.parse(json?.stdout ?? "")).toMatchObject({ state: "completed", outOfDateSteps: 1 });
  expect(waited?.code).toBe(0);
  expect(await followNote(readers[0])).toMatchObject({ code: 0 });
  const updated = await nl("result --flow stale publish");
  expect(updated).toMatchObject({ code: 0, stdout: "1\n" });
  expect(updated.stderr).toBe("");
});

test("nl dlq retry of a step names the steps that remain", async () => {
  await runFlow("retried", ["merge"]);

  const retry = await nl("dlq retry --flow retried");
  await nl(`wait ${retry.stdout.split(" ")[0]}`);

  expect(retry.stderr).toContain("still to run after this rerun: publish; then use:");
  expect(await followNote(retry)).toMatchObject({ code: 0 });
});

test("a rerun of some failed elements counts only those that no rerun includes", async () => {
  await runFlow("parts", ["part0", "part1", "part2"]);
  const part = await idOf("parts", "part");

  const rerun = await nl(`rerun --wait ${part}/0 ${part}/1`);

  expect(rerun.stderr.match(/\d+ other elements?/g)).toEqual(["1 other element"]);
  expect(await followNote(rerun)).toMatchObject({ code: 0 });
});

test("a forced step gets a note, and the flow completes only once it has run again", async () => {
  await runFlow("forced", ["merge"]);

  const forced = await nl(`rerun --wait ${await idOf("forced", "publish")}`);
  await nl(`rerun --wait ${await idOf("forced", "merge")}`);

  expect(forced.stderr).toContain("runs although merge did not complete");
  const [waited, shown] = [await nl("flow wait forced"), await nl("flow show forced")];
  expect(waited.code).toBe(1);
  expect(waited.stderr).toEndWith(shown.stderr);
  expect(await followNote(shown)).toMatchObject({ code: 0 });
});

test("nl rm keeps current output unless it gets the id or the whole run", async () => {
  await runFlow("removed", ["publish"]);
  const merge = await idOf("removed", "merge");

  const selection = await nl("rm --flow removed --state completed --yes");
  const byId = await nl(`rm ${merge}`);
  const whole = await nl("rm --flow removed --yes");

  expect(selection).toMatchObject({ code: 0, stdout: "" });
  expect(selection.stderr).toContain("skipped 2 jobs with current output of a run that stays");
  expect(byId).toMatchObject({ code: 0, stdout: `${merge} removed\n` });
  expect(byId.stderr).toContain("holds current output of step merge");
  expect(whole).toMatchObject({ code: 0, stderr: "" });
  expect((await nl("ps --all -q --flow removed")).stdout).toBe("");
});

test("nl rm --flow removes a repaired run as a whole", async () => {
  await runFlow("mended", ["part1"]);
  await followNote(await nl(`rerun --wait ${await idOf("mended", "part")}/1`));

  const whole = await nl("rm --flow mended --yes");

  expect(whole).toMatchObject({ code: 0, stderr: "" });
  expect((await nl("logs --flow mended")).stdout).toBe("");
});

test("a job outside a flow also gets a note if its rerun goes on without a dependency", async () => {
  const first = (await nl("submit -q --name extract -- false")).stdout.trim();
  await nl(`wait ${first}`);
  const [needy, alarm] = [
    (await nl(`submit -q --after ${first} -- true`)).stdout.trim(),
    (await nl(`submit -q --after ${first}:failure -- true`)).stdout.trim(),
  ];
  await nl(`wait ${needy} ${alarm}`);

  const [forced, repeated] = [await nl(`rerun --wait ${needy}`), await nl(`rerun --wait ${alarm}`)];

  expect(forced.stderr).toContain("runs although extract did not complete");
  expect(repeated).toMatchObject({ code: 0, stderr: expect.not.stringContaining("although") });
});

const DAY = "2024-01-01";

async function applySchedule(name: string, fields: object): Promise<void> {
  const schedules = { [name]: { cron: "0 2 1 1 *", paused: true, ...fields } };
  writeFileSync(lab.path(`${name}.json`), JSON.stringify({ schedules }));
  expect(await nl(`apply -f ${name}.json`)).toMatchObject({ code: 0 });
}

test("a day of a schedule with one job is repaired and read by name and date", async () => {
  const printing = (word: string) => ({
    run: `echo ${word} $NL_SCHEDULED_DATE >out`,
    artifacts: ["out"],
  });
  await applySchedule("sum", printing("wrong"));
  await nl(`schedule backfill sum --from 2023-01-01 --to ${DAY} --wait`);
  await applySchedule("sum", printing("right"));

  const unchosen = await nl(`rerun sum --date ${DAY} --wait -y`);
  const earlier = await nl(`flow rerun sum --date ${DAY} --original --wait`);
  const present = await nl(`rerun sum --date ${DAY} --current --wait -q`);

  expect([unchosen.code, earlier.code, present.code]).toEqual([4, 0, 0]);
  expect((await nl("cp sum:out -")).stdout).toBe(`right ${DAY}\n`);
  expect((await nl(`ps sum --date ${DAY} -q`)).stdout).toBe(present.stdout);
  const inspected = JSON.parse((await nl(`inspect sum --date ${DAY}`)).stdout);
  expect([inspected.id, inspected.runChanges]).toEqual([present.stdout.trim(), undefined]);
});

test("hints offer a fix that was applied, and a rerun in a replaced run says so", async () => {
  const steps = (run: string) => ({
    jobs: { load: { run: "true" }, send: { run, after: "load" } },
  });
  const backfill = `schedule backfill etl --from ${DAY} --to ${DAY} --wait --rerun`;
  await applySchedule("etl", steps("false"));
  const unchanged = await nl(backfill);
  await applySchedule("etl", steps("true"));

  const hinted = await nl(`flow show etl --date ${DAY}`);
  const step = await nl(`rerun etl --date ${DAY} --name send --original --wait -q`);
  const repaired = await nl(`rerun etl --date ${DAY} --failed --current --wait`);
  await nl(backfill);
  const replaced = await nl(`rerun ${step.stdout.trim()} --original`);

  expect(unchanged.stderr).toEndWith(
    `nl rerun etl --date ${DAY} --failed (after applying a fix, add --current)\n`,
  );
  expect(hinted.stderr).toContain(
    "--failed (the schedule has changed: add --current or --original)",
  );
  expect(repaired.code).toBe(0);
  expect(replaced.stderr).toContain("a backfill has replaced this run");
});
