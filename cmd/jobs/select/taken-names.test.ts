import { afterAll, beforeAll, expect, test } from "bun:test";
import { Repository } from "../../apply/testing/repository.ts";

const JOBS = "jobs: {one: {run: one}, two: {run: two}}";
const ANN = { user: "ann" } as const;

let repository: Repository;

beforeAll(async () => {
  repository = await Repository.start();
  const { tasks } = repository;
  tasks.onStart = ({ attemptId, spec }) =>
    queueMicrotask(() => tasks.exit(attemptId, spec.command.at(-1) === "fails" ? 3 : 0));
});
afterAll(() => repository.stop());

const nl = (line: string, options: Parameters<Repository["nl"]>[1] = {}) =>
  repository.nl(line.split(" "), options);

async function runSchedule(name: string, fields: string): Promise<void> {
  await nl("apply -f -", { stdin: `schedules: {${name}: {cron: '@yearly', ${fields}}}` });
  await nl(`schedule run ${name} --wait`);
}

test("another user's newer flow or run does not take the name of your job", async () => {
  const names = ["backup", "train"];
  for (const name of names) await nl(`submit --name ${name} --wait -- fails`, ANN);

  await runSchedule("backup", JOBS);
  await nl("flow run --wait -", { stdin: `{name: train, ${JOBS}}` });

  for (const name of names) {
    expect((await nl(`wait ${name}`, ANN)).err).toContain("has that name too");
    expect((await nl(`status ${name}`)).out).toBe("success\n");
  }
});

test("your earlier job does not make the name of your team's schedule ambiguous", async () => {
  await nl("team set readers --members ann", { user: "admin" });
  await nl("submit --name sales --wait -- fails", ANN);

  await runSchedule("sales", `team: readers, ${JOBS}`);

  expect((await nl("status sales", ANN)).out).toBe("success\n");
});
