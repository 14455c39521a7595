import { describe, expect, test } from "bun:test";
import { BinaryReader } from "@bufbuild/protobuf/wire";
import { JobSpec as SpecMessage } from "../../../proto/gen/nl/v1/spec.ts";
import { readDemand } from "../store/demand.ts";
import { specWith } from "../testing/test-cluster.ts";
import { encodeSpec } from "./spec-codec.ts";
import { SPEC_FIELD } from "./spec-field-numbers.ts";
import { relatesToOthers } from "./spec-wire-fields.ts";

/** A value for each field of the generated message, in the order in which the codec writes them. */
const SAMPLES = Object.entries(SpecMessage.create()).map(([key, zero]): [string, unknown] => {
  if (Array.isArray(zero)) return [key, ["x"]];
  if (typeof zero === "object" || zero === undefined) return [key, { x: "x" }];
  return [key, typeof zero === "string" ? "x" : 1];
});

const bytesOf = (fields: readonly [string, unknown][]): Uint8Array =>
  SpecMessage.encode(SpecMessage.fromPartial(Object.fromEntries(fields))).finish();

function numbersIn(bytes: Uint8Array): readonly number[] {
  const reader = new BinaryReader(bytes);
  const numbers: number[] = [];
  while (reader.pos < reader.len) {
    const [number, type] = reader.tag();
    numbers.push(number);
    reader.skip(type);
  }
  return numbers;
}

describe("reading spec bytes without decoding them", () => {
  test("uses the field numbers of the generated codec (bun run generate rewrites them)", () => {
    const generated = SAMPLES.map((sample) => [sample[0], numbersIn(bytesOf([sample]))[0]]);

    expect(Object.fromEntries(generated)).toEqual(SPEC_FIELD);
  });

  test("can stop early, because spec.proto declares its fields in numerical order", () => {
    const numbers = numbersIn(bytesOf(SAMPLES));

    expect(numbers).toHaveLength(SAMPLES.length);
    expect(numbers).toEqual(numbers.toSorted((a, b) => a - b));
  });

  test("finds a relation to other jobs only in dependencies, arrays, keys, flow roles and approvals", () => {
    const relating = SAMPLES.filter((sample) => relatesToOthers(bytesOf([sample])));

    expect(relating.map(([key]) => key)).toEqual([
      "after",
      "array",
      "concurrency",
      "allowFailure",
      "isFinally",
      "flowTimeoutMillis",
      "approve",
      "carry",
      "emptyOnExit",
    ]);
  });

  test("a job that only requests to run as root prefers a node that allows it, but never waits", () => {
    const { requirements } = readDemand(encodeSpec(specWith({ user: "0" })), "user/alice");

    expect(requirements).toMatchObject({ needs: [], prefers: ["nl.user/root"] });
  });
});
