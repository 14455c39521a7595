import type { SpecDocument } from "../../../engine/documents/document-error.ts";
import type { SpecError } from "../../../engine/documents/jobs/spec-error.ts";
import { nlError } from "../../../engine/model/error-code.ts";
import { NlFailure } from "../../cli/nl-failure.ts";

/** Adds the line number to a document error. `keyPath` is the path of the validated part. */
export function locateError(
  document: Pick<SpecDocument, "lineOf">,
  keyPath: readonly string[],
  { where, error }: { readonly where: string; readonly error: SpecError },
): NlFailure {
  const { field, message, suggestion } = error;
  const path = field === "" ? keyPath : [...keyPath, ...field.split(".")];
  const sentence = `${locationOf(document, path, where)}: ${message}`;
  return new NlFailure(nlError("invalid_spec", sentence, suggestion), path);
}

export const inputName = (file: string): string => (file === "-" ? "standard input" : file);

/** For example: jobs.yaml, line 3: schedules.etl.cron */
export const locationOf = (
  document: Pick<SpecDocument, "lineOf">,
  path: readonly string[],
  where: string,
): string =>
  path.length === 0 ? where : `${where}${lineSuffix(document, path)}: ${path.join(".")}`;

/** Starts the message of an expected failure with its location. Anything else is unchanged. */
export const failureAt = (location: string, failure: unknown): unknown =>
  failure instanceof NlFailure
    ? new NlFailure({ ...failure.error, message: `${location}: ${failure.error.message}` })
    : failure;

/** A missing field has no line, so the line of its nearest parent is used. */
export function lineSuffix(
  { lineOf: find }: Pick<SpecDocument, "lineOf">,
  path: readonly string[],
): string {
  for (let length = path.length; length > 0; length--) {
    const line = find(path.slice(0, length));
    if (line > 0) return `, line ${line}`;
  }
  return "";
}
