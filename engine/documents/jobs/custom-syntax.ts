import { z } from "zod";
import { err, mapResults, ok, type Result } from "../../lib/result.ts";
import type { Values } from "../../model/job-fields/field.ts";
import type { CustomKey } from "../../model/job-fields/field-list.ts";
import {
  CONDITIONS,
  type JobSpec,
  OVERLAPS,
  RESULT_FORMATS,
  type SpecFile,
  WHENS,
} from "../../model/job-spec.ts";
import { literalCommand } from "../../model/jobs/default-name.ts";
import { NOTIFICATION_FORMATS } from "../../model/notifications/notification-format.ts";
import type { Written } from "../document-error.ts";
import { parseAfter, parseArray, parseConcurrency, parseNotify } from "./relation-syntax.ts";
import { parseSecret, parseVolume, toBase64 } from "./sandbox-syntax.ts";
import { type SpecError, specError } from "./spec-error.ts";

type Context = { readonly document: Values; readonly written: Written };

type Syntax<T> = {
  readonly schema: z.ZodType;
  /** Set if `parse` checks the shape itself, for better messages; `schema` then only documents it. */
  readonly checksShape: boolean;
  /** `input` is undefined if the job file does not set the field. */
  readonly parse: (input: unknown, context: Context) => Result<T, SpecError>;
};

const checked = <Input, T>(
  schema: z.ZodType<Input>,
  parse: (input: Input | undefined, context: Context) => Result<T, SpecError>,
): Syntax<T> => ({ schema, checksShape: false, parse: parse as Syntax<T>["parse"] });

const selfChecking = <T>(schema: z.ZodType, parse: Syntax<T>["parse"]): Syntax<T> => ({
  schema,
  checksShape: true,
  parse,
});

const text = z.string();
const texts = z.array(text);
const when = z.enum(WHENS).optional();
const count = z.int().optional();

const file = z.union([
  text,
  z.strictObject({
    text: text.optional(),
    base64: text.optional(),
    executable: z.boolean().optional(),
  }),
]);

const oneOrMany = (item: z.ZodType) => z.union([text, item, z.array(z.union([text, item]))]);

/** How job files write the fields of type `custom`. */
export const CUSTOM_SYNTAX: { readonly [Key in CustomKey]: Syntax<JobSpec[Key]> } = {
  command: checked(texts, (command, { document }) =>
    // A step may consist of an approval alone.
    document["approve"] && (command ?? document["run"]) === undefined
      ? ok(["true"])
      : parseCommand(command, document["run"] as string | undefined),
  ),
  stdin: checked(z.union([text, z.strictObject({ base64: text })]), (input = "") =>
    ok(typeof input === "string" ? toBase64(input) : input.base64),
  ),
  files: checked(z.record(text, file), (files = {}) =>
    mapResults(Object.entries(files), parseFile),
  ),
  volumes: checked(texts, (volumes = []) => mapResults(volumes, parseVolume)),
  secrets: checked(texts, (secrets = []) => mapResults(secrets, parseSecret)),
  // Their rows have no name, so no file can set them.
  callerEnv: selfChecking(z.never(), () => ok(undefined)),
  resumes: selfChecking(z.never(), () => ok(undefined)),
  result: selfChecking(
    z.union([
      text,
      z.strictObject({ from: z.literal("stdout"), format: z.enum(RESULT_FORMATS).optional() }),
    ]),
    // It sets two fields of the spec, so `parseJobSpec` reads it.
    () => ok(""),
  ),
  notify: selfChecking(
    oneOrMany(
      z.strictObject({
        to: text,
        when,
        format: z.enum(NOTIFICATION_FORMATS).optional(),
        output: z.union([z.boolean(), z.int()]).optional(),
        stderr: z.union([z.boolean(), z.int()]).optional(),
        secret: text.optional(),
      }),
    ),
    (input) => parseNotify(input ?? []),
  ),
  after: selfChecking(
    oneOrMany(z.strictObject({ job: text, when: z.enum(CONDITIONS).optional() })),
    (input) => parseAfter(input ?? []),
  ),
  array: selfChecking(
    z.union([
      z.int(),
      z.strictObject({
        count,
        items: z.array(z.union([text, z.number()])).optional(),
        items_from: text.optional(),
        items_file: text.optional(),
        items_hash: text.optional(),
        all_nodes: z.boolean().optional(),
        max_parallel: count,
        max_failures: count,
        placeholders: z.boolean().optional(),
        columns: count,
        batch: count,
        only: z.array(z.int()).optional(),
      }),
    ]),
    (input, { written }) => parseArray(input, written),
  ),
  concurrency: selfChecking(
    z.union([text, z.strictObject({ key: text, overlap: z.enum(OVERLAPS).optional() })]),
    parseConcurrency,
  ),
};

function parseCommand(
  command: readonly string[] | undefined,
  run: string | undefined,
): Result<readonly string[], SpecError> {
  if (command !== undefined && run !== undefined) {
    return err(specError("run", "cannot be used with command", "keep one of command and run"));
  }
  if (command !== undefined) return ok(literalCommand(command));
  if (run === undefined) return err(specError("command", "is missing", "run: echo hello"));
  return run.trim() === ""
    ? err(specError("run", "is empty", "run: echo hello"))
    : ok(["sh", "-ec", run]);
}

function parseFile([path, given]: [string, z.infer<typeof file>]): Result<SpecFile, SpecError> {
  if (typeof given === "string") return ok({ path, content: toBase64(given), executable: false });
  const { base64, executable = false } = given;
  return (given.text === undefined) === (base64 === undefined)
    ? err(specError(`files.${path}`, "needs one of text and base64"))
    : ok({ path, content: base64 ?? toBase64(given.text ?? ""), executable });
}
