import { z } from "zod";
import { SecretsService } from "../../../proto/gen/nl/v1/secrets.ts";
import { SECRET_BYTES_MAX } from "../../model/job-spec.ts";
import { done } from "../../records/cluster-schema.ts";
import { readBytes } from "../http/input.ts";
import { problemResponse } from "../http/problem.ts";
import { type Call, callApi, json, type RouteDeclaration, withQuery } from "../http/route.ts";
import { idempotentWrite, type Operation, read, write } from "../operations/declare.ts";
import { OWNERS_OR_ADMINS } from "../operations/grants.ts";
import { listSecrets, removeSecret, setSecret } from "./secrets.ts";

const users = z
  .string()
  .default("")
  .describe(
    "comma-separated users whose jobs may use it; if empty, unchanged, or only you for a new " +
      "secret",
  );

const setQuery = z.strictObject({ users });

const secret = z.looseObject({
  name: z.string(),
  users: z.array(z.string()),
  updatedAt: z.number(),
  principal: z.string().describe("the user who last set it, such as user/alice"),
});

const setRoute: RouteDeclaration = {
  route: "POST /v1/secrets/{id}",
  summary: "Set a secret",
  query: setQuery,
  body: { "application/octet-stream": z.string().describe("the raw value") },
  response: { "application/json": done.extend({ existed: z.boolean() }) },
  handle: withQuery(setQuery, set),
};

export const SECRET_OPERATIONS: readonly Operation[] = [
  // The value is sent as the raw request body, and is never returned.
  idempotentWrite(SecretsService.setSecret, setSecret, {
    roles: OWNERS_OR_ADMINS,
    routes: [setRoute],
  }),
  read(SecretsService.listSecrets, listSecrets, {
    roles: OWNERS_OR_ADMINS,
    route: "GET /v1/secrets",
    summary: "List the secrets that you may use, without their values",
    response: z.looseObject({ secrets: z.array(secret), index: z.number() }),
  }),
  write(SecretsService.removeSecret, removeSecret, {
    roles: OWNERS_OR_ADMINS,
    route: "DELETE /v1/secrets/{id}",
    summary: "Remove a secret",
    request: ({ id }) => ({ name: id }),
    response: done.extend({ usedBy: z.array(z.string()) }),
  }),
];

async function set(call: Call, query: z.output<typeof setQuery>): Promise<Response> {
  const value = await readBytes(call.request, SECRET_BYTES_MAX);
  if (!value.ok) return problemResponse(value.error);
  const names = query.users.split(",").filter((name) => name !== "");
  const request = { name: call.id, value: value.value, users: names };
  const answer = await callApi(call, SecretsService.setSecret, request);
  return answer.ok ? json(answer.value) : problemResponse(answer.error);
}
