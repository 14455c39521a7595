import { isUtf8 } from "node:buffer";
import { z } from "zod";
import {
  type DocumentError,
  describeDocumentError,
  type SpecDocument,
} from "../../documents/document-error.ts";
import { parseDuration } from "../../documents/durations.ts";
import { firstIssue } from "../../documents/jobs/parse-job-spec.ts";
import { parseSpecDocument } from "../../documents/jobs/spec-document.ts";
import type { SpecError } from "../../documents/jobs/spec-error.ts";
import { parseInstant } from "../../documents/parse-time.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { decodeText } from "../../lib/text/decode-text.ts";
import { nearest } from "../../lib/text/nearest.ts";
import { localZone } from "../../lib/time/local-time.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { isJobId, JOB_ID_LENGTH } from "../../model/ids.ts";

/** Parsing and validation of query strings and small request bodies. */

/** The metadata key for the JSON Schema that OpenAPI publishes instead of that of the text. */
export const PUBLISHED_AS = "x-published-as";

/** `?stale`, `?stale=1`, `?stale=true`; in a body `true`. */
export const flag = z
  .string()
  .or(z.boolean())
  .transform((value, context) => {
    const flagValue = FLAGS.get(String(value));
    if (flagValue !== undefined) return flagValue;
    context.addIssue({ code: "custom", message: "must be true or false" });
    return z.NEVER;
  })
  .meta({ [PUBLISHED_AS]: { type: "boolean" } });

const FLAGS: ReadonlyMap<string, boolean> = new Map([
  ...["", "1", "true"].map((text) => [text, true] as const),
  ...["0", "false"].map((text) => [text, false] as const),
]);

/** A client-chosen id for a new job or flow. */
export const ownId = z
  .string()
  .refine(isJobId, `must be ${JOB_ID_LENGTH} characters of 0-9 a-z without i, l, o, u`);

export const count = (max: number) =>
  z
    .string()
    .regex(/^\d{1,15}$/, "must be a whole number")
    .transform(Number)
    .refine((value) => value <= max, `must be at most ${max}`)
    .meta({ [PUBLISHED_AS]: { type: "integer", minimum: 0, maximum: max } });

/** `5m`, `1h30m`. */
export const duration = z
  .string()
  .or(z.number())
  .transform((value, context) => {
    const parsed = parseDuration(value);
    if (parsed.ok) return parsed.value;
    context.addIssue({ code: "custom", message: parsed.error });
    return z.NEVER;
  });

/** A past time, in the server's time zone. */
export const since = z.string().transform((text, context) => {
  const parsed = parseInstant(text, { now: Date.now(), timezone: localZone() });
  if (parsed.ok) return parsed.value;
  context.addIssue({ code: "custom", message: parsed.error });
  return z.NEVER;
});

/** Parses a value with its schema; an error names the first invalid field. */
export function validate<Schema extends z.ZodType>(
  schema: Schema,
  value: unknown,
): Result<z.output<Schema>, NlError> {
  const parsed = schema.safeParse(value, { reportInput: true });
  if (parsed.success) return ok(parsed.data);
  const [issue] = parsed.error.issues;
  const unknown = issue?.code === "unrecognized_keys" ? issue.keys[0] : undefined;
  if (unknown !== undefined) {
    const close = nearest(unknown, schemaFields(schema));
    const hint = close === null ? knownFields(schema) : `did you mean ${close}?`;
    return err(invalid(`${unknown}: unknown field`, hint));
  }
  const { field, message, suggestion } = firstIssue(parsed.error.issues, () => null);
  return err(invalid(`${field === "" ? "the request" : field}: ${message}`, suggestion));
}

const schemaFields = (schema: z.ZodType): readonly string[] =>
  schema instanceof z.ZodObject ? Object.keys(schema.shape) : [];

export function knownFields(schema: z.ZodType): string {
  const fields = schemaFields(schema).join(", ");
  return fields === "" ? "remove it: this request takes no fields" : `known fields: ${fields}`;
}

