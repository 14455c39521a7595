import { expect, test } from "bun:test";
import { successOf } from "../loads/load-cluster.ts";
import { EVERY_INTERVAL, Laptop, MINUTE, numberOf } from "./laptop.ts";

/** What a time that starts late means for the runs around it. */

test.each([0, 1, 2])(
  "a report runs after an absence, with %d schedules between it and the load",
  async (count) => {
    const laptop = new Laptop();
    const { cluster } = laptop;
    await cluster.apply("load", EVERY_INTERVAL);
    let needs = ["load"];
    for (let number = 1; number <= count; number++) {
      await cluster.apply(`step-${number}`, { needs, run: "./step" });
      needs = [`step-${number}`];
    }
    await cluster.apply("report", { needs, cron: "*/20 * * * *", run: "./report" });
    laptop.until(1.5);
    laptop.leave("lost");
    laptop.until(10.3);

    laptop.return();
    cluster.settle();

    expect([laptop.started(), laptop.started("report")]).toEqual([[1, 8, 10], [8]]);
  },
);

test.each(["a pause", "an absence and a pause"])(
  "a manual run during %s does not make the late time load its rows again",
  async (cause) => {
    const laptop = new Laptop();
    await laptop.cluster.apply("load", EVERY_INTERVAL);
    laptop.until(1.5);
    if (cause !== "a pause") {
      laptop.leave("lost");
      laptop.until(2.1);
    }
    laptop.pause(true);
    laptop.return();
    laptop.until(2.3);

    successOf(await laptop.runNow());
    laptop.cluster.settle();
    laptop.pause(false);
    laptop.until(3.5);

    const ranges = laptop.starts.map(({ previousAt, at }) =>
      [previousAt, at].map((one) => Number(numberOf(one).toFixed(1))),
    );
    expect(ranges.slice(1)).toEqual([
      [1, 2.3],
      [2, 2],
      [2.3, 3],
    ]);
  },
);

test("a second manual run is rejected while the first waits behind a deferred time", async () => {
  const laptop = new Laptop();
  await laptop.cluster.apply("load", EVERY_INTERVAL);
  laptop.leave("lost");
  laptop.until(1.3);
  successOf(await laptop.runNow());
  laptop.until(1.4);

  expect(await laptop.runNow()).toMatchObject({ error: { code: "wrong_state" } });
});

test.each([
  ["an outage", "skip"],
  ["an unfinished run", "queue"],
  ["an unfinished run", "skip"],
  ["a pause", "skip"],
])(
  "with catch_up none, a time that %s delays after a return does not start, with overlap %s",
  async (cause, overlap) => {
    const laptop = new Laptop();
    await laptop.cluster.apply("load", { ...EVERY_INTERVAL, catch_up: "none", overlap });
    if (cause === "an unfinished run") laptop.workMillis = 4 * MINUTE;
    laptop.until(1.1);
    laptop.leave("silent");
    laptop.until(2.02);

    laptop.return();
    if (cause === "an outage") laptop.outage(2.5);
    laptop.pause(cause === "a pause");
    laptop.until(2.6);
    laptop.pause(false);
    laptop.until(2.9);

    expect([laptop.started(), laptop.messages]).toEqual([[1], []]);
  },
);

test.each([
  ["a change of leader", "skipped", (laptop: Laptop) => laptop.cluster.changeLeader()],
  ["an outage", "ran", (laptop: Laptop) => laptop.outage(1.7)],
])("after %s, the time that meets the running job: %s", async (_, outcome, disturb) => {
  const laptop = new Laptop();
  await laptop.cluster.apply("load", EVERY_INTERVAL);
  laptop.workMillis = 12 * MINUTE;
  laptop.until(1.5);

  disturb(laptop);
  laptop.workMillis = 6 * MINUTE;
  laptop.until(2.95);

  expect(laptop.started().includes(2) ? "ran" : await laptop.outcome(2)).toBe(outcome);
});
