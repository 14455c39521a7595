import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { until } from "./harness/until.ts";

/** A node without any sandbox runs pipelines, with a private directory in the role of /work. */

const lab = new Lab();
afterAll(() => lab.close());
const cluster = await LocalCluster.allocate(lab, "dev");
const upload = ["--upload", lab.path("source")];

beforeAll(async () => {
  await cluster.up("--nodes", "1", "--driver", "plain");
  mkdirSync(lab.path("source"));
  writeFileSync(lab.path("source", "a.txt"), "uploaded\n");
});

test("a step gets its upload, and the artifacts and the result of its dependency", async () => {
  const file = lab.path("report.yaml");
  const fetch = { run: "seq 100 >rows; echo 7 >n", artifacts: ["rows"], result: "n" };
  const run = "echo $(wc -l <fetch/rows) $NL_RESULT_FETCH $(cat a.txt)";
  const jobs = { fetch, count: { run, after: "fetch", upload: "source" } };
  writeFileSync(file, JSON.stringify({ name: "report", jobs }));

  const flow = await cluster.nl(["flow", "run", "--wait", file]);
  const logs = await cluster.nl(["logs", "--flow", "report", "--name", "count"]);

  expect(flow).toMatchObject({ code: 0 });
  expect(logs.stdout).toBe("100 7 uploaded\n");
});

test("collecting a repaired batch again replaces the files of its failed jobs", async () => {
  const [flag, out] = [lab.path("repaired"), lab.path("collected")];
  const run = `cd "$NL_OUTPUTS"; echo 1 >rows; test -e ${flag} || { touch part edited; exit 1; }`;
  const lines = [{ run: 'echo 1 >"$NL_OUTPUTS"/rows' }, { run }, { run, array: 1 }];
  const stdin = lines.map((one) => JSON.stringify({ ...one, outputs: "required" })).join("\n");
  const nl = (line: string) => cluster.nl(line.split(" "), { stdin });
  const [, bad, array] = (await nl("submit --jsonl -l b=1 --wait")).stdout.split("\n");
  for (const state of ["completed", "failed"]) await nl(`cp -l b=1 --state ${state} ${out}`);
  writeFileSync(`${out}/${bad}/edited`, "mine");
  writeFileSync(flag, "");

  await nl("rerun --failed -l b=1 --wait");
  const again = await nl(`cp -l b=1 ${out}`);

  const files = readdirSync(out, { recursive: true }).filter((path) => /\/\D/.test(`${path}`));
  expect(again).toMatchObject({ code: 0 });
  expect(files.sort()).toEqual(
    ["echo/rows", `${bad}/edited`, `${bad}/rows`, `${array}/0/rows`].sort(),
  );
});

test("each element has a private directory until it ends", async () => {
  const script = 'rm a.txt && test -O . && test "$(stat -c %a .)" = 700 && pwd';
  const words = ["map", ...upload, "--", "sh", "-c", script, "{}"];

  const map = await cluster.nl(words, { stdin: "1\n2\n3\n4\n5\n" });

  const directories = [...new Set(map.stdout.trim().split("\n"))];
  expect(map).toMatchObject({ code: 0 });
  expect(directories).toHaveLength(5);
  await until("the directories are removed", async () => !directories.some(existsSync));
});

test("a workdir below /work is in the private directory", async () => {
  const flags = [...upload, "--workdir", "/work/new/sub", "--artifact", "b.txt"];

  const ran = await cluster.nl(["run", ...flags, "--", "cp", "../../a.txt", "b.txt"]);

  expect(ran).toMatchObject({ code: 0, stderr: expect.not.stringContaining("no files match") });
});
