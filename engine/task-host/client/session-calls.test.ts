import { expect, test } from "bun:test";
import { setImmediate } from "node:timers/promises";
import type { SessionCall } from "../../../proto/gen/nl/v1/task_host.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import type { AttemptId } from "../../model/ids.ts";
import type { TaskHostError } from "../../platform/task-host.ts";
import { SessionCalls } from "./session-calls.ts";

/** A session whose host reads a batch only when the test calls `read`. */
function open(timeoutMillis = 60_000) {
  const batches: SessionCall[][] = [];
  let onRead = (): void => undefined;
  const write = (calls: SessionCall[], done: () => void): void => {
    batches.push(calls);
    onRead = done;
  };
  const session = new SessionCalls({ write, timeoutMillis });
  const remove = (id: string) =>
    new Promise<Result<void, TaskHostError>>((done) => session.remove(id as AttemptId, done));
  return { session, batches, remove, read: () => onRead() };
}

test("the calls of one turn share batches of a limited size", async () => {
  const { session, batches, remove, read } = open();

  for (let i = 0; i < 150; i++) void remove(`job${i}.1`);
  await setImmediate();
  read();

  expect(batches.map(({ length }) => length)).toEqual([100, 50]);
  session.close("");
});

test("each call gets its own reply, or fails when the session ends", async () => {
  const { session, remove } = open();
  const results = ["a.1", "b.1", "c.1"].map(remove);

  session.onReply({ id: 2, error: "refused", detail: "live" });
  session.onReply({ id: 1, error: "", detail: "" });
  session.close("closed");

  expect(await Promise.all(results)).toEqual([
    ok(undefined),
    err({ kind: "refused", detail: "live" }),
    err({ kind: "unavailable", detail: "closed" }),
  ]);
});

test("a call that timed out behind a frozen host is never sent", async () => {
  const { batches, remove, read } = open(20);
  void remove("a.1");
  await setImmediate();

  const result = await remove("b.1");
  read();

  expect(result).toMatchObject({ error: { kind: "unavailable" } });
  expect(batches.flat().map((call) => call.remove)).toEqual(["a.1"]);
});
