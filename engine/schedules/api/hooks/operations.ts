import { z } from "zod";
import { SchedulesService } from "../../../../proto/gen/nl/v1/schedules.ts";
import { BodyChunks, bodyTooLarge } from "../../../api/http/input.ts";
import { problemResponse } from "../../../api/http/problem.ts";
import { type Call, callApi, json, type RouteDeclaration } from "../../../api/http/route.ts";
import { type Operation, write } from "../../../api/operations/declare.ts";
import { SERVERS } from "../../../api/operations/grants.ts";
import { nlError } from "../../../model/error-code.ts";
import { SPEC_FILES_BYTES_MAX } from "../../../model/job-spec.ts";
import { deliverWebhook } from "./deliver-webhook.ts";
import { DELIVERY_HEADERS } from "./verify-delivery.ts";

const UNVERIFIED = nlError(
  "unauthenticated",
  "the webhook call could not be verified",
  "check the URL, the secret and the sender's clock: nl help triggers",
);

/** The largest payload that GitHub sends. */
const VERIFIED_BYTES_MAX = 25 * 1024 * 1024;

const hookRoute: RouteDeclaration = {
  route: "POST /v1/hooks/{id}",
  summary: "Start a run of a schedule with a signed webhook call",
  isPublic: true,
  body: { "application/octet-stream": z.string().describe("the standard input of the jobs") },
  response: {
    "application/json": z.looseObject({
      outcome: z.enum(["started", "repeated", "ignored"]),
      runId: z.string().describe("the id of the run's job or flow; empty if it was ignored"),
    }),
  },
  handle: handleHook,
};

export const HOOK_OPERATIONS: readonly Operation[] = [
  write(SchedulesService.deliverWebhook, deliverWebhook, {
    roles: SERVERS,
    runsOn: "any",
    routes: [hookRoute],
  }),
];

async function handleHook(call: Call): Promise<Response> {
  const { id: name, request } = call;
  const headers = Object.fromEntries(
    DELIVERY_HEADERS.map((header) => [header, request.headers.get(header) ?? ""]),
  );
  const chunks = new BodyChunks(request);
  const head: Uint8Array[] = [];
  for await (const chunk of chunks.upTo(SPEC_FILES_BYTES_MAX)) head.push(chunk);
  if (chunks.bytes > SPEC_FILES_BYTES_MAX) {
    const body = (async function* () {
      yield* head.splice(0);
      yield* chunks.upTo(VERIFIED_BYTES_MAX);
    })();
    await call.deps.api.noteOversizedDelivery(call.caller, { name, headers, body });
    chunks.cancel();
    return problemResponse(bodyTooLarge(SPEC_FILES_BYTES_MAX));
  }
  if (chunks.error !== null) return problemResponse(chunks.error);
  const delivery = { name, headers, body: Buffer.concat(head) };
  const response = await callApi(call, SchedulesService.deliverWebhook, delivery);
  if (!response.ok) return problemResponse(response.error);
  const { outcome } = response.value;
  if (outcome === "unverified") return problemResponse(UNVERIFIED);
  return json(response.value, outcome === "ignored" ? 200 : 202);
}
