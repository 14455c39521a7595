import { afterAll, expect, test } from "bun:test";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Lab } from "../cluster/harness/lab.ts";
import { listAll } from "../cluster/harness/list-all.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import { MANUAL, runSteps, shellEnv, stepsOf } from "../cluster/harness/manual-page.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";

/** The script `batch.sh` of the manual, as it is printed there. */

const COUNT = runsTier("release") ? 200 : 20;
const MINUTE_MILLIS = 60_000;

const READ_LIMIT =
  "mib=$(($(cd /sys/fs/cgroup; cat memory.max memory/memory.limit_in_bytes 2>/dev/null || :) >> 20))";

const lab = new Lab();
afterAll(() => lab.close());

const numbers = Array.from({ length: COUNT }, (_, at) => at + 1);
const failsFirst = (number: number): boolean => number % 20 === 7;

/** A job that fails has already written its row and its file. Only the script's rerun has 512 MiB. */
const jobLine = (number: number): string =>
  JSON.stringify({
    name: `part-${number}`,
    run: `${READ_LIMIT}; echo row-${number}; echo ${number} $mib >out; sleep 1; [ $mib -ge ${failsFirst(number) ? 512 : 1} ]`,
    artifacts: ["out"],
  });

test.skipIf(isMissing("docker"))(
  "the script repairs and collects a batch of containers through a drain and the loss of the leader",
  async () => {
    const cluster = await LocalCluster.allocate(lab, "dev");
    await cluster.up("--nodes", "3");
    const client = cluster.client();
    const reaches = (share: number) =>
      until(
        `${share * 100} % of the jobs have completed`,
        async () =>
          (await listAll(client)).filter(({ state }) => state === "completed").length >=
          COUNT * share,
        10 * MINUTE_MILLIS,
      );
    writeFileSync(lab.path("parts.jsonl"), numbers.map(jobLine).join("\n"));
    const save = stepsOf(join(MANUAL, "scripting.md")).filter(({ command }) =>
      command.endsWith(">batch.sh"),
    );
    const start = { command: "sh batch.sh may parts.jsonl --image alpine", expected: [] };

    const script = runSteps([...save, start], { cwd: lab.directory, env: shellEnv(lab, cluster) });
    const disturb = async (): Promise<void> => {
      await reaches(0.2);
      const first = await cluster.leader();
      const drained = cluster.nodeIds.find((id) => id !== first) ?? "";
      expect((await cluster.nl(["drain", drained, "--detach"])).code).toBe(0);
      await reaches(0.4);
      const leader = await cluster.leader();
      await cluster.kill(leader);
      await reaches(0.7);
      cluster.startAgent(leader);
    };
    await Promise.all([script, disturb()]);

    const lines = (path: string) => readFileSync(lab.path(path), "utf8").trim().split("\n");
    const jobs = await listAll(client);
    expect(jobs.filter(({ state }) => state === "failed")).toHaveLength(COUNT / 20);
    expect(jobs).toHaveLength(COUNT + COUNT / 20);
    expect(lines("may.outcomes").map((line) => JSON.parse(line).state)).toEqual(
      numbers.map(() => "completed"),
    );
    expect(lines("may.log").map((line) => line.replace(/ +/, " "))).toEqual(
      numbers.map((number) => `part-${number} | row-${number}`),
    );
    expect(readdirSync(lab.path("may"))).toHaveLength(COUNT);
    expect(numbers.flatMap((number) => lines(`may/part-${number}/out`))).toEqual(
      numbers.map((number) => `${number} ${failsFirst(number) ? 512 : 256}`),
    );
  },
  30 * MINUTE_MILLIS,
);
