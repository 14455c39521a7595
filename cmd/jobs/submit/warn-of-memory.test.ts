import { afterAll, beforeAll, expect, test } from "bun:test";
import { until } from "../../../tests/cluster/harness/until.ts";
import { Repository } from "../../apply/testing/repository.ts";

const WARNING = "cannot enforce it as a limit; see nl doctor [unenforced-memory]";
const JOB = "{run: 'true', resources: {memory: 64Mi}}";
const DATED = "cron: '@yearly', driver: auto, run: 'true', resources: {memory: 64Mi}";

let repository: Repository;

const nl = (words: readonly string[], stdin = "") => repository.nl(words, { stdin, user: "admin" });

async function limitsOf(...flags: string[]) {
  const { out: id } = await nl(["submit", "--wait", "--priority", "99", ...flags, "--", "true"]);
  const { out, err } = await nl(["inspect", id.trim()]);
  return [JSON.parse(out).attempts[0].limits, err];
}

beforeAll(async () => {
  repository = await Repository.start();
  repository.tasks.runMillis = 1;
  repository.tasks.limits = ["pids"];
  repository.tasks.disconnect();
  repository.tasks.connect();
  await until("the node reports its limits", async () => {
    const [limits] = await limitsOf("--pids", "9");
    return limits?.pids === "kernel";
  });
});

afterAll(() => repository.stop());

test.each<[string, readonly string[], string]>([
  ["a job", ["submit", "-f", "-"], JOB],
  ["a job with memory_max", ["submit", "--memory-max", "1Gi", "--", "true"], ""],
  ["a flow", ["flow", "run", "-"], `jobs: {a: {run: 'true'}, b: ${JOB}}`],
  ["a schedule", ["apply", "-f", "-"], `schedules: {one: {${DATED}}}`],
])("%s whose memory no node enforces gets one warning", async (_, words, stdin) => {
  const { code, out, err } = await nl(words, stdin);

  expect([code, (out + err).split(WARNING).length - 1]).toEqual([0, 1]);
});

test.each<[string, readonly string[], string]>([
  ["the default memory", ["submit", "--cpu", "1", "--", "true"], ""],
  ["a job for another node", ["submit", "--memory", "64Mi", "--require", "moon", "--", "true"], ""],
  ["accept", ["apply", "-f", "-"], `schedules: {two: {${DATED}, accept: [unenforced-memory]}}`],
])("there is no warning with %s", async (_, words, stdin) => {
  const { code, out, err } = await nl(words, stdin);

  expect([code, (out + err).includes(WARNING)]).toEqual([0, false]);
});

test("many lines get one warning", async () => {
  const line = '{"run":"true","resources":{"memory":"64Mi"}}\n';
  const directory = repository.write("lines", { jobs: line.repeat(20) });

  const { code, err } = await nl(["submit", "--jsonl", "-f", `${directory}/jobs`]);

  expect([code, err.split(WARNING).length - 1]).toEqual([0, 1]);
});

test("nl inspect prints how the specified limits were enforced, and no others", async () => {
  expect(await limitsOf()).toEqual([undefined, ""]);
  expect(await limitsOf("--memory", "64Mi", "--pids", "9")).toEqual([
    { memory: "none", pids: "kernel" },
    "",
  ]);
});
