import { expect, test } from "bun:test";
import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import type { NodeId } from "../../../engine/model/ids.ts";
import { backfillSchedule } from "../../../engine/schedules/api/backfill-schedule.ts";
import { AT_DESK } from "../../../engine/state/testing/personal-worker.ts";
import { joinCommands, workerInfo } from "../../../engine/state/testing/temporary-worker.ts";
import { nodeInfo } from "../../../engine/state/testing/test-cluster.ts";
import { ALICE } from "../api-cluster.ts";
import { successOf } from "../loads/load-cluster.ts";
import { EVERY_INTERVAL, Laptop, MINUTE, numberOf, time } from "./laptop.ts";

const NO_WORKER = { featureLevel: FEATURE_LEVEL, roles: ["server"] } as const;
const AT_HER_DESK = { ...EVERY_INTERVAL, here: AT_DESK.here, machine: AT_DESK.machine };

/** The first time has run, and the node is lost from then until just after the time `last`. */
async function awayUntil(last: number, fields: object = {}) {
  const laptop = new Laptop();
  await laptop.cluster.apply("load", { ...EVERY_INTERVAL, ...fields });
  laptop.until(1.5);
  laptop.leave("lost");
  laptop.until(last + 0.3);
  return laptop;
}

function comeBack(laptop: Laptop, name = "load"): readonly number[] {
  laptop.return();
  laptop.cluster.settle();
  return laptop.started(name);
}

test("a deferred time waits for its node, and the one before it is missed", async () => {
  const { cluster, messages } = await awayUntil(2);
  const awaited = "node n1, which is offline";
  expect(await cluster.get("load")).toMatchObject({
    state: "waiting",
    stateReason: `for ${awaited}`,
    waitingRuns: [{ instant: time(2), detail: awaited }],
  });
  expect(messages).toEqual([]);

  cluster.nl.wait(5 * MINUTE);
  cluster.settle();

  const { history, state, missedRuns } = await cluster.get("load", { historyLimit: 2 });
  expect(history.map(({ outcome, detail }) => `${outcome}: ${detail}`).sort()).toEqual([
    `missed: it was waiting for ${awaited}`,
    `waiting: ${awaited}`,
  ]);
  expect([state, missedRuns, messages]).toEqual(["waiting", 1, []]);
});

test("a number in catch_up limits the queue, which is then the default of overlap", async () => {
  const laptop = await awayUntil(5, { catch_up: 2 });

  expect(comeBack(laptop)).toEqual([1, 4, 5]);
});

test("a deadline passes while its time is deferred", async () => {
  const laptop = await awayUntil(2, { alert: { done_by: "00:11" } });
  laptop.until(2.6);

  comeBack(laptop);
  laptop.cluster.settle();

  expect(laptop.messages).toEqual(["load done_by firing", "load done_by resolved"]);
});

test("with catch_up none, an absence is stuck after an hour, and until a run has ended", async () => {
  const laptop = await awayUntil(13, { catch_up: "none" });
  expect(laptop.messages).toEqual([]);

  laptop.until(14.5);
  expect(comeBack(laptop)).toEqual([1]);
  laptop.cluster.settle();
  expect(laptop.messages).toEqual(["load stuck firing"]);

  laptop.until(15.5);
  expect(laptop.messages).toEqual(["load stuck firing", "load stuck resolved"]);
});

test("a queue that keeps every time is stuck after an hour without a node", async () => {
  const laptop = await awayUntil(13, { catch_up: "all" });
  expect(laptop.messages).toEqual([]);

  laptop.until(14.5);

  expect(laptop.messages).toEqual(["load stuck firing"]);
});

test("a carried result passes from the last run before an absence to the first after it", async () => {
  const laptop = await awayUntil(4, { carry: true, result: { from: "stdout" } });

  comeBack(laptop);

  expect(laptop.starts.map(({ at, received }) => [numberOf(at), received])).toEqual([
    [1, undefined],
    [4, "1"],
  ]);
});

test("a manual run follows the deferred time, and is never missed", async () => {
  const laptop = await awayUntil(2);
  const { queuedAt = 0 } = successOf(await laptop.runNow());
  expect(comeBack(laptop)).toEqual([1, 2, numberOf(queuedAt)]);

  laptop.leave("lost");
  laptop.until(3.3);
  const later = successOf(await laptop.runNow()).queuedAt ?? 0;
  laptop.until(4.3);

  expect(comeBack(laptop).slice(3)).toEqual([numberOf(later), 4]);
});

test.each(["pause", "outage"])("a time of a later %s replaces a deferred one", async (kind) => {
  const laptop = await awayUntil(2);

  if (kind === "pause") laptop.pause(true);
  laptop.return();
  laptop.outage(4.5);
  laptop.pause(false);
  laptop.cluster.settle();

  expect([laptop.started(), await laptop.outcome(2)]).toEqual([[1, 4], "missed"]);
});

test("an edit of catch_up applies to the deferred times, and announces that", async () => {
  const laptop = await awayUntil(4, { catch_up: "all" });

  const effects = await laptop.cluster.apply("load", { ...EVERY_INTERVAL, catch_up: "latest" });

  expect(effects).toMatchObject([{ kind: "dropped", instants: [time(2), time(3)] }]);
  expect(comeBack(laptop)).toEqual([1, 4]);
});

test("a deferred time starts when an edit moves it to another machine", async () => {
  const { cluster } = await awayUntil(2);

  cluster.nl.addPersonalWorker();
  await cluster.apply("load", AT_HER_DESK);
  cluster.settle();

  expect(cluster.runAt("load", time(2))?.outcome).toBe("started");
});

