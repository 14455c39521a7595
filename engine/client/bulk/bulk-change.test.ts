import { expect, test } from "bun:test";
import { err, ok, type Result } from "../../lib/result.ts";
import { bulkChange } from "./bulk-change.ts";

/** Answers each call in a later turn, and records when it starts and ends. */
function recordedCalls() {
  const events: string[] = [];
  const call = async (id: string): Promise<Result<string, string>> => {
    events.push(`call ${id}`);
    await new Promise((resolve) => setImmediate(resolve));
    events.push(`answer ${id}`);
    return id === "bad" ? err(id) : ok(id);
  };
  return { events, call };
}

test("changes a running job only once the pending ones are answered, and keeps the order of results", async () => {
  const { events, call } = recordedCalls();
  const wave = [{ id: "busy", state: "running" }, { id: "bad", state: "pending" }, { id: "next" }];
  const reported: unknown[] = [];

  const results = await bulkChange({
    waves: [wave],
    call,
    onProgress: (progress) => reported.push(...progress.results),
  });

  expect(events.slice(-2)).toEqual(["call busy", "answer busy"]);
  expect(results).toEqual([ok("busy"), err("bad"), ok("next")]);
  expect(reported).toEqual([...results]);
});

test("starts a wave after the previous one is answered", async () => {
  const { events, call } = recordedCalls();

  await bulkChange({ waves: [[{ id: "build" }, { id: "lint" }], [{ id: "merge" }]], call });

  expect(events.slice(-2)).toEqual(["call merge", "answer merge"]);
});

test("limits the calls in flight, and counts up to the total", async () => {
  const { events, call } = recordedCalls();
  const wave = Array.from({ length: 50 }, (_, at) => ({ id: `${at}` }));
  const counts: string[] = [];

  await bulkChange({
    waves: [wave],
    call,
    inFlightMax: 4,
    onProgress: ({ done, total }) => counts.push(`${done}/${total}`),
  });

  let open = 0;
  const inFlight = events.map((event) => (open += event.startsWith("call") ? 1 : -1));
  expect(Math.max(...inFlight)).toBe(4);
  expect(counts.length).toBeGreaterThan(10);
  expect(counts.at(-1)).toBe("50/50");
});

test("a call that throws ends the change with its error, and leaves no rejection unhandled", async () => {
  const call = async (id: string): Promise<Result<string, string>> => {
    if (id !== "slow") throw new Error(id);
    await new Promise((resolve) => setImmediate(resolve));
    return ok(id);
  };

  const change = bulkChange({ waves: [[{ id: "slow" }, { id: "first" }, { id: "second" }]], call });

  await expect(change).rejects.toThrow("first");
});
