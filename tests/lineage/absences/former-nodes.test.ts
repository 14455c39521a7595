import { expect, test } from "bun:test";
import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import type { NodeId } from "../../../engine/model/ids.ts";
import { HOST_LABEL } from "../../../engine/model/jobs/constraints.ts";
import { AT_DESK } from "../../../engine/state/testing/personal-worker.ts";
import { joinCommands, workerInfo } from "../../../engine/state/testing/temporary-worker.ts";
import { successOf } from "../loads/load-cluster.ts";
import { EVERY_INTERVAL, Laptop, ON_LAPTOP, time } from "./laptop.ts";

const ON_DESK = { require: { [HOST_LABEL]: "desk" } };

function remove({ cluster: { nl } }: Laptop, nodeId: NodeId): void {
  nl.apply({ kind: "leave-node", nodeId, deadlineMillis: 0 });
  nl.apply({ kind: "forget-node", nodeId });
}

test("the times of a removed machine are missed, and the newest one waits", async () => {
  const laptop = new Laptop();
  const nodeId = laptop.cluster.nl.addPersonalWorker();
  const { here, machine } = AT_DESK;
  await laptop.cluster.apply("load", { ...EVERY_INTERVAL, here, machine });

  remove(laptop, nodeId);
  laptop.cluster.isAway = true;
  laptop.until(3.5);

  expect(await Promise.all([1, 2, 3].map((number) => laptop.outcome(number)))).toEqual([
    "missed",
    "missed",
    "waiting",
  ]);
  const { waitingRuns } = await laptop.cluster.get("load");
  const remedy = expect.stringContaining("run nl worker up on that machine");
  expect(waitingRuns).toMatchObject([{ detail: "a node on desk that can run it", remedy }]);
});

test.each([
  ["no node has ever had it", "started"],
  ["its node was removed", "waiting"],
  ["a temporary worker may bring it", "started"],
])("a time whose label no node has, because %s, is %s", async (cause, outcome) => {
  const laptop = new Laptop();
  const { nl } = laptop.cluster;
  await laptop.cluster.apply("load", { ...EVERY_INTERVAL, require: { pool: "burst" } });
  nl.wait(1_000);
  if (cause !== "no node has ever had it") {
    const change = { featureLevel: FEATURE_LEVEL, labels: { pool: "burst" } };
    nl.apply({ kind: "register-node", node: workerInfo("db" as NodeId, "db", change) });
    remove(laptop, "db" as NodeId);
  }
  const [createToken] = joinCommands("temporary", {});
  if (createToken && cause.includes("temporary")) nl.apply(createToken);

  laptop.cluster.isAway = true;
  laptop.until(1.5);

  expect(await laptop.outcome(1)).toBe(outcome);
});

test.each([
  ["rerun", "started"],
  ["wait", "waiting"],
])(
  "with on_lost: %s, a time for the host of a temporary worker that has left is %s",
  async (onLost, outcome) => {
    const laptop = new Laptop();
    await laptop.cluster.apply("load", { ...EVERY_INTERVAL, ...ON_DESK, on_lost: onLost });
    const [createToken] = joinCommands("temporary", {});
    if (createToken) laptop.cluster.nl.apply(createToken);

    laptop.cluster.isAway = true;
    laptop.until(1.5);

    expect(await laptop.outcome(1)).toBe(outcome);
  },
);

/** The second time was submitted just before the machine became `desk`, and the fourth has passed. */
async function renamedUnderRun(fields: object): Promise<Laptop> {
  const laptop = new Laptop();
  await laptop.cluster.apply("load", fields);
  laptop.until(1.5);
  laptop.cluster.isAway = true;
  laptop.until(2.1);
  laptop.rename("desk");
  laptop.until(4.5);
  return laptop;
}

test.each([
  ["none", "skip", []],
  ["latest", "skip", [4]],
  ["all", "queue", [2, 3, 4]],
  ["none", "allow", []],
  ["latest", "allow", [2, 3, 4]],
])(
  "a correction withdraws the run for the former name (catch_up %s, overlap %s)",
  async (catchUp, overlap, late) => {
    const notify = { to: "command", when: "any" };
    const fields = { ...EVERY_INTERVAL, catch_up: catchUp, overlap, notify };
    const laptop = await renamedUnderRun({ ...fields, ...ON_LAPTOP });
    const { cluster } = laptop;

    const effects = await cluster.apply("load", { ...fields, ...ON_DESK });
    laptop.until(4.6);

    expect(effects.map(({ message }) => message).join("\n")).toContain("will stop waiting for the");
    expect(effects.filter(({ kind }) => kind === "running" || kind === "unplaceable")).toEqual([]);
    expect(laptop.jobMessages).toBe(1);
    cluster.isAway = false;
    laptop.until(5.5);
    expect(laptop.started()).toEqual([1, ...late, 5]);
  },
);

test("a withdrawn flow runs no finally step, and its dependent follows its next run", async () => {
  const flow = (host: object) => ({
    cron: EVERY_INTERVAL.cron,
    catch_up: "all",
    jobs: { fetch: { run: "./fetch", ...host } },
    finally: { tidy: { run: "./tidy" } },
  });
  const laptop = new Laptop();
  const { cluster } = laptop;
  await cluster.apply("load", flow(ON_LAPTOP));
  await cluster.apply("report", { needs: ["load"], run: "./report" });
  cluster.isAway = true;
  laptop.until(1.1);
  laptop.rename("desk");

  await cluster.apply("load", flow(ON_DESK));
  laptop.until(1.5);
  cluster.isAway = false;
  laptop.until(1.9);

  expect([laptop.started(), laptop.started("report"), laptop.messages]).toEqual([[1, 1], [1], []]);
});

test("a withdrawn manual run starts whatever catch_up is", async () => {
  const laptop = new Laptop();
  const fields = { ...EVERY_INTERVAL, catch_up: "none" };
  await laptop.cluster.apply("load", { ...fields, ...ON_LAPTOP });
  laptop.cluster.isAway = true;
  successOf(await laptop.runNow());
  laptop.rename("desk");
  laptop.until(0.6);

  await laptop.cluster.apply("load", { ...fields, ...ON_DESK });
  laptop.until(0.7);
  laptop.cluster.isAway = false;
  laptop.until(0.9);

  const states = [...laptop.cluster.nl.state.jobs.values()].map(({ state }) => state);
  expect([states, laptop.started().length]).toEqual([["cancelled", "completed"], 1]);
});

test("a run that has started stays, although its machine has another name", async () => {
  const laptop = new Laptop();
  await laptop.cluster.apply("load", { ...EVERY_INTERVAL, ...ON_LAPTOP });
  laptop.workMillis = 3_600_000;
  laptop.until(1.5);
  laptop.rename("desk");

  await laptop.cluster.apply("load", { ...EVERY_INTERVAL, ...ON_DESK });
  laptop.until(1.9);

  expect(laptop.cluster.runAt("load", time(1))?.state).toBe("running");
});