test("a run that was waiting before the upgrade starts, and then the newest time", () => {
  const laptop = new Laptop(2);
  laptop.cluster.nl.upgradeFrom("a run that waits for its node at level 11");
  laptop.cluster.changeLeader();
  laptop.leave("lost");
  laptop.until(5.3);

  expect(comeBack(laptop)).toEqual([2, 5]);
  laptop.cluster.settle();
  expect(laptop.messages).toEqual(["load stuck resolved"]);
});

test.each([
  ["each time", {}, [1, 5], [5]],
  ["every third time", { cron: "*/15 * * * *" }, [1, 3, 5], [3]],
])("a dependent of %s runs after the load that it needs", async (_, fields, loads, reports) => {
  const laptop = await awayUntil(1);
  laptop.return();
  await laptop.cluster.apply("report", { needs: ["load"], run: "./report", ...fields });
  laptop.leave("lost");
  laptop.until(5.3);

  expect(comeBack(laptop)).toEqual(loads);
  expect(laptop.started("report")).toEqual(reports);
});

test("a backfill follows the deferred time, and runs only the missed ones", async () => {
  const laptop = await awayUntil(4);
  const { cluster } = laptop;
  const range = { from: new Date(time(1)).toISOString(), to: new Date(time(4)).toISOString() };
  const request = { name: "load", ...range, backfillId: cluster.newId(), maxParallel: 1 };

  successOf(
    await backfillSchedule(cluster.context, ALICE, { ...request, rerun: false, dryRun: false }),
  );
  cluster.settle();

  expect(comeBack(laptop)).toEqual([1, 4, 2, 3]);
});

test("stuck continues when the absent node stops being a worker", async () => {
  const laptop = await awayUntil(15);

  laptop.cluster.nl.apply({ kind: "register-node", node: nodeInfo(1, NO_WORKER) });
  laptop.until(17.5);

  expect(laptop.cluster.runAt("load", time(15))?.outcome).toBe("started");
  expect(laptop.messages).toEqual(["load stuck firing"]);
});

test("a job that a temporary worker could run is submitted on time", async () => {
  const laptop = await awayUntil(1);
  const { cluster } = laptop;

  for (const command of joinCommands("temporary")) cluster.nl.apply(command);
  const nodeId = [...cluster.nl.state.nodes.keys()].at(-1) as NodeId;
  cluster.nl.apply({ kind: "register-node", node: workerInfo(nodeId, "temporary") });
  cluster.nl.apply({ kind: "mark-node", nodeId, liveness: "lost" });
  laptop.until(2.3);

  expect(cluster.runAt("load", time(2))?.outcome).toBe("started");
});

test("a job with pending_timeout is submitted on time", async () => {
  const { cluster } = await awayUntil(2, { pending_timeout: "1m" });

  expect(cluster.runAt("load", time(2))?.outcome).toBe("started");
});

test.each([
  ["latest", true],
  ["none", false],
])("replace with catch_up %s cancels on time: %p", async (catchUp, isCancelled) => {
  const laptop = new Laptop();
  await laptop.cluster.apply("load", { ...EVERY_INTERVAL, overlap: "replace", catch_up: catchUp });
  laptop.workMillis = 60 * MINUTE;
  laptop.until(1.5);

  laptop.leave("silent");
  laptop.until(2.5);

  const [job] = laptop.cluster.nl.state.jobs.values();
  expect([job?.state, job?.run?.cancelRequestedAt !== null]).toEqual(["running", isCancelled]);
});

test("a run that overlaps without an absence is skipped again", async () => {
  const laptop = await awayUntil(2);
  laptop.workMillis = 7 * MINUTE;

  laptop.return();
  laptop.until(7.5);

  expect(laptop.started()).toEqual([1, 2, 3, 6]);
});

test("a flow starts if only a later step is away, and its newest time follows", async () => {
  const laptop = new Laptop();
  const { cluster } = laptop;
  const nodeId = cluster.nl.addPersonalWorker();
  const { here, machine, cron } = AT_HER_DESK;
  const jobs = {
    fetch: { run: "./fetch" },
    store: { run: "./store", after: ["fetch"], here, machine },
  };
  await cluster.apply("load", { cron, jobs });
  cluster.jobsLeft = 1;
  cluster.nl.apply({ kind: "mark-node", nodeId, liveness: "lost" });

  laptop.until(4.5);

  const outcomes = await Promise.all([1, 2, 3, 4].map((number) => laptop.outcome(number)));
  expect(outcomes).toEqual(["started", "missed", "missed", "waiting"]);
});

test("the alert about a dead personal worker says how to start it", async () => {
  const { cluster } = new Laptop();
  const nodeId = cluster.nl.addPersonalWorker();
  await cluster.apply("load", AT_HER_DESK);

  cluster.nl.apply({ kind: "mark-node", nodeId, liveness: "lost" });
  for (let number = 1; number <= 14; number++) {
    cluster.nl.wait(time(number) - cluster.nl.now);
    cluster.settle();
  }

  const { alerts, waitingRuns } = await cluster.get("load");
  expect(alerts.map(({ kind }) => kind)).toEqual(["stuck"]);
  expect(alerts[0]?.detail).toEndWith("on desk, run nl worker up");
  expect(waitingRuns[0]?.remedy).toStartWith("to release it: on desk, run nl worker up");
});
