import { expect, test } from "bun:test";
import { plainSpec } from "../../documents/jobs/plain-spec.ts";
import { encodeSpec } from "../jobs/spec-codec.ts";
import { SpecTable } from "./spec-table.ts";

const bytesOf = (program: string): Uint8Array => encodeSpec(plainSpec([program]));

test("a spec is shared while a job uses it, and released with its last job", () => {
  const table = new SpecTable();
  const internAfterAnother = () => {
    table.intern(bytesOf("other"));
    return table.intern(bytesOf("true"));
  };
  const spec = internAfterAnother();
  table.count(spec, 1);
  table.count(spec, 1);

  table.count(spec, -1);
  expect(internAfterAnother()).toBe(spec);

  table.count(spec, -1);
  expect(internAfterAnother()).not.toBe(spec);
});
