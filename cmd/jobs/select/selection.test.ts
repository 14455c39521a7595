import { expect, test } from "bun:test";
import type { Client, FlowInfo, Job, JobSelection } from "../../../engine/client/client.ts";
import { err, ok } from "../../../engine/lib/result.ts";
import { nlError } from "../../../engine/model/error-code.ts";
import { ListNodesResponse } from "../../../proto/gen/nl/v1/nodes.ts";
import { Invocation } from "../../cli/invocation.ts";
import { NlFailure } from "../../cli/nl-failure.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { World } from "../../cli/world.ts";
import { selectedJobs } from "./selection.ts";

const NOW = 1_000_000_000;
const JOBS = [
  { id: "aaaaaaaaaaa1", name: "nightly", state: "completed" },
  { id: "aaaaaaaaaaa2", name: "nightly", state: "running" },
  { id: "aaaaaaaaaaa3", name: "build", state: "failed" },
  { id: "aaaaaaaaaaa4", name: "twice", state: "failed" },
  { id: "aaaaaaaaaaa5", name: "twice", state: "failed" },
  { id: "testaaaaaaaa", name: "other", state: "running" },
  { id: "aaaaaaaaaaa6", name: "test", state: "running" },
];

/** A fake cluster that filters by id, state and name, and records the other filters. */
function cluster() {
  const requests: JobSelection[] = [];
  const client: Pick<Client, "getJob" | "listJobs" | "listNodes" | "getFlow"> = {
    listNodes: async () =>
      ok(ListNodesResponse.fromPartial({ nodes: [{ id: "n1" }, { id: "n2" }] })),
    getJob: async (id) => {
      const found = JOBS.filter((job) => job.id.startsWith(id));
      if (found.length !== 1) return err(nlError("not_found", "no job"));
      return ok({ job: found[0] as unknown as Job, index: 1, ageMillis: 0 });
    },
    getFlow: async (name) =>
      name === "nightly"
        ? ok({ flow: { id: "ffffffffffff" } as FlowInfo, steps: [], index: 1 })
        : err(nlError("not_found", "no flow")),
    listJobs: async (request) => {
      requests.push(request);
      const { states = [], name = "" } = request;
      const jobs = JOBS.filter(
        (job) =>
          (states.length === 0 || states.includes(job.state)) && (name === "" || name === job.name),
      ) as unknown as Job[];
      return ok({
        jobs,
        nextCursor: "",
        total: 0,
        index: 1,
        ageMillis: 0,
        filtered: true,
        withElements: true,
      });
    },
  };
  return { client, requests };
}

type Flags = Readonly<Record<string, string | boolean | readonly string[]>>;

async function select(positionals: readonly string[], flags: Flags = {}, input: string[] = []) {
  const { client, requests } = cluster();
  const world = {
    now: () => NOW,
    async *inputLines() {
      yield* input;
    },
  } as unknown as World;
  const invocation = new Invocation({
    flags: new Map(Object.entries(flags)),
    positionals,
    command: [],
  });
  const ids: string[] = [];
  for await (const page of selectedJobs(
    client,
    { invocation, world },
    { states: ["pending", "running"] },
  )) {
    ids.push(...page.map(({ id }) => id));
  }
  return { ids, requests };
}

test("arguments are ids, id prefixes, or names of one job or one unfinished job", async () => {
  const { ids } = await select(["bbbbbbbbbbbb", "aaaaaaaaaaa1", "build", "nightly", "nbdy"]);

  expect(ids).toEqual(["bbbbbbbbbbbb", "aaaaaaaaaaa1", "aaaaaaaaaaa3", "aaaaaaaaaaa2", "nbdy"]);
});

test("an empty word is not the name of any job", async () => {
  expect(await select([""])).toEqual({ ids: [""], requests: [] });
});

test("a job that is specified twice is selected once", async () => {
  const { ids } = await select(["nightly", "aaaaaaaaaaa2", "build"]);

  expect(ids).toEqual(["aaaaaaaaaaa2", "aaaaaaaaaaa3"]);
});

test("an ambiguous name is rejected with the matching ids", async () => {
  const rejection = await select(["twice"]).catch((error: unknown) => error);

  expect(rejection).toBeInstanceOf(NlFailure);
  expect(String(rejection)).toContain("aaaaaaaaaaa4, aaaaaaaaaaa5");
});

test("a name that is also another job's id prefix is ambiguous", async () => {
  await expect(select(["test"])).rejects.toBeInstanceOf(NlFailure);
  expect((await select(["testa"])).ids).toEqual(["testaaaaaaaa"]);
});

test("filter flags are sent to the cluster, with the command's default states", async () => {
  const { ids, requests } = await select([], {
    label: ["a=1", "b"],
    node: "n1",
    since: "2s",
    until: "1s",
    command: "make",
  });

  expect(ids).toEqual(["aaaaaaaaaaa2", "testaaaaaaaa", "aaaaaaaaaaa6"]);
  expect(requests.slice(-1)).toMatchObject([
    {
      states: ["pending", "running"],
      nodeId: "n1",
      name: "",
      labels: ["a=1", "b"],
      submittedSince: NOW - 2_000,
      submittedBefore: NOW - 1_000,
      command: "make",
    },
  ]);
});

test("a flow is specified by id or name", async () => {
  const byName = await select([], { flow: "nightly" });
  const byId = await select([], { flow: "aaaaaaaaaaaa" });

  expect([...byName.requests, ...byId.requests].map(({ flow }) => flow)).toEqual([
    "ffffffffffff",
    "aaaaaaaaaaaa",
  ]);
  await expect(select([], { flow: "nightli" })).rejects.toBeInstanceOf(NlFailure);
});

test("empty input selects nothing, and filters combined with ids are rejected", async () => {
  expect(await select(["-"])).toEqual({ ids: [], requests: [] });
  for (const flags of [{ all: true }, { state: ["failed"] }]) {
    await expect(select(["-"], flags)).rejects.toBeInstanceOf(UsageError);
  }
});

test.each([{ state: ["faild"] }, { since: "last week" }, { label: ["=1"] }])(
  "%j is rejected before any request",
  async (flags: Flags) => {
    await expect(select([], flags)).rejects.toBeInstanceOf(UsageError);
  },
);
