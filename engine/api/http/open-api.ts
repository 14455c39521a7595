import { z } from "zod";
import { ERROR_CODES } from "../../model/error-code.ts";
import type { Contents, Route } from "./route.ts";
import { ROUTES } from "./routes.ts";

/** Generates the OpenAPI 3.1 document for `/v1` from the table that serves it. */
export function openApi() {
  const paths: Record<string, Record<string, object>> = {};
  const named: Schemas = {};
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
      schemas: { Problem: schemaOf(problem, "output", named), ...named },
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
  .describe("RFC 9457");

function operationOf(
  { summary, path, query, header, body, answer }: Route,
  named: Schemas,
): object {
  const names = ["id", "path"].filter((name) => path.includes(`{${name}}`));
  const inPath = names.map((name) => ({
    name,
    in: "path",
    required: true,
    schema: { type: "string" },
  }));
  const inQuery = Object.entries(query.shape).map(([name, schema]) => ({
    name,
    in: "query",
    required: false,
    schema: schemaOf(schema as z.ZodType, "input", named),
  }));
  const inHeader =
    header === undefined
      ? []
      : [{ ...header, in: "header", required: false, schema: { type: "string" } }];
  return {
    summary,
    parameters: [...inPath, ...inQuery, ...inHeader],
    ...(Object.keys(body).length === 0
      ? {}
      : { requestBody: { content: contentOf(body, "input", named) } }),
    responses: {
      "2XX": { description: "done", content: contentOf(answer, "output", named) },
      default: {
        description: "error",
        content: {
          "application/problem+json": { schema: { $ref: "#/components/schemas/Problem" } },
        },
      },
    },
  };
}

/** Schemas that have an id, collected for `components`. */
type Schemas = Record<string, unknown>;

const contentOf = (contents: Contents, io: "input" | "output", named: Schemas): object =>
  Object.fromEntries(
    Object.entries(contents).map(([type, schema]) => [
      type,
      { schema: schemaOf(schema, io, named) },
    ]),
  );

function schemaOf(schema: z.ZodType, io: "input" | "output", named: Schemas): object {
  const converted = z.toJSONSchema(schema, {
    io,
    unrepresentable: "any",
    override: ({ jsonSchema }) => {
      // Later versions add fields to responses, so clients must not reject unknown ones.
      if (io === "output" && jsonSchema.additionalProperties === false)
        jsonSchema.additionalProperties = {};
    },
  });
  const text = JSON.stringify(converted).replaceAll('"#/$defs/', '"#/components/schemas/');
  const { $schema: _, $defs, ...plain } = JSON.parse(text) as z.core.JSONSchema.BaseSchema;
  Object.assign(named, $defs);
  return plain;
}
