import { expect, test } from "bun:test";
import { parseJobSpec } from "./parse-job-spec.ts";
import { plainSpec } from "./plain-spec.ts";
import { validateSpec } from "./spec-rules.ts";

const parse = (fields: object) => parseJobSpec({ run: "true", outputs: "required", ...fields });

test.each<[object, string]>([
  [{ outputs: true }, "required"],
  [{ artifacts: ["out"] }, "cannot be used with outputs"],
  [{ here: "/srv", result: "/srv/r.json" }, "must be relative to $NL_OUTPUTS"],
  [{ result: "$NL_OUTPUTS/r.json" }, "must be relative to $NL_OUTPUTS"],
  [{ result: "../r.json" }, "must be a file in $NL_OUTPUTS"],
  [{ volumes: ["data:/work/.nl-outputs/x"] }, "overlaps $NL_OUTPUTS"],
  [{ volumes: ["data:/work", "more:/run"] }, "which is /run/nl-task/.nl-outputs"],
])("rejects outputs with %j", (fields, text) => {
  expect(parse(fields)).toMatchObject({
    ok: false,
    error: { message: expect.stringContaining(text) },
  });
});

test.each<object>([
  { result: "r.json", image: "alpine", workdir: "/app" },
  { volumes: ["data:/work"] },
  { volumes: ["data:/work/data"] },
])("accepts outputs with %j", (fields) => {
  expect(parse(fields)).toMatchObject({ ok: true });
});

test.each<[object, string, string]>([
  [{ artifacts: ["out"] }, "artifacts", "replace it with outputs: required"],
  [{ result: "r.json" }, "result", "add outputs: required"],
  [{ resumes: false }, "resumes", "copy that to $NL_OUTPUTS"],
  [{ outputs: "required", resumes: true }, "resumes", "remove it"],
])("rejects here with %j, and names the replacement", (fields, field, hint) => {
  expect(parseJobSpec({ run: "true", here: "/srv", ...fields })).toMatchObject({
    error: { field, suggestion: expect.stringContaining(hint) },
  });
});

test("rejects resumes in a spec that no file has produced", () => {
  const spec = { ...plainSpec(["true"]), here: "/srv", resumes: true };

  expect(validateSpec(spec)).toMatchObject({ error: { field: "resumes" } });
});
