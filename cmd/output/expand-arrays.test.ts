import { expect, test } from "bun:test";
import type { Client, Job } from "../../engine/client/client.ts";
import { err, ok } from "../../engine/lib/result.ts";
import { nlError } from "../../engine/model/error-code.ts";
import { expandArrays } from "./expand-arrays.ts";
import { withLabels, withNames } from "./log-labels.ts";

const spec = { name: "shards", command: [] };
const array = { id: "aaaaaaaaaaaa", array: "", elements: { total: 3 }, spec } as unknown as Job;
const element = (arrayIndex: number) =>
  ({ id: `element${arrayIndex}`, array: array.id, arrayIndex, spec }) as unknown as Job;

const client: Pick<Client, "getJob" | "listJobs"> = {
  getJob: async (id) =>
    id === array.id ? ok({ job: array, index: 1, ageMillis: 0 }) : err(nlError("not_found", "")),
  listJobs: async (request) => {
    const jobs = request.array === array.id ? [10, 2, 0].map(element) : [];
    return ok({ jobs, nextCursor: "", total: 0, index: 1, ageMillis: 0, filtered: true });
  },
};

test("an array expands to its elements in index order", async () => {
  const given = await expandArrays(client, { id: array.id, job: null }, {});
  const listed = await expandArrays(client, { id: array.id, job: array }, {});

  expect(given.map(({ id }) => id)).toEqual(["element0", "element2", "element10"]);
  expect(listed).toEqual(given);
  expect(withLabels(withNames(given)).map(({ label }) => label)).toEqual([
    "shards/0  | ",
    "shards/2  | ",
    "shards/10 | ",
  ]);
});

test("an unknown job is left for the output request to report", async () => {
  expect(await expandArrays(client, { id: "gone", job: null }, {})).toEqual([
    { id: "gone", job: null },
  ]);
});
