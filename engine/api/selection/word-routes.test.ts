import { expect, test } from "bun:test";
import { z } from "zod";
import { SelectionService } from "../../../proto/gen/nl/v1/selection.ts";
import { failWith } from "../../model/error-code.ts";
import type { Call, Route } from "../http/route.ts";
import { withWords } from "./word-routes.ts";

const GET_JOB = { verb: "get", path: "/v1/jobs/{id}", query: z.strictObject({}) };

/** Whether the lookup of a name was a stale read, which needs no leader. */
async function lookupIsStale(query: string): Promise<boolean | undefined> {
  let isStale: boolean | undefined;
  const call = async (_path: string, _caller: unknown, bytes: Buffer) => {
    isStale = SelectionService.selectJobs.requestDeserialize(bytes).filter?.stale;
    return failWith("not_found", "no job has that name");
  };
  const deps = { api: { call }, platform: { clock: { monotonicMillis: () => 0 } } };
  const request = new Request(`https://localhost/v1/jobs/nightly${query}`);
  const given = { deps, id: "nightly", request } as unknown as Call;

  await withWords(GET_JOB as unknown as Route).handle(given);

  return isStale;
}

test.each([
  ["?stale", true],
  ["?stale=1", true],
  ["?stale=true", true],
  ["?stale=0", false],
  ["", false],
])("with %j, the lookup of a name is stale: %p", async (query, isStale) => {
  expect(await lookupIsStale(query)).toBe(isStale);
});
