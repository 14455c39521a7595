import { expect, test } from "bun:test";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { node, specWith } from "../../../engine/state/testing/test-cluster.ts";
import { successOf } from "../loads/load-cluster.ts";
import { Laptop, MINUTE } from "./laptop.ts";

/** The next time is far away, so only the timeout can raise an alert. */
const RARELY = { cron: "@yearly", run: "./load", notify: "command", on_lost: "wait" };

/** A manual run has started at the time 0.1, and lasts for an hour. */
async function busy(fields: object): Promise<Laptop> {
  const laptop = new Laptop();
  await laptop.cluster.apply("load", { ...RARELY, ...fields });
  laptop.workMillis = 60 * MINUTE;
  successOf(await laptop.runNow());
  laptop.until(0.5);
  return laptop;
}

test.each([
  ["before", 0.5],
  ["after", 2.5],
])("a manual run whose node is lost %s its timeout is stuck until it ends", async (_, lostAt) => {
  const laptop = await busy({ timeout: "10m" });
  laptop.until(lostAt);
  expect(laptop.messages).toEqual([]);
  laptop.leave("lost");
  if (lostAt < 2) laptop.until(2);
  expect(laptop.messages).toEqual([]);

  laptop.until(3);
  laptop.cluster.changeLeader();
  laptop.until(4);

  expect(laptop.messages).toEqual(["load stuck firing"]);
  expect([...laptop.cluster.nl.state.jobs.values()]).toMatchObject([{ state: "running" }]);
  laptop.return();
  laptop.cluster.finishRunning();
  laptop.until(4.5);
  expect(laptop.messages).toEqual(["load stuck firing", "load stuck resolved"]);
});

test("a schedule that waits for the key of such a job is stuck, and names it", async () => {
  const laptop = new Laptop();
  const { cluster } = laptop;
  const jobId = cluster.newId();
  const concurrency = { key: "warehouse", overlap: "queue" } as const;
  const spec = encodeSpec(specWith({ onLost: "wait", timeoutMillis: 10 * MINUTE, concurrency }));
  cluster.nl.apply({ kind: "submit-jobs", jobs: [{ jobId, spec }] }, "user/bea");
  const assignment = { jobId, number: 1, nodeId: node(1), cause: "first" } as const;
  cluster.nl.apply({ kind: "assign-attempts", assignments: [assignment] });
  await cluster.apply("load", { ...RARELY, concurrency: "warehouse" });
  await cluster.apply("idle", { ...RARELY, concurrency: "warehouse" });
  successOf(await laptop.runNow());
  laptop.leave("lost");
  laptop.until(2);
  expect(laptop.messages).toEqual([]);

  laptop.until(2.5);

  expect(laptop.messages).toEqual(["load stuck firing"]);
  const [alert] = (await cluster.get("load")).alerts;
  expect(alert?.detail).toContain(`the concurrency key of job ${jobId}, which is past its timeout`);
});
