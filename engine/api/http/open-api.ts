import { z } from "zod";
import { ERROR_CODES } from "../../model/error-code.ts";
import { ROUTES } from "../operations/registry.ts";
import { PUBLISHED_AS } from "./input.ts";
import type { Contents, Route } from "./route.ts";

type JsonSchema = z.core.JSONSchema.BaseSchema;

/** Schemas that have a name, collected for `components`. */
type Schemas = Record<string, JsonSchema>;

type Direction = "input" | "output";

/** Generates the OpenAPI 3.1 document for `/v1` from the table that serves it. */
export function openApi() {
  const paths: Record<string, Record<string, object>> = {};
  const named: Schemas = {};
  named["Problem"] = toJsonSchema(problem, "output", named);
  for (const route of ROUTES) {
    paths[route.path] = { ...paths[route.path], [route.verb]: operationOf(route, named) };
  }
  return {
    openapi: "3.1.0",
    info: { title: "nl", version: "v1", license: { name: "MIT", identifier: "MIT" } },
    security: [{ token: [] }],
    paths,
    components: {
      securitySchemes: { token: { type: "http", scheme: "bearer", bearerFormat: "JWT" } },
      schemas: named,
    },
  };
}

const problem = z
  .looseObject({
    type: z.string(),
    title: z.string(),
    status: z.number(),
    detail: z.string().describe("the cause of the error"),
    code: z.enum(Object.keys(ERROR_CODES)),
    hint: z.string().describe("how to resolve it"),
    retryAfterMillis: z.number().optional(),
  })
  .describe("An error, in the format of RFC 9457");

function operationOf(route: Route, named: Schemas): object {
  const { operationId, summary, path, body, response } = route;
  const name = operationId.replace(/^./, (first) => first.toUpperCase());
  const requestBody = {
    required: isRequired(body),
    content: contentOf(body, { io: "input", name: `${name}Request`, named }),
  };
  return {
    operationId,
    // Generators group the operations into modules or classes by tag.
    tags: [path.split("/")[2]],
    summary,
    ...(route.isPublic && { security: [] }),
    parameters: routeParameters(route, named),
    ...(Object.keys(body).length === 0 ? {} : { requestBody }),
    responses: {
      "2XX": {
        description: "done",
        content: contentOf(response, { io: "output", name: `${name}Response`, named }),
      },
      default: {
        description: "error",
        content: { "application/problem+json": { schema: referenceTo("Problem") } },
      },
    },
  };
}

/** A named body is a document, whose parser requires more than its schema does. */
function isRequired({ "application/json": json }: Contents): boolean {
  return json !== undefined && (json.meta()?.id !== undefined || !json.safeParse({}).success);
}

function routeParameters({ path, query, header }: Route, named: Schemas): readonly object[] {
  const text = { type: "string" };
  const inPath = [...path.matchAll(/\{(\w+)\}/g)].map(([, name]) => ({
    name,
    in: "path",
    required: true,
    schema: text,
  }));
  const inQuery = Object.entries(query.shape).map(([name, field]) => {
    const { description, ...schema } = toJsonSchema(field as z.ZodType, "input", named);
    const required = !(field as z.ZodType).safeParse(undefined).success;
    return { name, in: "query", required, ...(description && { description }), schema };
  });
  // OpenAPI describes query parameters of any name as one object, which is sent key by key.
  const anyNames = {
    name: "parameters",
    in: "query",
    required: false,
    description: query.description ?? "",
    schema: { type: "object", additionalProperties: text },
  };
  return [
    ...inPath,
    ...inQuery,
    ...(query.def.catchall instanceof z.ZodUnknown ? [anyNames] : []),
    ...(header === undefined ? [] : [{ ...header, in: "header", required: false, schema: text }]),
  ];
}

const BINARY_TYPES = ["application/octet-stream", "application/x-tar"];

/** `name` is given to a JSON body that has no name of its own. */
function contentOf(
  contents: Contents,
  { io, name, named }: { readonly io: Direction; readonly name: string; readonly named: Schemas },
): object {
  const publish = (type: string, schema: JsonSchema): JsonSchema => {
    if (BINARY_TYPES.includes(type)) return { ...schema, format: "binary" };
    if (type !== "application/json" || schema.$ref !== undefined) return schema;
    named[name] = schema;
    return referenceTo(name);
  };
  return Object.fromEntries(
    Object.entries(contents).map(([type, schema]) => [
      type,
      { schema: publish(type, toJsonSchema(schema, io, named)) },
    ]),
  );
}

const referenceTo = (name: string): JsonSchema => ({ $ref: `#/components/schemas/${name}` });

function toJsonSchema(schema: z.ZodType, io: Direction, named: Schemas): JsonSchema {
  // zod inlines a named schema at the root, and refers to one that is nested.
  const converted = z.toJSONSchema(z.array(schema), {
    io,
    unrepresentable: "any",
    override: ({ jsonSchema }) => {
      // Later versions add fields to responses, so clients must not reject unknown ones.
      if (io === "output" && jsonSchema.additionalProperties === false)
        jsonSchema.additionalProperties = {};
    },
  });
  const text = JSON.stringify(converted).replaceAll('"#/$defs/', '"#/components/schemas/');
  const { items, $defs } = JSON.parse(text, asPublished) as JsonSchema;
  Object.assign(named, $defs);
  return items as JsonSchema;
}

function asPublished(_key: string, value: unknown): unknown {
  if (typeof value !== "object" || value === null || !(PUBLISHED_AS in value)) return value;
  const { description, [PUBLISHED_AS]: published } = value as JsonSchema;
  return { ...(description && { description }), ...(published as JsonSchema) };
}
