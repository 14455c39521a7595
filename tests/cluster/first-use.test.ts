import { afterAll, beforeAll, expect, test } from "bun:test";
import { symlinkSync } from "node:fs";
import { isMissing, processDriver } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
const nl = (...words: readonly string[]) => cluster.nl(words);
beforeAll(async () => {
  const { code, stderr } = await cluster.nl(
    ["up", "--nodes", "3", "--driver", processDriver(), "--port-base", `${cluster.portBase}`],
    { env: { NL_ARTIFACT_LIMIT: "1Mi" } },
  );
  expect(code, stderr).toBe(0);
});
afterAll(() => lab.close());

test.skipIf(isMissing("sandbox"))(
  "a job with a network has space in its home, unless it sets --tmp",
  async () => {
    const run = ["run", "--driver", "process", "--network", "host"];
    const fill = ["--", "sh", "-ec", 'echo "$HOME $PWD"; head -c 70000000 /dev/zero >~/package'];

    expect(await nl(...run, ...fill)).toMatchObject({ code: 0, stdout: "/tmp /tmp\n" });
    expect((await nl(...run, "--tmp", "8Mi", ...fill)).stderr).toContain("limited to 8Mi");
  },
);

test.skipIf(isMissing("sandbox"))(
  "a batch script keeps its own files although its upload exceeds the limit on artifacts",
  async () => {
    await Bun.write(lab.path("data/edited"), "");
    await Bun.write(lab.path("data/large"), "x".repeat(2 ** 21));
    await Bun.write(
      lab.path("job.sh"),
      "#!/bin/sh\necho new >out; echo changed >edited; touch -r large edited",
    );

    const id = (await nl("submit", "-q", "-f", "job.sh", "--upload", "data")).stdout.trim();

    expect(await nl("wait", id)).toMatchObject({ code: 0 });
    expect((await nl("inspect", id)).stdout).toContain("unchanged");
    expect(await nl("cp", `${id}:`, "kept/")).toMatchObject({ code: 0 });
    expect(await Bun.$`cat out edited`.cwd(lab.path("kept")).text()).toBe("new\nchanged\n");
  },
);

test("undraining several nodes succeeds if one of them was drained", async () => {
  await nl("drain", "n3");

  expect(await nl("undrain", "n2", "n3")).toMatchObject({ code: 0 });
  expect(await nl("undrain", "n2", "n3")).toMatchObject({ code: 4 });
});

test("a directory with a schema is applied, and an outward link and a pause are reported", async () => {
  await Bun.write(lab.path("files/s.yaml"), "schedules: {s: {every: 24h, run: x, upload: .}}");
  await Bun.write(lab.path("files/job.schema.json"), (await nl("schema", "job")).stdout);
  symlinkSync("../library", lab.path("files/library"));

  const applied = await nl("apply", "-f", lab.path("files"));
  await nl("cluster", "pause");

  expect(applied).toMatchObject({ code: 0, stderr: expect.stringContaining("library leads out") });
  expect((await nl("schedule", "ls")).stderr).toContain("the cluster is paused");
});
