import { expect, test } from "bun:test";
import type { Client, QueuedJob } from "../../engine/client/client.ts";
import { err, ok } from "../../engine/lib/result.ts";
import { nlError } from "../../engine/model/error-code.ts";
import type { World } from "../cli/world.ts";
import { listQueue } from "./queue.ts";

const JOB = { name: "", position: 1, priority: 50, principal: "", submittedAt: 0, waitingFor: "" };
const JOBS = Array.from({ length: 250 }, (_, at): QueuedJob => ({ ...JOB, id: `job${at}` }));
const PAGE_MAX = 40;

const client: Pick<Client, "listQueue" | "whoAmI"> = {
  whoAmI: async () => err(nlError("not_found", "no user")),
  listQueue: async (limit, cursor = "") => {
    const end = Number(cursor) + Math.min(limit, PAGE_MAX);
    const nextCursor = end < JOBS.length ? String(end) : "";
    return ok({ jobs: JOBS.slice(Number(cursor), end), total: JOBS.length, index: 1, nextCursor });
  },
};

async function queue(
  flags: Readonly<Record<string, string | number | boolean>>,
  outIsTerminal: boolean,
) {
  const printed = { out: [] as string[], err: [] as string[] };
  const world = {
    out: (text: string) => printed.out.push(text),
    err: (text: string) => printed.err.push(text),
    now: () => 0,
    outIsTerminal,
    columns: 80,
  } as unknown as World;
  await listQueue(client, { ...flags, positionals: [], jobCommand: [] }, world);
  return { lines: printed.out.join("").split("\n").length - 1, err: printed.err.join("") };
}

test("the queue is truncated only on a terminal, with a message", async () => {
  expect(await queue({}, false)).toEqual({ lines: 251, err: "" });
  expect(await queue({ quiet: true }, true)).toEqual({ lines: 250, err: "" });
  expect(await queue({}, true)).toEqual({
    lines: 101,
    err: "showing 100 of 250; more with --limit\n",
  });
});
