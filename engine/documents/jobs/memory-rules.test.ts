import { expect, test } from "bun:test";
import { enforcedLimit } from "../../model/jobs/here.ts";
import { parseJobSpec } from "./parse-job-spec.ts";
import { plainSpec } from "./plain-spec.ts";
import { validateSpec } from "./spec-rules.ts";

const MIB = 1024 ** 2;
const plain = plainSpec(["true"]);
const growing = { ...plain, resources: { ...plain.resources, memoryMaxBytes: 1024 * MIB } };

test.each([
  [{ once: true }, "cannot be used with once"],
  [{ interactive: true }, "cannot be used with -i"],
  [{ resources: { ...growing.resources, memoryBytes: 2048 * MIB } }, "is less than memory (2Gi)"],
])("memory_max is rejected with %j", (change, message) => {
  expect(validateSpec({ ...growing, ...change })).toMatchObject({
    error: { field: "resources.memory_max", message: expect.stringContaining(message) },
  });
});

test("a job file sets memory_max under resources", () => {
  const spec = parseJobSpec({ run: "true", resources: { memory: "256Mi", memory_max: "4Gi" } });

  expect(spec).toMatchObject({ value: { resources: { memoryMaxBytes: 4096 * MIB } } });
});

test("a copy of a grown spec starts at its own size", () => {
  const spec = validateSpec({ ...growing, submittedMemoryBytes: 64 * MIB });

  expect(spec).toEqual({ ok: true, value: growing });
});

test("memory_max makes the default memory a limit for a job with here", () => {
  const spec = validateSpec({ ...growing, here: "/srv" });

  expect(spec.ok && enforcedLimit(spec.value, "memoryBytes", 256 * MIB)).toBe(256 * MIB);
});
