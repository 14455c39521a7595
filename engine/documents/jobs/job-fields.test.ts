import { describe, expect, test } from "bun:test";
import { JobSpec as SpecMessage } from "../../../proto/gen/nl/v1/spec.ts";
import { BACKGROUND_LEVEL, OLDEST_LEVEL } from "../../model/feature-level.ts";
import { type Field, isNumeric } from "../../model/job-fields/field.ts";
import { ALL_FIELDS, valueIn, withValue } from "../../model/job-fields/field-list.ts";
import { formatNumber } from "../../model/job-fields/format-value.ts";
import { levelOfSpec } from "../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { specFromMessage, specToMessage } from "../../model/wire/spec-message.ts";
import { definitionOf } from "../../records/definition.ts";
import { parseJobSpec } from "./parse-job-spec.ts";
import { plainSpec } from "./plain-spec.ts";
import { validateSpec } from "./spec-rules.ts";

const PLAIN = plainSpec(["true"]);

const encode = (spec: JobSpec): Uint8Array => SpecMessage.encode(specToMessage(spec)).finish();

/** Valid values other than the default, for the types of field whose row declares them. */
function samplesOf(field: Field): readonly unknown[] {
  const numbers = isNumeric(field) ? [field.min, field.max] : [];
  const others = field.type === "choice" ? field.choices : field.type === "boolean" ? [true] : [];
  return [...numbers, ...others].filter((value) => value !== field.default);
}

const NAMED = ALL_FIELDS.filter(({ field }) => field.name !== undefined);

describe("the table of job fields", () => {
  test.each(
    NAMED.flatMap((entry) =>
      samplesOf(entry.field).map((value) => [entry.path, value, entry] as const),
    ),
  )(
    "%s = %p survives the wire and a job file, and requires its feature level",
    (_path, value, entry) => {
      // The smallest memory, because memory_max must not be below it.
      const resources = { ...PLAIN.resources, memoryBytes: 6 * 1024 * 1024 };
      const result = entry.key === "carry" ? "cursor.json" : "";
      const needsHere = entry.key === "oversubscribe" || entry.key === "killMode";
      const here = needsHere && { here: "/srv", givenLimits: ["memoryBytes"] };
      const spec = withValue({ ...PLAIN, resources, result, ...here }, entry, value);

      const message = SpecMessage.decode(encode(spec));

      expect(specFromMessage(message)).toEqual({ ok: true, value: spec });
      expect(parseJobSpec(definitionOf(message))).toEqual({ ok: true, value: spec });
      const level = value === "stop" ? BACKGROUND_LEVEL : (entry.field.level ?? 1);
      expect(levelOfSpec(spec)).toBe(Math.max(level, OLDEST_LEVEL));
    },
  );

  test("the fields of released levels that do not change a step's work are frozen", () => {
    const neutral = ALL_FIELDS.filter(
      ({ field }) => "changesWork" in field && !field.changesWork && (field.level ?? 1) <= 14,
    );

    expect(neutral.map(({ key }) => key).sort()).toEqual(
      `after allowFailure concurrency description flowTimeoutMillis givenLimits held isFinally
      isOnLostExplicit killGraceMillis killMode labels mailto notify onLost once outputKeepBytes
      oversubscribe pendingTimeoutMillis placement prefer priority require reserve resources resumes
      retries shmBytes startTimeoutMillis submittedMemoryBytes timeoutMillis tmpBytes`.split(/\s+/),
    );
  });

  test("numbers outside their range are rejected with the field's name", () => {
    for (const entry of ALL_FIELDS) {
      const { field, path } = entry;
      if (!isNumeric(field)) continue;
      for (const value of [field.min - 1, field.max + 1].filter((one) => one !== field.default)) {
        expect(validateSpec(withValue(PLAIN, entry, value))).toMatchObject({
          error: { field: path },
        });
      }
    }
  });

  test("a documented default, written in a job file, is the default", () => {
    for (const entry of NAMED) {
      const { field, path } = entry;
      if (!isNumeric(field) || field.rejectsZero) continue;
      const written = formatNumber(field.type, field.default);
      const document = path
        .split(".")
        .reduceRight<unknown>((value, name) => ({ [name]: value }), written);

      const spec = parseJobSpec({ command: ["true"], ...(document as object) });

      expect(spec.ok && valueIn(spec.value, entry)).toBe(valueIn(PLAIN, entry) as number);
    }
  });

  test("fields of later feature levels add no bytes to a spec that does not set them", () => {
    const newer = ALL_FIELDS.filter(({ field }) => field.level !== undefined).map(({ key }) => key);
    const older = Object.entries(specToMessage(PLAIN)).filter(([key]) => !newer.includes(key));

    const message = SpecMessage.fromPartial(Object.fromEntries(older));

    expect(encode(PLAIN)).toEqual(SpecMessage.encode(message).finish());
  });
});
