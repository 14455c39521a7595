import { expect, test } from "bun:test";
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

test.each([[["desk", "spare"]], ["desk,spare"]])("machine accepts %j", (machine) => {
  expect(parse({ here: "/srv", machine })).toMatchObject({ value: { machine: "desk,spare" } });
});

test.each([
  [[], "empty list"],
  [[""], "must not be empty"],
  [["desk", "desk"], "repeated host name"],
  ["desk,", "empty or repeated"],
  [["desk", "my box"], "must be a host name"],
  [Array.from({ length: 400 }, (_, at) => `desk-${at}`), "at most 255 characters"],
  [["desk", 7], "machine.1"],
])("machine rejects %j", (machine, message) => {
  expect(JSON.stringify(parse({ here: "/srv", machine }))).toContain(message);
});
