import { expect, test } from "bun:test";
import type { Job } from "../../engine/client/client.ts";
import { err, ok } from "../../engine/lib/result.ts";
import { nlError } from "../../engine/model/error-code.ts";
import { SelectJobsResponse } from "../../proto/gen/nl/v1/selection.ts";
import type { World } from "../cli/world.ts";
import { listJobs } from "./ps.ts";

const PAGE_MAX = 40;
const JOB = {
  state: "pending",
  reason: "",
  nodeId: "",
  submittedAt: 1,
  startedAt: 0,
  finishedAt: 0,
  waitingFor: "",
  detail: "",
  array: "",
};
const JOBS = Array.from({ length: 250 }, (_, at) => ({ ...JOB, id: `job${at}` }) as Job);

/** A cluster with more than one page of jobs; its cursor is the next offset. */
const client: Parameters<typeof listJobs>[0] = {
  listSchedules: () => expect.unreachable(),
  whoAmI: async () => err(nlError("not_found", "no user")),
  listJobs: () => expect.unreachable(),
  getLiveUsage: async () => err(nlError("not_found", "no usage")),
  getJob: async () => err(nlError("not_found", "no job")),
  listNodes: async () => err(nlError("not_found", "no node")),
  selectJobs: async ({ filter: { cursor = "", limit = 0 } = {} }) => {
    const end = Number(cursor) + Math.min(limit, PAGE_MAX);
    const jobs = JOBS.slice(Number(cursor), end).map((job) => ({ job }));
    const next = end < JOBS.length ? { cursor: String(end) } : undefined;
    return ok(SelectJobsResponse.fromPartial({ jobs, next, total: JOBS.length }));
  },
};

async function ps(
  flags: Readonly<Record<string, string | number | boolean>>,
  outIsTerminal = false,
) {
  const printed = { out: "", err: "" };
  const world = {
    out(text: string) {
      printed.out += text;
    },
    err(text: string) {
      printed.err += text;
    },
    now: () => 0,
    outIsTerminal,
    columns: 80,
  } as unknown as World;
  await listJobs(client, { ...flags, positionals: [], jobCommand: [] }, world);
  return printed;
}

test("output for programs has every job and no truncation message", async () => {
  const quiet = await ps({ quiet: true });
  const json = await ps({ output: "json" });
  const yaml = await ps({ output: "yaml" });

  const ids = JOBS.map(({ id }) => id);
  expect(quiet).toEqual({ out: `${ids.join("\n")}\n`, err: "" });
  const table = await ps({});
  expect(table.err).toBe("");
  expect([...(table.out.match(/^job\d+/gm) ?? [])]).toEqual(ids);
  for (const parsed of [JSON.parse(json.out), Bun.YAML.parse(yaml.out)]) {
    expect(parsed.map(({ id }: Job) => id)).toEqual(ids);
  }
});

test("a table on a terminal shows one page, and --limit applies to every format", async () => {
  const table = await ps({}, true);
  const quiet = await ps({ quiet: true, limit: 150 });

  expect(table.out.trimEnd().split("\n")).toHaveLength(101);
  expect(table.err).toBe("showing 100 of 250; more with --limit\n");
  expect(quiet.out.trimEnd().split("\n")).toHaveLength(150);
});

test("the full list is sorted before it is truncated", async () => {
  const sorted = await ps({ quiet: true, sort: "-id", limit: 2 });

  const last = JOBS.map(({ id }) => id).sort((one, other) => other.localeCompare(one));
  expect(sorted.out).toBe(`${last.slice(0, 2).join("\n")}\n`);
});
