import { expect, test } from "bun:test";
import { err, ok } from "../engine/lib/result.ts";
import { nlError } from "../engine/model/error-code.ts";
import { changeJobs } from "./change-jobs.ts";

test("changes many jobs, and counts rejections with their reason", async () => {
  const requested: string[] = [];
  const ids = Array.from({ length: 200 }, (_, at) => `job-${at}`);
  const call = async (id: string) => {
    requested.push(id);
    return id.endsWith("7") ? err(nlError("not_found", `there is no job ${id}`)) : ok({});
  };

  const mixed = await changeJobs(ids, "cancelling", call);

  expect(requested).toEqual(ids);
  expect(mixed).toEqual({ text: "20 of 200 jobs: there is no job job-7", tone: "error" });
  expect((await changeJobs(["job-1"], "cancelling", call)).text).toBe("cancelling job-1");
  expect((await changeJobs(["job-1", "job-2"], "cancelling", call)).text).toBe("cancelling 2 jobs");
});

test("dependent jobs are requested only after their dependencies have returned", async () => {
  const requested: string[] = [];
  const call = async (id: string) => {
    await Promise.resolve();
    requested.push(id);
    return ok({});
  };

  await changeJobs(["merge", "build", "lint"], "resubmitted", call, [["build", "lint"], ["merge"]]);

  expect(requested).toEqual(["build", "lint", "merge"]);
});
