import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { z } from "zod";
import { ScheduleDefinition } from "../../../proto/gen/nl/v1/schedules.ts";
import { scheduleToMessage } from "../../schedules/model/schedule-message.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import type { Route } from "../http/route.ts";
import { newJobId } from "./live-cluster.ts";
import type { Field } from "./request-fields.ts";
import { PRIVATE_SPEC, scheduleOf } from "./user-objects.ts";

/** Requests with a given text in one string. The rest is valid, so that the text gets read. */

/** The name of the job, flow, schedule, template and secret that the requests refer to. */
export const KNOWN = "a00000000000";

export type Filled<T> = { readonly path: string; readonly fill: (text: string) => T };

const SPEC = encodeSpec(PRIVATE_SPEC);
const MESSAGES: Readonly<Record<string, Uint8Array>> = {
  JobSpec: SPEC,
  ScheduleDefinition: ScheduleDefinition.encode(scheduleToMessage(scheduleOf(KNOWN))).finish(),
};

const TEXTS: Readonly<Record<string, string>> = {
  ...Object.fromEntries(["name", "job_id", "flow", "key", "value"].map((name) => [name, KNOWN])),
  node_id: "n1",
  from: "2020-01-01",
  to: "2020-01-01",
  definition: '{"run": "true"}',
};

/** One for each string of a protobuf message, at any depth. */
export function filledMessages(fields: readonly Field[], type = ""): readonly Filled<Buffer>[] {
  return fields.flatMap((field) => {
    const inner: readonly Filled<Buffer>[] =
      field.type === "string"
        ? [{ path: "", fill: (text) => Buffer.from(text) }]
        : filledMessages(field.fields, field.type);
    return inner.map(({ path, fill }) => ({
      path: `.${field.name}${path}`,
      // Of two values for one field, the decoder takes the last.
      fill: (text) =>
        Buffer.concat([MESSAGES[type] ?? validMessage(fields, field), encoded(field, fill(text))]),
    }));
  });
}

export function validMessage(fields: readonly Field[], omitted?: Field): Buffer {
  const isSubmission = fields.some(({ name }) => name === "spec") && !fields.some(isNewId);
  const validValue = (field: Field): Uint8Array | undefined => {
    const { name, type } = field;
    if (name === "jobs" && field.fields.length > 0) return validMessage(field.fields);
    if (type !== "string" && type !== "bytes") return MESSAGES[type];
    const text = isNewId(field) || (isSubmission && name === "job_id") ? newJobId() : TEXTS[name];
    return text === undefined ? undefined : Buffer.from(text);
  };
  return Buffer.concat(
    fields.flatMap((field) => {
      const value = field === omitted ? undefined : validValue(field);
      return value === undefined ? [] : [encoded(field, value)];
    }),
  );
}

const isNewId = ({ name }: Field): boolean => /^(new_\w+|flow|backfill)_id$/.test(name);

const encoded = ({ number }: Field, value: Uint8Array): Uint8Array =>
  new BinaryWriter().tag(number, WireType.LengthDelimited).bytes(value).finish();

export type HttpParts = {
  readonly id?: string;
  readonly path?: string;
  readonly query?: Record<string, string>;
  readonly headers?: Record<string, string>;
  readonly body?: string;
};

/** One for each parameter of a route, for its body as a whole, and for each string in its body. */
export function filledRoutes(route: Route): readonly Filled<HttpParts>[] {
  const json = route.body["application/json"];
  const schema = json && z.toJSONSchema(json, { io: "input", unrepresentable: "any" });
  const valid = schema && { body: JSON.stringify(validDocument(schema)) };
  const part = (path: string, fill: (text: string) => HttpParts): Filled<HttpParts> => ({
    path,
    fill: (text) => ({ ...valid, ...fill(text) }),
  });
  return [
    ...["id", "path"]
      .filter((name) => route.path.includes(`{${name}}`))
      .map((name) => part(name, (text) => ({ [name]: text }))),
    ...Object.keys(route.query.shape).map((name) =>
      part(`?${name}`, (text) => ({
        query: { ...(name === "step" && { date: "last" }), [name]: text },
      })),
    ),
    ...(route.header ? [route.header.name] : []).map((name) =>
      part(name, (text) => ({ headers: { [name]: text.replaceAll("\n", "\t") } })),
    ),
    ...Object.keys(route.body).map((type) =>
      part(type, (body) => ({ body, headers: { "content-type": type } })),
    ),
    ...filledDocuments(schema, schema?.$defs ?? {}).map(({ path, fill }) =>
      part(path, (text) => ({ body: JSON.stringify(fill(text)) })),
    ),
  ];
}

type Schema = z.core.JSONSchema.JSONSchema;
type Definitions = Readonly<Record<string, Schema>>;

function filledDocuments(schema: Schema["items"], named: Definitions): readonly Filled<unknown>[] {
  if (typeof schema !== "object") return [];
  if (Array.isArray(schema)) return schema.flatMap((one) => filledDocuments(one, named));
  const { $ref, type, anyOf, oneOf, allOf, items, properties = {}, additionalProperties } = schema;
  const other = $ref ? named[$ref.replace("#/$defs/", "")] : (anyOf ?? oneOf ?? allOf);
  if (other !== undefined && type === undefined) return filledDocuments(other, named);
  const within = (name: string, inner: Schema["items"], wrap: (value: unknown) => unknown) =>
    filledDocuments(inner, named).map(({ path, fill }) => ({
      path: `${name}${path}`,
      fill: (text: string) => wrap(fill(text)),
    }));
  if (type === "array") return within("[]", items, (value) => [value]);
  if (type !== "object")
    return type === undefined || type.includes("string")
      ? [{ path: "", fill: (text) => text }]
      : [];
  return [
    { path: ".key", fill: (text) => ({ ...validDocument(schema), [text]: "a" }) },
    ...Object.entries({ a: additionalProperties, ...properties }).flatMap(([name, inner]) =>
      within(`.${name}`, inner, (value) => ({ ...validDocument(schema, name), [name]: value })),
    ),
  ];
}

/** Leaves out what `filled` would conflict with. */
function validDocument({ properties = {}, required = [] }: Schema, filled = ""): object {
  const work = "run" in properties ? { run: "true" } : { jobs: { a: { run: "true" } } };
  const hasWork = "run" in properties || "jobs" in properties;
  return {
    ...Object.fromEntries(required.map((name) => [name, TEXTS[name] ?? KNOWN])),
    ...("name" in properties && { name: KNOWN }),
    ...(hasWork && !["command", "script", "type", "jobs"].includes(filled) && work),
    ...("cron" in properties && !["every", "at"].includes(filled) && { cron: "@yearly" }),
  };
}
