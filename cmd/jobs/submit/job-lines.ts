import { createReadStream, statSync } from "node:fs";
import type { Submission } from "../../../engine/client/client.ts";
import type { SpecDocument } from "../../../engine/documents/document-error.ts";
import { specLineError, withoutComma } from "../../../engine/documents/jobs/spec-line.ts";
import { splitJobId } from "../../../engine/documents/returned-records.ts";
import { isMapping } from "../../../engine/lib/collections/is-mapping.ts";
import { err, ok, type Result } from "../../../engine/lib/result.ts";
import { ERROR_CODES } from "../../../engine/model/error-code.ts";
import { isJobId, type JobId } from "../../../engine/model/ids.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { describeSystemError, unreadableInput } from "../../cli/fs-failure.ts";
import { splitLines } from "../../cli/input/read-lines.ts";
import { NlFailure } from "../../cli/nl-failure.ts";
import type { World } from "../../cli/world.ts";
import { newId } from "../new-id.ts";
import { parseSpec } from "./spec-file.ts";
import type { SpecChange } from "./spec-values.ts";

const LINE_BYTES_MAX = 128 * 1024;

/** Lines of text, numbered from 1, and the progress through them. */
export type Source = {
  readonly lines: () => AsyncIterable<{ readonly number: number; readonly text: string }>;
  /** 0 to 1, or null if the length is unknown. */
  readonly fraction: () => number | null;
};

/** A file, or standard input with `-`. */
export function openSource(file: string, world: World): Source {
  const size = file === "-" ? 0 : fileSize(file);
  let read = 0;
  return {
    fraction: () => (size === 0 ? null : read / size),
    async *lines() {
      let number = 0;
      for await (const text of file === "-"
        ? world.inputLines()
        : splitLines(createReadStream(file))) {
        number += 1;
        read += Buffer.byteLength(text) + 1;
        yield { number, text };
      }
    },
  };
}

/** Checks the file before anything is sent. Returns 0 for a pipe or device. */
function fileSize(file: string): number {
  try {
    const found = statSync(file);
    if (!found.isDirectory()) return found.isFile() ? found.size : 0;
  } catch (cause) {
    throw unreadableInput(file, describeSystemError(cause));
  }
  throw unreadableInput(file, "it is a directory");
}

/** Resolves a spec's references: the fields of its template and the hash of its upload. */
export type Completion = {
  readonly document: (document: SpecDocument, hasId: boolean) => Promise<SpecDocument>;
  /** Runs only for a line that is valid. */
  readonly validated: (spec: JobSpec) => Promise<void>;
};

/**
 * Parses one JSON spec. It may have an `id`, so that sending the file again creates no duplicates.
 * `keyedId` serves the same purpose. An invalid line returns a message; an unreachable cluster throws.
 */
export async function parseLine(
  text: string,
  flags: SpecChange,
  {
    complete,
    keyedId,
  }: { readonly complete?: Completion | undefined; readonly keyedId?: JobId | undefined } = {},
): Promise<Result<Submission, string>> {
  const error = errorOfLine(text);
  if (error !== null) return err(error);
  const { parseSpecDocument } = await import("../../../engine/documents/jobs/spec-document.ts");
  const document = await parseSpecDocument(withoutComma(text));
  if (!document.ok) return err(withHint(document.error.sentence, document.error.suggestion));
  if (!isMapping(document.value.value)) return err("a job spec must be a mapping of fields");
  const { id, fields } = splitJobId(document.value.value);
  const jobId = idOfLine(id, keyedId);
  if (!jobId.ok) return jobId;
  try {
    const { canonicalDocument } = await import("../../../engine/documents/canonical-document.ts");
    // The caller knows the line.
    const line = canonicalDocument({ ...document.value, value: fields, lineOf: () => 0 });
    const { value, written } = (await complete?.document(line, id !== undefined)) ?? line;
    const spec = flags(await parseSpec(value, written));
    await complete?.validated(spec);
    return ok({ jobId: jobId.value, spec });
  } catch (cause) {
    if (cause instanceof NlFailure && isOfLine(cause))
      return err(withHint(cause.error.message, cause.error.hint));
    throw cause;
  }
}

function idOfLine(id: unknown, keyedId: JobId | undefined): Result<JobId, string> {
  if (id === undefined) return ok(keyedId ?? newId());
  if (keyedId !== undefined) return err("id: cannot be used with --idempotency-key");
  const isValid = typeof id === "string" && isJobId(id);
  return isValid ? ok(id) : err("id: must be 12 characters of 0-9 a-z without i, l, o, u");
}

/** Whether the line is at fault, rather than a temporarily unavailable cluster. */
const isOfLine = ({ error }: NlFailure): boolean => ERROR_CODES[error.code].http < 429;

const withHint = (sentence: string, hint: string): string =>
  hint === "" ? sentence : `${sentence} (${hint})`;

const errorOfLine = (text: string): string | null =>
  Buffer.byteLength(text) > LINE_BYTES_MAX
    ? `longer than ${LINE_BYTES_MAX} bytes`
    : specLineError(text);
