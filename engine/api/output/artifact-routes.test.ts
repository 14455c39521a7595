import { expect, test } from "bun:test";
import { ArtifactPiece } from "../../../proto/gen/nl/v1/jobs.ts";
import { ok } from "../../lib/result.ts";
import { bunClock } from "../../node/bun-platform.ts";
import type { Call } from "../http/route.ts";
import { ARTIFACT_ROUTES } from "./artifact-routes.ts";

/** Downloads `path`, for which the API finds these regular files. */
async function download(path: string, files: readonly string[]): Promise<[number, string]> {
  const api = {
    async *readArtifacts() {
      for (const path of files) {
        yield ok(ArtifactPiece.fromPartial({ path, data: Buffer.from("text") }));
      }
    },
  };
  const call = {
    deps: { api, platform: { clock: bunClock(), timers: { after: () => () => {} } } },
    caller: { signal: new AbortController().signal },
    id: "a",
    path,
    request: new Request("http://localhost/"),
    lastsLong: () => {},
  } as unknown as Call;
  const route = ARTIFACT_ROUTES.find(({ operationId }) => operationId === "downloadArtifact");
  const response = await route?.handle(call);
  return [response?.status ?? 0, (await response?.text()) ?? ""];
}

test("downloads a file, also by a path that starts with ./", async () => {
  expect(await download("d/x", ["d/x"])).toEqual([200, "text"]);
  expect(await download("./d/x", ["d/x"])).toEqual([200, "text"]);
});

test("rejects a directory", async () => {
  expect(await download("d", ["d/x"])).toEqual([400, expect.stringContaining("is a directory")]);
});

test("rejects a link or an empty directory instead of returning an empty file", async () => {
  expect(await download("d/link", [])).toEqual([400, expect.stringContaining("nl cp a:")]);
});
