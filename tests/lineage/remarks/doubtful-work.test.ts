import { expect, test } from "bun:test";
import { CARRY, EMPTY, FAILED, POLL, ScriptedLoad, STEP } from "./scripted-load.ts";

const TAKE = { ...POLL, network: "host", retries: { count: 2, backoff: "1s" } };
const PUBLISH = { ...STEP, after: "take" };
const INBOX = { accept: [], jobs: { take: TAKE, publish: PUBLISH } };

test.each([FAILED, "lost"])("a poll that finds nothing after %j fails its run", async (first) => {
  const load = await ScriptedLoad.create(INBOX);

  load.passHours(1, { take: [first, EMPTY] });

  expect(load.text()).toStartWith("failed");
  expect(load.tasks.map(({ name }) => name)).toEqual(["take", "take"]);
});

test("so does the only step of a schedule that another one needs", async () => {
  const load = await ScriptedLoad.create({ ...TAKE, accept: [] });
  await load.cluster.apply("report", { ...STEP, needs: ["load"] });

  load.passHours(1, { load: [FAILED, EMPTY] });

  expect(load.text()).toStartWith("failed");
});

test.each<[string, object, number[], string]>([
  ["the first attempt finds nothing", INBOX, [EMPTY], "empty"],
  ["the retry finds work", INBOX, [FAILED, 0], "completed"],
  ["nothing follows it", { accept: [], jobs: { take: TAKE } }, [FAILED, EMPTY], "empty"],
  ["its schedule accepts that", { ...INBOX, accept: ["empty-retry"] }, [FAILED, EMPTY], "empty"],
  [
    "it reads from a cursor",
    { ...INBOX, jobs: { take: { ...TAKE, ...CARRY }, publish: PUBLISH } },
    [FAILED, EMPTY],
    "empty",
  ],
])("a poll does not fail if %s", async (_, schedule, take, outcome) => {
  const load = await ScriptedLoad.create(schedule);

  load.passHours(1, { take });

  expect(load.text()).toStartWith(outcome);
});

test.each([
  ["null", [], "failed", "7"],
  ['""', [], "failed", "7"],
  ["0", [], "completed", "0"],
  ['{"page":null}', [], "completed", '{"page":null}'],
  ["null", ["null-cursor"], "completed", "null"],
])("the result %s with accept: %j has %s, and leaves %s", async (result, accept, text, cursor) => {
  const load = await ScriptedLoad.create({ ...CARRY, result: { from: "stdout" }, accept });
  load.passHours(1, { load: "7" });

  load.passHours(1, { load: result });

  expect([load.text(), load.cursor]).toEqual([expect.stringMatching(`^${text}`), cursor]);
});
