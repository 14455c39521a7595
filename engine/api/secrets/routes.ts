import { z } from "zod";
import { SecretsService } from "../../../proto/gen/nl/v1/secrets.ts";
import { SECRET_BYTES_MAX } from "../../model/job-spec.ts";
import { done } from "../../records/cluster-schema.ts";
import { queryOf, readBytes, validate } from "../http/input.ts";
import { problemResponse } from "../http/problem.ts";
import { type Call, callApi, json, type Route, routeOf, translated } from "../http/route.ts";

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

/** A secret's value is sent as the raw request body, and is never returned. */
export const SECRET_ROUTES: readonly Route[] = [
  translated(SecretsService.listSecrets, {
    summary: "List the secrets that you may use, without their values",
    request: () => ({}),
    answer: z.looseObject({ secrets: z.array(secret), index: z.number() }),
    show: (response) => response,
  }),
  {
    ...routeOf(SecretsService.setSecret),
    summary: "Set a secret",
    query: setQuery,
    body: { "application/octet-stream": z.string().describe("the raw value") },
    answer: { "application/json": done.extend({ existed: z.boolean() }) },
    handle: set,
  },
  translated(SecretsService.removeSecret, {
    summary: "Remove a secret",
    request: ({ id }) => ({ name: id }),
    answer: done,
    show: (response) => response,
  }),
];

async function set(call: Call): Promise<Response> {
  const query = validate(setQuery, queryOf(call.request.url));
  if (!query.ok) return problemResponse(query.error);
  const value = await readBytes(call.request, SECRET_BYTES_MAX);
  if (!value.ok) return problemResponse(value.error);
  const names = query.value.users.split(",").filter((name) => name !== "");
  const request = { name: call.id, value: value.value, users: names };
  const answer = await callApi(call, SecretsService.setSecret, request);
  return answer.ok ? json(answer.value) : problemResponse(answer.error);
}
