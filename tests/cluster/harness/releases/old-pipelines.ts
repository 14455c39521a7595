import { expect } from "bun:test";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { z } from "zod";
import type { LocalCluster } from "../local-cluster.ts";
import { until } from "../until.ts";
import type { OldCluster } from "./old-cluster.ts";

/** `NL_JOB_ID` gives each run its own result. A step fails until its file in `$GATES` exists. */
const flows = (directory: string) => ({
  repaired: {
    part: {
      run: 'test $NL_ARRAY_INDEX != 1 -o -e $GATES/part; echo "\\"$NL_JOB_ID\\""',
      array: 3,
    },
    merge: { run: "test -e $GATES/open; echo $NL_RESULT_PART", after: "part" },
  },
  gated: {
    plan: { run: "echo 7" },
    deploy: { run: "echo $NL_RESULT_PLAN", after: "plan", approve: "Deploy?" },
  },
  defaults: { driver: "plain", env: { GATES: directory }, result: { from: "stdout" } },
});

/** Enough output in small blobs for a node to start a bundle. */
const BUNDLED = { count: 40, script: "head -c 9000 /dev/urandom | base64" };

/**
 * Doubled while the machine is too slow to apply a schedule before its time. The first is far above
 * the time of a slow `nl apply`, because a time that passes during the edit is not inherited.
 */
const SCHEDULED_IN_MILLIS = { first: 8_000, max: 64_000 };
const DAY_MILLIS = 86_400_000;

const flowRecord = z.object({ id: z.string(), state: z.string() });

/**
 * What release 1.0.0 added to the stored data, in the middle of its use: a partly repaired flow,
 * bundled output, a waiting approval, and a run that waits for another schedule.
 */
export class OldPipelines {
  readonly #cluster: OldCluster;
  readonly #directory: string;
  #stored: unknown;

  private constructor(cluster: OldCluster) {
    this.#cluster = cluster;
    this.#directory = cluster.lab.path("pipelines");
  }

  static async create(cluster: OldCluster): Promise<OldPipelines> {
    const pipelines = new OldPipelines(cluster);
    await pipelines.#create();
    return pipelines;
  }

  /** Only an upgraded server looks up names for this version's CLI. */
  async expectUnchanged(serverId: string): Promise<void> {
    const { now } = this.#cluster;
    expect(await this.#read(now, { NL_ADDR: now.addressOf(serverId) })).toEqual(
      this.#stored as never,
    );
  }

  /** Resumes, approves and releases with this version, and then deletes the flow with its reruns. */
  async expectToContinue(): Promise<void> {
    const { now } = this.#cluster;
    this.#open("open");
    // Only an id chooses the results of a flow that has failed.
    const { id } = JSON.parse(await output(now, ["flow", "show", "repaired", "-o", "json"]));
    const parts = await Promise.all(
      [0, 1, 2].map((at) => output(now, ["result", "--flow", id, `part/${at}`])),
    );

    await output(now, ["flow", "rerun", "--failed", "--wait", "repaired"]);
    await output(now, ["approve", "--flow", "gated", "--yes"]);
    await output(now, ["flow", "wait", "gated"]);
    await output(now, ["rerun", "--failed", "--name", "load", "--yes"]);

    const merged = await output(now, ["result", "--flow", "repaired", "merge"]);
    expect(JSON.parse(merged)).toEqual(parts.map((part) => JSON.parse(part)));
    expect(await output(now, ["result", "--flow", "gated", "deploy"])).toBe("7\n");
    await until("the waiting run has completed", async () => {
      return (await output(now, ["schedule", "history", "report"])).includes("completed");
    });
    await output(now, ["rm", "--flow", "repaired", "--yes"]);
    expect(await output(now, ["ps", "--all", "--flow", "repaired", "-q"])).toBe("");
  }

