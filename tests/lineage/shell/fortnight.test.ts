import { expect, test } from "bun:test";
import { EMPTY_CODE } from "../loads/graph.ts";
import { type Exit, LoadCluster, type Task } from "../loads/load-cluster.ts";
import { DAY, HOUR, MINUTE } from "../weeks/definition.ts";
import { hasColour } from "./has-colour.ts";

/** Two weeks of a shop at which nothing is wrong. `tests/cluster/quiet-files.test.ts` has its files. */

const MONDAY = Date.UTC(2024, 0, 8);
const JOB = { run: "true", notify: "command" };
const POLL = { ...JOB, empty_on_exit: EMPTY_CODE };
const NIGHTLY = { cron: "0 2 * * *" };

const SCHEDULES = {
  // The shop is closed at weekends, so the report has nothing to follow on two mornings.
  orders: { ...NIGHTLY, ...POLL, carry: true, result: { from: "stdout" } },
  sales: {
    ...NIGHTLY,
    notify: "command",
    alert: { no_success_for: "26h", running_for: "2h" },
    jobs: { extract: { run: "true", retries: 2 }, total: { run: "true", after: "extract" } },
    finally: { cleanup: { run: "true" } },
  },
  report: { ...JOB, cron: "0 6 * * *", needs: ["sales", "orders"] },
  // Its file arrives in the morning of each working day.
  inbox: { ...POLL, cron: "0 2,6,17 * * 1-5", alert: { done_by: "07:00" } },
  // Its file arrives in the evening before.
  prices: { ...POLL, cron: "0 6,17 * * *", alert: { done_by: "07:00" } },
};

function exitOf({ name, schedule, at, attemptId }: Task, tried: Set<string>): Exit {
  const [day, hour] = [Math.floor((at - MONDAY) / DAY), new Date(at).getUTCHours()];
  const hasWork: Readonly<Record<string, boolean>> = {
    orders: day === 0 || (day - 1) % 7 < 5,
    inbox: hour === 6,
    prices: hour === 17 || day === 0,
  };
  if (hasWork[schedule] === false) return { exitCode: EMPTY_CODE };
  const isFirst = !tried.has(`${name} ${at}`);
  tried.add(`${name} ${at}`);
  if (name === "extract" && day % 3 === 1 && isFirst) return { exitCode: 1 };
  return { exitCode: 0, ...(schedule === "orders" && { carriedResult: `"${attemptId}"` }) };
}

async function liveTwoWeeks() {
  const [messages, tried] = [[] as string[], new Set<string>()];
  const cluster = new LoadCluster({
    seed: 1,
    startAt: MONDAY + HOUR,
    settings: {},
    run: (task) => exitOf(task, tried),
    listItems: () => [],
    onMessage: (one) =>
      messages.push(one.kind === "alert" ? `${one.alert.schedule} ${one.alert.kind}` : one.kind),
  });
  for (const [name, document] of Object.entries(SCHEDULES)) await cluster.apply(name, document);
  cluster.settle();
  for (let day = 0; day < 15; day++)
    for (const millis of [2 * HOUR, 6 * HOUR, 7 * HOUR + 2 * MINUTE, 17 * HOUR]) {
      cluster.nl.wait(MONDAY + day * DAY + millis - cluster.nl.now);
      cluster.settle();
    }
  const names = Object.keys(SCHEDULES);
  const schedules = await Promise.all(names.map((one) => cluster.get(one, { historyLimit: 100 })));
  const coloured = names.filter((_, index) => schedules[index]?.history.some(hasColour));
  return {
    messages,
    coloured,
    reports: [...tried].filter((one) => one.startsWith("report")).length,
  };
}

test("a healthy fortnight sends no message and colours no run", async () => {
  expect(await liveTwoWeeks()).toEqual({ messages: [], coloured: [], reports: 11 });
});
