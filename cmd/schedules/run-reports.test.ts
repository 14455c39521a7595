import { afterAll, beforeAll, expect, test } from "bun:test";
import { Repository } from "../apply/testing/repository.ts";

let repository: Repository;

beforeAll(async () => {
  repository = await Repository.start();
});

afterAll(() => repository.stop());

test("nl status counts a skipped step apart from the cancelled jobs, except in JSON", async () => {
  const stdin = "jobs: {a: {require: {zone: moon}, run: x}, b: {after: [a], run: x}}";
  await repository.nl(["flow", "run", "-"], { stdin });
  await repository.nl(["cancel", "a"]);

  const text = await repository.nl(["status"]);
  const json = await repository.nl(["status", "-o", "json"]);

  expect(text.out).toContain("0 failed, 1 cancelled, 1 skipped\n");
  expect(JSON.parse(json.out).counts.cancelled).toBe(2);
});

test.each(["nightly", "a1b2"])("nl explain knows the schedule %s without jobs", async (name) => {
  await repository.nl([
    "schedule",
    "add",
    name,
    "--cron",
    "@yearly",
    "--driver",
    "auto",
    "--",
    "x",
  ]);

  const { err } = await repository.nl(["explain", name]);

  expect(err).toContain(`${name} is a schedule that has not run yet`);
  expect(err).toContain(`nl schedule history ${name}`);
  expect(err).toContain("not_found");
});

test("nl explain gives the reasons of a schedule's pending steps", async () => {
  const jobs = "{first: {require: {zone: moon}, run: x}, second: {after: first, run: x}}";
  const stdin = `schedules: {steps: {cron: '@yearly', jobs: ${jobs}}}`;
  await repository.nl(["apply", "-"], { stdin });
  await repository.nl(["schedule", "run", "steps"]);

  const { code, out } = await repository.nl(["explain", "steps"]);

  expect([code, out]).toEqual([0, expect.stringContaining("pending: waits for first")]);
});

test("here next to jobs is the only field that is reported", async () => {
  const stdin = "schedules: {a: {cron: '@yearly', here: ., jobs: {b: {run: 'true'}}}}";

  const { err } = await repository.nl(["apply", "-"], { stdin });

  expect(err.match(/\w+(?=: cannot be combined with jobs)/g)).toEqual(["here"]);
});

test("nl team set without members names the command that ends a team", async () => {
  const set = repository.nl(["team", "set", "data", "--members", ""]);

  await expect(set).rejects.toMatchObject({ hint: expect.stringContaining("nl team rm") });
});
