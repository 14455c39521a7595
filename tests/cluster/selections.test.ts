import { afterAll, beforeAll, expect, test } from "bun:test";
import { readdirSync, readFileSync } from "node:fs";
import { hostname } from "node:os";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { until } from "./harness/until.ts";

/** One node, on which the array `broken` has failed and the array `busy` runs. */

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
const nl = (line: string) => cluster.nl(line.split(" "));
const rows = async (line: string): Promise<readonly string[]> =>
  (await nl(line)).stdout.split("\n").filter(Boolean);

beforeAll(async () => {
  await cluster.up("--nodes", "1", "--driver", "plain");
  await nl("submit --name broken --array 1-3 --wait -- ls /absent");
  const [id] = await rows("submit --name busy --array 1-1 -- sleep 600");
  await until("it runs", async () => (await rows(`ps -q -s running --array ${id}`)).length === 1);
});

afterAll(() => lab.close());

test.each([
  ["ps --node n1", /busy\/0 1/],
  [`ps --node ${hostname()}`, /busy\/0 1/],
  ["ps --array broken --state failed", /broken\/2 3/],
  ["dlq ls --node n1", /broken\/2 3/],
  ["logs --name broken --node n1", /absent/],
  [`timeline --node ${hostname()}`, /busy/],
  [`resource set db=1 --node ${hostname()}`, /on n1/],
  [`transfer-leader --to ${hostname()}`, /n1 is/],
])("nl %s finds what it names", async (line, expected) => {
  const { stdout, stderr } = await nl(line);

  expect(stdout + stderr).toMatch(expected);
});

test.each(["ps --node typo", "cancel --array typo", "timeline --node typo"])(
  "nl %s reports the unknown name",
  async (line) => {
    expect((await nl(line)).stderr).toMatch(/no (node|job)\b.*typo/);
  },
);

test.each(["ps -q", "ps -o jsonl", "inspect -q", "cancel --yes", "rm --yes", "signal"])(
  "nl %s --node leaves elements out, and names their array",
  async (line) => {
    const { stdout, stderr } = await nl(`${line} --node n1`);

    expect(stdout).toBe("");
    expect(stderr).toMatch(/leaves out array elements on n1.*--array \w{12}/);
  },
);

test("a filter collects the files and results of a repaired batch, each once", async () => {
  const run = 'echo "[9007199254740993, $((FIX))]" >out; [ "$FIX$NL_ARRAY_INDEX" != "$BAD" ]';
  const job = (name: string, BAD: string, more = {}) =>
    JSON.stringify({ name, run, env: { BAD }, artifacts: ["out"], result: "out", ...more });
  const lines = [job("ok", "-"), job("bad", ""), job("many", "1", { array: { count: 2 } })];
  await Bun.write(lab.path("jobs"), [...lines, '{"run": "true"}'].join("\n"));
  await nl("submit --jsonl -f jobs -l b=1 --wait");
  const completed = await rows("cp --ls -q -l b=1 --state completed");
  await nl("rerun --failed -l b=1 -e FIX=7 --wait");

  const [copied, flat, results, none] = await Promise.all([
    nl("cp -l b=1 all"),
    nl("cp -l b=1 --flat :out flat"),
    rows("result -l b=1"),
    nl("cp -l b=2 none"),
  ]);

  const fixOf = (path: string) => JSON.parse(readFileSync(lab.path("all", path, "out"), "utf8"))[1];
  expect(completed).toEqual(["ok/out", "many/0/out"]);
  expect([copied.code, flat.code, none.code]).toEqual([0, 8, 3]);
  expect(readdirSync(lab.path("all")).sort()).toEqual(["bad", "many", "ok"]);
  expect(["ok", "bad", "many/0", "many/1"].map(fixOf)).toEqual([0, 7, 0, 7]);
  expect(flat.stderr).toMatch(/jobs \w+ and \w+ both have flat.out/);
  expect(results.map((line) => line.replace(/.*"name":/, ""))).toEqual([
    '"ok","index":null,"result":[9007199254740993, 0]}',
    '"bad","index":null,"result":[9007199254740993, 7]}',
    '"many","index":0,"result":[9007199254740993, 0]}',
    '"many","index":1,"result":[9007199254740993, 7]}',
  ]);
  await nl("rm -l b=1 --yes");
});

test("the audit table has the reason of a drain", async () => {
  await nl("drain n1 --detach --message bad-memory");
  await nl("undrain n1");
  await until("both are audited", async () => /undrain/.test((await nl("audit tail")).stdout));

  expect((await nl("audit tail")).stdout).toContain("bad-memory");
});

test("a pause names the jobs that it waits for", async () => {
  const { stderr } = await nl("cluster pause --wait --timeout 5s");

  expect(stderr).toMatch(/waiting for 1 job: \w{12} \(busy\/0 1\)/);
});

test("each element that failed on a node is rerun once", async () => {
  expect(await rows("rerun --failed --node n1")).toHaveLength(3);
  expect(await rows("rerun --failed --node n1")).toEqual([]);
});

test("reruns of elements do not exceed the limit of their array", async () => {
  await nl("cluster resume");
  await nl("submit --name serial --array 1-2 --max-parallel 1 --wait -- ls /absent");

  for (const line of [
    "rerun --failed --node n1",
    "dlq retry --node n1",
    "rerun --failed --array serial",
  ]) {
    const { code, stdout, stderr } = await nl(`${line} --name serial`);

    expect({ code, stdout }).toEqual({ code: 1, stdout: "" });
    expect(stderr).toMatch(/--max-parallel 1\n.*nl rerun --failed \w{12}/);
  }
  expect(await rows("rerun --failed --node n1 --name serial -j 0")).toHaveLength(2);
});
