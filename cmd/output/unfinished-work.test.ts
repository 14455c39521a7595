import { afterAll, beforeAll, expect, test } from "bun:test";
import { Repository } from "../apply/testing/repository.ts";

/** A task fails if its script is `fail`, or if it is element 1 of an array. */

let repository: Repository;
beforeAll(async () => {
  repository = await Repository.start();
  const { tasks } = repository;
  tasks.runMillis = null;
  tasks.onStart = ({ attemptId, spec: { command, env } }) => {
    const fails = command.at(-1) === "fail" || env["NL_ARRAY_INDEX"] === "1";
    queueMicrotask(() => tasks.exit(attemptId, fails ? 3 : 0));
  };
});
afterAll(() => repository.stop());

const nl = (line: string, stdin = "") => repository.nl(line.split(" "), { stdin });
const isRejected = async (line: string): Promise<boolean> => {
  const { code, err } = await nl(line);
  return code !== 0 && err.includes("may be incomplete");
};

test("a failed job is read only by its id, an attempt or its state", async () => {
  const submit = (name: string, run: string) =>
    nl("submit -f - -l b=1 --wait", `{name: ${name}, run: ${run}, result: r.json}`);
  const id = (await submit("dump", "fail")).out.trim();
  await submit("good", "work");

  const implied = ["cp dump:r.json -", "result dump", "cp --ls -l b=1", "result -l b=1"];
  const chosen = [
    ...[`cp ${id}:r.json -`, `result ${id.slice(0, 11)}`, "cp --attempt 1 dump:r.json -"],
    ...["result -l b=1 --state failed", "result -l b=1 --state completed", "result good"],
  ];

  expect(await Promise.all(implied.map(isRejected))).toEqual(implied.map(() => true));
  expect(await Promise.all(chosen.map(isRejected))).toEqual(chosen.map(() => false));
  expect((await nl("result dump")).err).toContain(id);
});

test("a completed step of a failed flow is read only by an id or its state", async () => {
  const file = "{name: etl, jobs: {a: {run: work, result: r.json}, b: {run: fail, after: a}}}";
  const id = (await nl("flow run - --wait", file)).out.trim();

  const implied = ["cp --flow etl a:r.json -", "result --flow etl --name a", "result --flow etl"];
  const chosen = [`cp --flow ${id} a:r.json -`, "result --flow etl --state completed"];

  expect(await Promise.all(implied.map(isRejected))).toEqual(implied.map(() => true));
  expect(await Promise.all(chosen.map(isRejected))).toEqual(chosen.map(() => false));
});

test("--state chooses one step or element of a failed flow, if it has that state", async () => {
  const file = "{name: split, jobs: {part: {run: work, result: r.json, array: 2}}}";
  await nl("flow run - --wait", file);
  const errors = async (step: string) => {
    const flags = "--flow split --state completed";
    const lines = [`result ${flags} ${step}`, `cp --ls ${flags} ${step}:`];
    return Promise.all(lines.map(async (line) => (await nl(line)).err));
  };

  for (const err of await errors("part/0")) expect(err).not.toMatch(/incomplete|--flow|--state/);
  for (const err of await errors("part/1")) expect(err).toContain("is failed");
  for (const err of await errors("part")) expect(err).toContain("--name part");
});

test("an array is read by its name only if the latest run of each element has completed", async () => {
  const id = (await nl("submit --name parts --array 2 --artifact x --wait -- work")).out.trim();
  await nl(`rerun ${id}/0 --wait`);

  expect([await isRejected("cp --ls parts:"), await isRejected(`cp --ls ${id}:`)]).toEqual([
    true,
    false,
  ]);
});