  async #create(): Promise<void> {
    const { old, lab, release } = this.#cluster;
    mkdirSync(this.#directory);
    const { defaults, repaired, gated } = flows(this.#directory);
    const save = (name: string, document: object): string => {
      writeFileSync(lab.path(name), JSON.stringify(document));
      return name;
    };

    await scheduleSoon(old, (at) => {
      const load = { ...defaults, at, run: "test -e $GATES/open; echo 1" };
      const report = { needs: ["load"], driver: "plain", run: "true" };
      return save("c.json", { schedules: { load, report } });
    });

    await old.nl([
      "flow",
      "run",
      "--wait",
      save("a.json", { name: "repaired", defaults, jobs: repaired }),
    ]);
    this.#open("part");
    await old.nl(["flow", "rerun", "--failed", "--wait", "repaired"]);
    const rerun = await old.nl([
      "rerun",
      "--flow",
      "repaired",
      "--name",
      "part",
      "--wait",
      "--yes",
    ]);
    // Since 2.0.0, the exit code says that the rest of the flow has not completed.
    expect(rerun.code, rerun.stderr).toBe(release.featureLevel < 15 ? 0 : 1);

    await output(old, ["flow", "run", save("b.json", { name: "gated", defaults, jobs: gated })]);
    await output(old, ["wait", "--flow", "gated", "--name", "plan"]);

    const array = ["--array", `${BUNDLED.count}`, "--require", "node=n1", "--name", "bundled"];
    await output(old, [
      "submit",
      "--wait",
      "--driver",
      "plain",
      ...array,
      "--",
      "sh",
      "-c",
      BUNDLED.script,
    ]);
    await until("n1 has a bundle", () =>
      readdirSync(`${old.root}/n1`, { recursive: true }).some((path) =>
        /bundles?\/./.test(`${path}`),
      ),
    );

    await until("a run waits for one that failed", async () => {
      return (await old.nl(["explain", "report"])).stdout.includes("which failed");
    });
    this.#stored = await this.#read(old);
    expect(this.#stored).toMatchObject({ states: ["failed", "running"] });
  }

  async #read(cluster: LocalCluster, env: Record<string, string> = {}) {
    const state = async (name: string): Promise<string> => {
      const { stdout, stderr } = await cluster.nl(["flow", "show", name, "-o", "json"], { env });
      expect(stdout, stderr).not.toBe("");
      return flowRecord.parse(JSON.parse(stdout)).state;
    };
    const [repaired, gated, parts, bundled, waiting] = await Promise.all([
      state("repaired"),
      state("gated"),
      output(cluster, ["logs", "--flow", "repaired", "--name", "part"], env),
      output(cluster, ["logs", "--name", "bundled"], env),
      cluster.nl(["explain", "report"], { env }),
    ]);
    const lines = (text: string): readonly string[] => text.split("\n").toSorted();
    const isWaiting = waiting.stdout.includes("which failed");
    return { states: [repaired, gated], parts: lines(parts), bundled: lines(bundled), isWaiting };
  }

  #open(name: string): void {
    writeFileSync(`${this.#directory}/${name}`, "");
  }
}

/** The schedules first get a distant time, so that all of them exist when it is brought forward. */
async function scheduleSoon(cluster: LocalCluster, saveFor: (at: string) => string): Promise<void> {
  const applyIn = (millis: number): readonly string[] => {
    const at = new Date(Date.now() + millis).toISOString().replace(/\.\d+/, "");
    return ["apply", "--yes", "-f", saveFor(at)];
  };
  await output(cluster, applyIn(DAY_MILLIS));
  for (let millis = SCHEDULED_IN_MILLIS.first; millis < SCHEDULED_IN_MILLIS.max; millis *= 2) {
    if ((await cluster.nl(applyIn(millis))).code === 0) return;
  }
  await output(cluster, applyIn(SCHEDULED_IN_MILLIS.max));
}

export async function output(
  cluster: LocalCluster,
  words: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<string> {
  const { code, stdout, stderr } = await cluster.nl(words, { env });
  if (code !== 0) throw new Error(`nl ${words.join(" ")} exited with ${code}: ${stderr}`);
  return stdout;
}
