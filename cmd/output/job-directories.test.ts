import { expect, test } from "bun:test";
import type { Job } from "../../engine/client/client.ts";
import { jobDirectories } from "./job-directories.ts";

const job = (id: string, name: string, array = "", arrayIndex = 0) =>
  ({ id, spec: { name }, array, arrayIndex }) as Job;
const rerun = (first: string, one: Job) => ({ ...one, standing: { firstJobId: first } }) as Job;

test.each([
  ["distinct names", [job("1", "a"), job("2", "b")], ["a", "b"]],
  ["a shared name", [job("1", "a"), job("2", "A"), job("3", "b")], ["1", "2", "b"]],
  ["no name", [job("1", "")], ["1"]],
  ["names that are paths", [job("1", ".."), job("2", "a/b"), job("3", "a")], ["1", "2", "a"]],
  ["a name that is another job's id", [job("1", ""), job("2", "1")], ["1", "2"]],
  [
    "an array with its partial rerun",
    [job("1", "a", "x", 0), job("2", "a", "y", 1)],
    ["a/0", "a/1"],
  ],
  ["a rerun", [job("1", "sh"), rerun("2", job("3", "sh"))], ["1", "2"]],
  ["two runs of one job", [job("1", "sh"), rerun("1", job("3", "sh"))], ["1", "3"]],
  [
    "a rerun of an element",
    [job("1", "", "x", 0), rerun("x", job("2", "", "y", 1))],
    ["x/0", "x/1"],
  ],
  ["two arrays", [job("1", "a", "x", 0), job("2", "a", "y", 0)], ["x/0", "y/0"]],
  ["an array and a job", [job("1", "a", "x", 1), job("2", "a")], ["x/1", "2"]],
])("each job has its own directory: %s", (_, jobs, expected) => {
  const directories = jobDirectories(jobs);

  expect(jobs.map(({ id }) => directories.get(id))).toEqual(expected);
});
