import { expect, test } from "bun:test";
import { renderJobs } from "./schedule-parameters.ts";

test("resumes in a stored source has no effect on the jobs of a run with values", async () => {
  const render = (extra: object) => {
    const step = { run: "true", here: "/srv", ...extra };
    const parameters = [{ name: "day", default: "1" }];
    const fields = { parameters, defaults: extra, jobs: { a: step }, finally: { b: step } };
    const source = JSON.stringify({ fields, templates: {}, numbers: {} });
    return renderJobs({ name: "a", source }, { day: "2" });
  };

  const [stored, plain] = [await render({ resumes: false }), await render({})];

  expect(plain.ok).toBe(true);
  expect(stored).toEqual(plain);
});
