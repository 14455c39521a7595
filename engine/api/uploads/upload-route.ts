import { z } from "zod";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { nlError } from "../../model/error-code.ts";
import { problemResponse } from "../http/problem.ts";
import { type Call, callApi, json, type RouteDeclaration } from "../http/route.ts";

const CHUNK_BYTES_MAX = 1024 * 1024;

const archive = z.string().describe("the tar archive; Content-Length is required");

export const uploadRoute: RouteDeclaration = {
  route: "POST /v1/uploads/{id}",
  summary: "Upload a directory as a tar archive; {id} is its hex SHA-256, the `upload` of a spec",
  // Client generators know only the second type.
  body: { "application/x-tar": archive, "application/octet-stream": archive },
  response: {
    "application/json": z.looseObject({
      offset: z.number().describe("number of bytes received"),
      complete: z.boolean(),
      copies: z.number().optional().describe("2, or 1 if no other server could take a copy"),
    }),
  },
  handle: take,
};

/** Resending is safe, and resumes an interrupted upload. */
async function take(call: Call): Promise<Response> {
  const totalBytes = Number(call.request.headers.get("content-length") ?? 0);
  if (totalBytes === 0) return problemResponse(NO_LENGTH);
  call.lastsLong();
  const hash = call.id.toLowerCase();
  const put = (offset: number, data: Buffer) =>
    callApi(call, JobsService.putUpload, { hash, totalBytes, offset, data });
  let answer = await put(0, Buffer.alloc(0));
  for await (const { offset, data } of bodyChunks(call.request)) {
    if (!answer.ok) break;
    const { offset: known, complete } = answer.value;
    const isNew = !complete && offset + data.length > known;
    if (isNew) answer = await put(known, data.subarray(known - offset));
  }
  if (!answer.ok) return problemResponse(answer.error);
  return answer.value.complete ? json(answer.value) : problemResponse(CUT_OFF);
}

async function* bodyChunks(request: Request) {
  let offset = 0;
  for await (const chunk of request.body ?? []) {
    for (let rest: Uint8Array = chunk; rest.length > 0; rest = rest.subarray(CHUNK_BYTES_MAX)) {
      const data = Buffer.from(rest.subarray(0, CHUNK_BYTES_MAX));
      yield { offset, data };
      offset += data.length;
    }
  }
}

const NO_LENGTH = nlError(
  "invalid_argument",
  "the request has no Content-Length header",
  "send a file: curl --data-binary @directory.tar",
);

const CUT_OFF = nlError("invalid_argument", "the tar archive is incomplete", "send it again");
