import { expect, test } from "bun:test";
import { levelOfSpec } from "../../model/job-fields/spec-defaults.ts";
import { parseJobSpec } from "./parse-job-spec.ts";

const parse = (fields: object) => parseJobSpec({ run: "true", ...fields });

test.each([[{ db: 2, licence: "1" }], [["db=2", "licence=1"]]])("reserve accepts %j", (reserve) => {
  expect(parse({ reserve })).toMatchObject({ value: { reserve: ["db=2", "licence=1"] } });
});

test.each([
  [{ db: 0 }, "whole number"],
  [{ db: 1.5 }, "whole number"],
  [{ db: 1_001 }, "whole number"],
  [{ gpu: 1 }, "--gpus"],
  [{ my_db: 1 }, "not a resource name"],
  [["db", "db=2"], "twice"],
])("reserve rejects %j", (reserve, message) => {
  expect(parse({ reserve })).toMatchObject({
    error: { message: expect.stringContaining(message) },
  });
});

test("GPUs in a job with here need the feature level that counts them", () => {
  const parsed = parse({ here: "/srv", gpus: "1" });

  expect(parsed.ok && levelOfSpec(parsed.value)).toBe(6);
});
