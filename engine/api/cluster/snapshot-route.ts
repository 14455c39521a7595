import { z } from "zod";
import type { SavedPiece } from "../../../proto/gen/nl/v1/cluster.ts";
import type { Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { encodeSnapshotHead } from "../../model/wire/snapshot-head.ts";
import { begin } from "../http/begin.ts";
import { flag } from "../http/input.ts";
import { problemResponse } from "../http/problem.ts";
import { type RouteDeclaration, withQuery } from "../http/route.ts";
import { orAbort, streamOf } from "../http/stream-of.ts";

const query = z.strictObject({
  noSecrets: flag.default(false).describe("accept that a restore lacks the cluster's secrets"),
});

export const snapshotRoute: RouteDeclaration = {
  route: "GET /v1/snapshot",
  summary: "Download a snapshot of the cluster state, for nl snapshot restore",
  response: {
    "application/octet-stream": z
      .string()
      .describe("the snapshot; verify it with nl snapshot inspect"),
  },
  query,
  handle: withQuery(query, async (call, request) => {
    const chunks = await begin(call, call.deps.api.saveSnapshot(call.caller, request));
    if (!chunks.ok) return problemResponse(chunks.error);
    call.lastsLong();
    const headers = {
      "content-type": "application/octet-stream",
      "content-disposition": 'attachment; filename="nl.snap"',
    };
    return new Response(streamOf(fileOf(chunks.value)), { headers });
  }),
};

async function* fileOf(
  chunks: AsyncIterable<Result<SavedPiece, NlError>>,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    const { kind } = orAbort(chunk);
    if (kind?.$case === "snapshot") yield encodeSnapshotHead(kind.value);
    if (kind?.$case === "data") yield kind.value;
  }
}
