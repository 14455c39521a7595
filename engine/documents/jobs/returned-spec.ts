import { err, ok, type Result } from "../../lib/result.ts";
import type { Values } from "../../model/job-fields/field.ts";
import { specToMessage } from "../../model/wire/spec-message.ts";
import { definitionOf } from "../../records/definition.ts";
import { spec as specSchema } from "../../records/spec-schema.ts";
import { mapping } from "../flows/each-job.ts";
import { jobRecordIn } from "../returned-records.ts";
import { firstIssue } from "./parse-job-spec.ts";
import { plainSpec } from "./plain-spec.ts";
import { type SpecError, specError } from "./spec-error.ts";

/** The job file for a `spec` that nl returned, alone or in its job's record. */
export function returnedJobFile(document: Values): Result<Values, SpecError> {
  const record = jobRecordIn(document);
  if (record?.["array"] !== undefined) {
    const message = "is an element of an array, and has the spec of all elements";
    return err(specError("the job", message, `nl rerun ${record["id"]}`));
  }
  const spec = parseReturnedSpec(record === null ? document : record["spec"]);
  if (!spec.ok) return spec;
  if (spec.value.interactive) return err(STREAMED);
  if (spec.value.callerEnv !== undefined) return err(HIDDEN_ENVIRONMENT);
  const fields = definitionOf(spec.value);
  const { definition = fields } = record ?? {};
  return Bun.deepEquals(definition, fields) ? ok(fields) : err(definitionDiffers("spec"));
}

/** An earlier version returns fewer fields, so missing ones get their defaults. */
export function parseReturnedSpec(
  input: unknown,
): Result<Parameters<typeof definitionOf>[0], SpecError> {
  const whole = { ...specToMessage(plainSpec([])), ...mapping(input) };
  const parsed = specSchema.safeParse(whole, { reportInput: true });
  return parsed.success ? ok(parsed.data) : err(firstIssue(parsed.error.issues, () => null));
}

/** A record describes its object twice, and an edit of either part must not be ignored. */
export const definitionDiffers = (other: string): SpecError =>
  specError(
    "definition",
    `differs from ${other}`,
    "remove definition, or use it alone as the file",
  );

const STREAMED = specError(
  "interactive",
  "is true, but the input that was streamed to the job is not stored",
  "set it to false, and use stdin, nl run -i or POST /v1/jobs?interactive",
);

const HIDDEN_ENVIRONMENT = specError(
  "callerEnv",
  "is hidden, so a copy of the job would lack its submitter's environment",
  "use nl rerun; or remove the field, and set the variables in env",
);
