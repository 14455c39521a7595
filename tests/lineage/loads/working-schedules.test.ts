import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { FRIDAYS } from "./calendar.ts";
import { type Exit, LoadCluster, type Task } from "./load-cluster.ts";

/** Common schedules, with their runs, cursors and dependents. */

/** The exit codes of each step's attempts, by default 0. `items` is the list that an array finds. */
type Events = Readonly<Record<string, readonly number[]>>;

type Example = {
  readonly document: object;
  /** What happens in each run, and its outcome. The cursor is the number of a run. */
  readonly runs: readonly (readonly [Events, string])[];
};

const HOURLY = { cron: "0 * * * *", defaults: { run: "true" } };
const POLL = { empty_on_exit: 99 };
const CARRY = { result: "cursor.json", carry: true };

/** Without `here`, which the CLI resolves. */
function fromGuide(page: string, name: string): object {
  const text = readFileSync(join(import.meta.dir, `../../../cmd/help/${page}.md`), "utf8");
  const [, yaml = ""] = new RegExp(`\nschedules:\n(  ${name}:.*?)\`\`\``, "s").exec(text) ?? [];
  const json = JSON.stringify(Bun.YAML.parse(yaml));
  return JSON.parse(json, (key, value) => (key === "here" ? undefined : value))[name];
}

const EXAMPLES: Readonly<Record<string, Example>> = {
  "the guide's prices": {
    document: fromGuide("write-schedules", "prices"),
    runs: [
      [{ main: [1, 0] }, "completed, dependent"],
      [{ main: [1, 1, 1] }, "failed"],
    ],
  },
  "the guide's sales": {
    document: fromGuide("pipelines", "sales"),
    runs: [
      [{ report: [1] }, "failed"],
      [{ extract: [1, 0] }, "completed, dependent"],
    ],
  },
  "the guide's deploy": {
    document: fromGuide("git", "deploy"),
    runs: [
      [{ main: [1] }, "failed"],
      [{}, "completed, dependent"],
    ],
  },
  "the guide's orders": {
    document: fromGuide("incremental", "orders"),
    runs: [
      [{}, "completed, cursor 1, dependent"],
      [{ main: [99] }, "empty, cursor 1"],
      [{}, "completed, cursor 3, dependent"],
      [{ main: [1] }, "failed, cursor 3"],
    ],
  },
  "the guide's inbox": {
    document: fromGuide("incremental", "inbox"),
    runs: [
      [{ main: [1] }, "failed"],
      [{}, "completed, dependent"],
    ],
  },
  "the guide's stock": {
    document: fromGuide("incremental", "stock"),
    runs: [
      [{}, "completed, dependent"],
      [{ wait: [1] }, "failed"],
      [{}, "completed, dependent"],
    ],
  },
  "a poll that lists files for a step with the cursor": {
    document: { ...HOURLY, jobs: { list: POLL, load: { after: "list", ...CARRY } } },
    runs: [
      [{}, "completed, cursor 1, dependent"],
      [{ list: [99] }, "empty, cursor 1"],
    ],
  },
  "a second poll that tidies up after a load": {
    document: {
      ...HOURLY,
      jobs: { load: { ...POLL, ...CARRY }, tidy: { after: "load", ...POLL } },
    },
    runs: [
      [{ tidy: [99] }, "completed, cursor 1, dependent"],
      [{ load: [99] }, "empty, cursor 1"],
      [{}, "completed, cursor 3, dependent"],
    ],
  },
  "a second poll that finds the old files for a last step to delete": {
    document: {
      ...HOURLY,
      jobs: { load: POLL, old: { after: "load", ...POLL }, delete: { after: "old" } },
    },
    runs: [
      [{ old: [99] }, "completed, dependent"],
      [{}, "completed, dependent"],
    ],
  },
  "a poll that finds nothing on its retry": {
    document: { ...HOURLY, jobs: { fetch: { ...POLL, retries: 2 }, load: { after: "fetch" } } },
    runs: [
      [{ fetch: [1, 99] }, "empty"],
      [{ fetch: [1, 0] }, "completed, dependent"],
    ],
  },
  "a poll after a step that always runs": {
    document: {
      ...HOURLY,
      jobs: { fetch: { artifacts: ["new"] }, load: { after: "fetch", ...POLL } },
    },
    runs: [
      [{ load: [99] }, "empty"],
      [{}, "completed, dependent"],
    ],
  },
  "two polls, each with its own load": {
    document: { ...HOURLY, jobs: { a: POLL, b: POLL, x: { after: "a" }, y: { after: "b" } } },
    runs: [
      [{ a: [99] }, "completed, dependent"],
      [{ a: [99], b: [99] }, "empty"],
    ],
  },
  "a step that runs only on Sundays": {
    document: {
      ...HOURLY,
      cron: "0 2 * * *",
      jobs: { load: {}, sunday: { allow_failure: true }, vacuum: { after: ["load", "sunday"] } },
    },
    runs: [
      [{ sunday: [1] }, "completed, dependent"],
      [{ sunday: [1] }, "completed, dependent"],
      [{ sunday: [1] }, "completed, dependent"],
    ],
  },
  "an array that loads, and is sometimes empty, with a failure handler": {
    document: {
      ...HOURLY,
      jobs: {
        bound: CARRY,
        list: { after: "bound", result: "list.json" },
        each: { array: { items_from: "list" } },
        page: { after: [{ job: "each", when: "failure" }] },
      },
    },
    runs: [
      [{}, "completed, cursor 1, dependent"],
      [{ items: [] }, "completed, cursor 2, dependent"],
      [{ each: [1] }, "failed, cursor 2"],
    ],
  },
};

