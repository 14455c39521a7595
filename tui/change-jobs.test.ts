import { expect, test } from "bun:test";
import type { Client, Job } from "../engine/client/client.ts";
import { err, ok } from "../engine/lib/result.ts";
import { type ErrorCode, nlError } from "../engine/model/error-code.ts";
import type { JobId } from "../engine/model/ids.ts";
import { changeJobs } from "./change-jobs.ts";
import { OpenChanges } from "./open-changes.ts";
import { TopStore } from "./store.ts";

/** Jobs are given oldest first, with their states. The cluster rejects those in `errors`. */
function cancelling(states: Record<string, string>, errors: Record<string, ErrorCode> = {}) {
  const store = new TopStore(() => {});
  const jobIds = Object.keys(states);
  for (const [submittedOrder, id] of jobIds.entries()) {
    store.model.jobs.set(id, { id, state: states[id], submittedOrder } as Job);
  }
  const cancelled: string[] = [];
  const cancelJob = async (id: string) => {
    await new Promise((resolve) => setImmediate(resolve));
    cancelled.push(id);
    const code = errors[id];
    return code === undefined ? ok({}) : err(nlError(code, `${id} is ${code}`, ""));
  };
  const selectJobs = async () => ok({ targets: [] });
  const host = {
    client: { cancelJob, selectJobs } as unknown as Client,
    store,
    newId: () => "" as JobId,
  };
  return { store, cancelled, change: changeJobs(host, { kind: "cancel", jobIds }) };
}

test("cancels pending jobs first, the newest first, and shows the progress", async () => {
  const { store, cancelled, change } = cancelling({ a: "pending", b: "pending", c: "running" });

  expect(store.ui.message?.text).toBe("cancelling: 0 of 3 jobs");
  expect(await change).toEqual({ text: "cancelling 3 jobs", tone: "ok" });
  expect(cancelled).toEqual(["b", "a", "c"]);
});

test("a job that has finished meanwhile is an error only if it is the only one", async () => {
  const errors = { a: "already_over" } as const;

  const among = await cancelling({ a: "running", b: "running" }, errors).change;
  const alone = await cancelling({ a: "running" }, errors).change;

  expect(among).toEqual({ text: "cancelling 1 job; 1 had already finished", tone: "ok" });
  expect(alone).toEqual({ text: "a is already_over", tone: "error" });
});

test.each([
  [{}, 0, "nl top: cancelling 2 jobs"],
  [{ a: "forbidden" }, 8, "nl top: 1 of 2 jobs: a is forbidden"],
] as const)("quitting waits for a change, and reports it: %j", async (errors, code, outcome) => {
  const { store, cancelled, change } = cancelling({ a: "running", b: "pending" }, errors);
  const changes = new OpenChanges(store);
  const lines: string[] = [];
  changes.add(change);

  const exitCode = await changes.finish({ progress: () => {}, line: (text) => lines.push(text) });

  expect(cancelled).toEqual(["b", "a"]);
  expect([exitCode, lines.at(-1)]).toEqual([code, outcome]);
});
