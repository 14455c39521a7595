import { expect, test } from "bun:test";
import type { Job } from "../../engine/client/client.ts";
import { jobDisplayName, stateText } from "../../engine/ui/view/job-rows.ts";
import { jobPrinting } from "./print-jobs.ts";

const inTable = (job: Job, column = "STATE") =>
  jobPrinting(0)
    .columns.find(({ title }) => title === column)
    ?.value(job);

test.each([
  ["exit-code", 7, "failed 7", "failed exit 7"],
  ["killed", 137, "failed 137", "failed exit 137"],
  ["timeout", 143, "failed (timeout)", "failed timeout"],
  ["oom-killed", 137, "failed (oom-killed)", "failed oom-killed"],
  ["no-image", undefined, "failed (no-image)", "failed no-image"],
])("a job that failed by %s with %p shows the cause in ps and top", (...row) => {
  const [reason, exitCode, listed, live] = row;
  const job = { state: "failed", reason, exitCode } as Job;

  expect([inTable(job), stateText(job)]).toEqual([listed, live]);
});

test("the exit code comes before the artifacts that are missing because of it", () => {
  const detail = "artifacts: no files match *.gz";
  const job = { state: "failed", reason: "exit-code", exitCode: 4, detail } as Job;

  expect(inTable(job, "WHY")).toBe(`exit code 4; ${detail}`);
});

test("a failed array shows how many of its elements failed", () => {
  const elements = { total: 300, created: 300, completed: 297, failed: 3, cancelled: 0 };
  const job = { state: "failed", reason: "elements", elements } as Job;

  expect([inTable(job), stateText(job)]).toEqual(["failed 3 of 300", "failed 3 of 300"]);
});

test.each([
  ["shards", "a1", "shards/7"],
  ["", "a1", "sh -c work/7"],
  ["shards", "", "shards"],
])("a job named %p of the array %p is %p, in ps and in top", (name, array, displayed) => {
  const job = { array, arrayIndex: 7, spec: { name, command: ["sh", "-c", "work"] } } as Job;

  expect([inTable(job, "NAME"), jobDisplayName(job)]).toEqual([displayed, displayed]);
});
