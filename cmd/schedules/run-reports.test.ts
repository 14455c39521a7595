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
  await repository.nl(["schedule", "add", name, "--cron", "@yearly", "--", "x"]);

  const { err } = await repository.nl(["explain", name]);

  expect(err).toContain(`${name} is a schedule, not a job`);
  expect(err).toContain(`nl schedule history ${name}`);
  expect(err).toContain("not_found");
});

test("nl team set without members names the command that ends a team", async () => {
  const set = repository.nl(["team", "set", "data", "--members", ""]);

  await expect(set).rejects.toMatchObject({ hint: expect.stringContaining("nl team rm") });
});