/** URL parsing would replace such bytes with U+FFFD, and a job would get another value. */
export function rejectInvalidUtf8({ url, method }: Request): NlError | null {
  const runs = url.match(/(?:%[0-9a-f]{2})+/gi) ?? [];
  const wrong = runs.find((run) => {
    const bytes = Buffer.from(run.replaceAll("%", ""), "hex");
    // Bytes that were sent without percent-encoding have been replaced already.
    return !isUtf8(bytes) || (method === "POST" && bytes.includes("\uFFFD"));
  });
  if (wrong === undefined) return null;
  return invalid(`the URL contains invalid UTF-8: ${wrong}`, "percent-encode UTF-8 text");
}

/** The values of a repeated parameter are joined with commas. */
export function queryOf(url: string): Readonly<Record<string, string>> {
  const query: Record<string, string> = {};
  for (const [name, value] of new URL(url).searchParams) {
    const before = query[name];
    query[name] = before === undefined ? value : `${before},${value}`;
  }
  return query;
}

/** Reads JSON or YAML regardless of Content-Type, because `curl -d` labels everything as a form. */
export async function readSpecDocument(
  request: Request,
  maxBytes: number,
): Promise<Result<SpecDocument, NlError>> {
  const text = await readText(request, maxBytes);
  if (!text.ok) return text;
  const parsed = await parseSpecDocument(text.value);
  return parsed.ok ? parsed : err(badDocument(parsed.error));
}

export const badDocument = (error: DocumentError): NlError =>
  nlError("invalid_spec", describeDocumentError(error), error.suggestion);

export const badSpec = ({ field, message, suggestion }: SpecError): NlError =>
  nlError("invalid_spec", `${field === "" ? "" : `${field}: `}${message}`, suggestion);

/** Limits the time to read a body, so that a slow client cannot hold the request open. */
const BODY_MILLIS_MAX = 30_000;
/** A body that arrives at least this fast gets the time that it needs. */
const BODY_BYTES_PER_MILLI = 8;

export async function readText(
  request: Request,
  maxBytes: number,
): Promise<Result<string, NlError>> {
  const bytes = await readBytes(request, maxBytes);
  return bytes.ok ? ok(decodeText(bytes.value)) : bytes;
}

export async function readBytes(
  request: Request,
  maxBytes: number,
): Promise<Result<Buffer, NlError>> {
  const body = new BodyChunks(request);
  const chunks = await Array.fromAsync(body.upTo(maxBytes));
  body.cancel();
  if (body.bytes > maxBytes) return err(bodyTooLarge(maxBytes));
  return body.error === null ? ok(Buffer.concat(chunks)) : err(body.error);
}

export const bodyTooLarge = (maxBytes: number): NlError =>
  nlError(
    "too_large",
    `the request body is larger than ${maxBytes} bytes`,
    "send a smaller request",
  );

/** Reads a request's body in parts, within one time limit. */
export class BodyChunks {
  readonly #reader: Pick<ReadableStreamDefaultReader<Uint8Array>, "read" | "cancel"> | undefined;
  readonly #giveUpAt = performance.now() + BODY_MILLIS_MAX;
  bytes = 0;
  /** Why the body is incomplete. */
  error: NlError | null = null;

  constructor(request: Request) {
    this.#reader = request.body?.getReader();
  }

  /** Discards what has not been read. */
  cancel(): void {
    this.#reader?.cancel().catch(() => {});
  }

  /** Ends with the body, or with the chunk that takes the total above `maxBytes`. */
  async *upTo(maxBytes: number): AsyncGenerator<Uint8Array> {
    while (this.bytes <= maxBytes && this.error === null) {
      const next = await this.#reader?.read().catch(() => null);
      if (next === null) this.error = invalid("the connection closed before the end of the body");
      if (!next || next.done) return;
      this.bytes += next.value.length;
      yield next.value;
      if (performance.now() > this.#giveUpAt + this.bytes / BODY_BYTES_PER_MILLI) {
        this.error = nlError("timed_out", "timed out reading the request body");
      }
    }
  }
}

export const invalid = (sentence: string, hint = ""): NlError =>
  nlError("invalid_argument", sentence, hint);