async function runExample({ document, runs }: Example) {
  const [outcomes, log]: [string[], string[]] = [[], []];
  const events = (): Events => runs[outcomes.length]?.[0] ?? {};
  const note = (text: string) => log.push(`${outcomes.length} ${text}`);
  const run = ({ name, carry }: Task): Exit => {
    const attempt = log.filter((line) => line === `${outcomes.length} ${name}`).length;
    const exitCode = events()[name]?.[attempt] ?? 0;
    note(name);
    return {
      exitCode,
      ...(carry && exitCode === 0 && { carriedResult: `${outcomes.length + 1}` }),
    };
  };
  const cluster = new LoadCluster({
    seed: 1,
    startAt: FRIDAYS[0] ?? 0,
    settings: {},
    run,
    listItems: () => (events()["items"] ?? [1]).map(String),
    onMessage: () => {},
  });
  await cluster.apply("main", { ...document, notify: "command" });
  await cluster.apply("dependent", { needs: ["main"], run: "true", notify: "command" });
  while (outcomes.length < runs.length) {
    const { nextAt } = cluster.status("main");
    // A deadline can lie between two runs.
    for (const at of [(cluster.nl.now + nextAt) / 2, nextAt]) {
      cluster.nl.wait(Math.round(at) - cluster.nl.now);
      cluster.settle();
    }
    const {
      history: [last],
      carried,
    } = await cluster.get("main");
    const parts = [
      last?.empty ? "empty" : last?.state,
      carried && `cursor ${carried.value}`,
      log.includes(`${outcomes.length} dependent`) && "dependent",
    ];
    outcomes.push(parts.filter(Boolean).join(", "));
  }
  return outcomes;
}

test.each(Object.entries(EXAMPLES))("%s has the expected outcomes", async (_, example) => {
  const outcomes = await runExample(example);

  expect(outcomes).toEqual(example.runs.map(([, outcome]) => outcome));
});

test("the guide's stock loads the file of each day that passed during an outage", async () => {
  const dates: (string | undefined)[] = [];
  const cluster = new LoadCluster({
    seed: 1,
    startAt: Date.parse("2027-03-25T12:00:00Z"),
    settings: {},
    run: ({ name, env }) => {
      if (name === "load") dates.push(env["NL_SCHEDULED_DATE"]);
      return { exitCode: 0 };
    },
    listItems: () => [],
    onMessage: () => {},
  });
  await cluster.apply("stock", fromGuide("incremental", "stock"));

  cluster.nl.wait(Date.parse("2027-03-29T04:00:00Z") - cluster.nl.now);
  cluster.settle();

  expect(dates).toEqual(["2027-03-26", "2027-03-29"]);
});
