import { expect, test } from "bun:test";
import type { Client, Job } from "../../../engine/client/client.ts";
import { ok } from "../../../engine/lib/result.ts";
import type { World } from "../../cli/world.ts";
import { reportWaiting } from "./report-waiting.ts";

const ID = "01j9xk5aaaaa";
const job = (state: string, waitingFor: string) =>
  ({ id: ID, state, waitingFor }) as unknown as Job;

/** The messages for a job that passes through these states and then runs. */
async function reportedLines(errIsTerminal: boolean, jobs: readonly Job[]): Promise<string[]> {
  const lines: string[] = [];
  const err = (text: string | Buffer) => lines.push(`${text}`);
  const world = { err, errIsTerminal, errColumns: 80 } as unknown as World;
  const left = [...jobs];
  const runs = Promise.withResolvers<void>();
  const getJob: Client["getJob"] = async () => {
    const next = left.shift();
    if (next === undefined) runs.resolve();
    return ok({ job: next ?? job("running", ""), index: 1, ageMillis: 0 });
  };
  const hasStarted = reportWaiting({ getJob }, { jobId: ID, world, quietMillis: 0, pollMillis: 0 });
  await runs.promise;
  hasStarted();
  return lines;
}

const WAITS = [
  job("pending", "2nd in the queue"),
  job("pending", "first in the queue"),
  job("assigned", "pulling tool:1"),
  job("assigned", "pulling tool:1 40 %"),
];

test("without a terminal the wait reason is printed once per state", async () => {
  expect(await reportedLines(false, WAITS)).toEqual([
    `nl: ${ID} waits: 2nd in the queue\n`,
    `nl: ${ID}: pulling tool:1\n`,
  ]);
});

test("a terminal shows one line, which is cleared when the job starts", async () => {
  const [first, last] = await reportedLines(true, WAITS.slice(3));

  expect(first).toContain(`nl: ${ID}: pulling tool:1 40 %`);
  expect(last).toBe("\r\u001b[K");
});

test("a wait for a dependency does not repeat the verb", async () => {
  const waits = [job("pending", "waits for build (01j9xk5a)")];

  expect(await reportedLines(false, waits)).toEqual([`nl: ${ID} waits for build (01j9xk5a)\n`]);
});

test("a terminal gets the command for a missing permission at once and uncut", async () => {
  const remedy = "nl agent --allow root-user";
  const waits = job("pending", `waits for a node that offers the root user: ${remedy}`);
  const printed = Promise.withResolvers<string>();
  const world = { err: printed.resolve, errIsTerminal: true, errColumns: 40, env: {} };
  const nodeChange = { nodeId: "", settings: [{ name: "allow", value: "root-user" }], preface: "" };
  const getJob: Client["getJob"] = async () =>
    ok({ job: waits, index: 1, ageMillis: 0, remedy, nodeChange });

  const options = { jobId: ID, world: world as unknown as World, quietMillis: 600_000 };
  const stop = reportWaiting({ getJob }, options);

  expect(await printed.promise.finally(stop)).toBe(
    `nl: ${ID} waits for a node that offers the root user\nhint: start or restart a node with: ${remedy}; if the cluster was started with nl up, its owner runs this, with any earlier values added: nl up --allow root-user\n`,
  );
});
