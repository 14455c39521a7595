import { expect, test } from "bun:test";
import { Job } from "../../../proto/gen/nl/v1/jobs.ts";
import { chooseJob } from "./debug-target.ts";

const choose = (...jobs: string[]): string =>
  chooseJob(
    jobs.map((text, i) => {
      const [name = "", state = ""] = text.split(" ");
      return Job.fromPartial({ id: `${i}`, state, spec: { name } });
    }),
  ).id;

test("chooses the newest job of one name, or else the only name that failed", () => {
  expect(choose("merge completed", "merge failed")).toBe("0");
  expect(choose("report cancelled", "merge failed", "list completed", "merge failed")).toBe("1");
});

test("rejects an empty selection, and names the jobs of an ambiguous one", () => {
  expect(() => choose()).toThrow("no job matches");
  expect(() => choose("a failed", "b completed", "c failed")).toThrow("several jobs: a, c");
});
