import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { chownSync, globSync, mkdirSync, rmSync, statfsSync } from "node:fs";
import { AS_OWNER } from "../disk/limited-home.ts";
import { run } from "../faults/loop-disk.ts";
import { isMissing } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";
import { EditLoop, type Job } from "../uploads/edit-loop.ts";
import { FILE_SYSTEMS } from "../uploads/file-systems.ts";
import { buildProbe } from "../uploads/project.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { isAlive, send } from "./harness/processes.ts";
import { installBinary } from "./harness/program.ts";
import { runNl } from "./harness/run-nl.ts";
import { until } from "./harness/until.ts";

/** See tests/uploads/README.md. */

type Variant = {
  readonly seed: number;
  readonly driver: "process" | "docker" | "plain";
  readonly fileSystem: keyof typeof FILE_SYSTEMS;
  readonly user: "root" | "nobody";
};

const MIB = 1024 * 1024;
const MIN_FREE_BYTES = 200 * MIB;
const NOBODY = 65_534;
const ROUNDS = runsTier("release") ? 8 : 3;
const USUAL: Variant = { seed: 1, driver: "process", fileSystem: "ext4", user: "nobody" };
const OTHERS: readonly Variant[] = [
  { seed: 2, driver: "docker", fileSystem: "ext4", user: "root" },
  { seed: 3, driver: "process", fileSystem: "btrfs", user: "root" },
  { seed: 4, driver: "process", fileSystem: "tmpfs", user: "nobody" },
  { seed: 5, driver: "plain", fileSystem: "ext4", user: "nobody" },
];

let lab: Lab;
let cluster: LocalCluster;
let loop: EditLoop;
/** The binary that `nl` runs, and the user that runs it. */
let program: readonly string[];
let asUser: readonly string[];
/** The elements of a map get their /work in warm sandboxes or reused containers. */
let isMap: boolean;

async function nl(words: readonly string[], more: Record<string, string> = {}): Promise<string> {
  const env = { ...cluster.env, NL_MIN_FREE: `${MIN_FREE_BYTES / MIB}MiB`, ...more };
  const options = { env, cwd: lab.directory, stdin: isMap ? "item\n".repeat(ROUNDS) : "" };
  const ran = await runNl(words, { ...options, program: [...asUser, ...program] });
  if (ran.code !== 0) throw new Error(`nl ${words[0]} exited with ${ran.code}: ${ran.stderr}`);
  return ran.stdout;
}

function runJob({ project, owner, script }: Job): Promise<string> {
  // Collecting artifacts moves files out of /work.
  const collect = ["--artifact", "data/*", "--outputs", "optional", "--accept", "stale-artifact"];
  const flags = loop.random.chance(30) ? collect : [];
  const command = ["--upload", project.path, "--", "sh", "-c", script];
  const words = isMap ? ["map", ...command, "{}"] : ["run", ...flags, ...command];
  const asBob = { NL_CERT: "bob/client.pem", NL_KEY: "bob/client-key.pem" };
  return nl(words, owner === "bob" ? asBob : {});
}

async function start({ seed, driver, fileSystem, user }: Variant): Promise<void> {
  mkdirSync(lab.path("disk"));
  FILE_SYSTEMS[fileSystem](lab.path("disk"));
  asUser = user === "root" ? [] : AS_OWNER;
  for (const name of user === "root" ? [] : ["disk", "home"])
    chownSync(lab.path(name), NOBODY, NOBODY);
  cluster = await LocalCluster.allocate(lab, "disk/nl");
  await nl(["up", "--nodes=1", `--driver=${driver}`, `--port-base=${cluster.portBase}`]);
  await nl(["certs", "issue", "--user", "bob", "--role", "admin", "--out", "bob"]);
  const project = { directory: lab.path("project"), probe: buildProbe(lab.directory) };
  const rootMode = driver === "plain" ? "700" : "755";
  loop = new EditLoop({ ...project, seed, rootMode, largeBytes: 9 * MIB, run: runJob });
}

/** Returns whether any job has reused a file. */
async function runRounds(count: number, other: Job["owner"] = "bob"): Promise<boolean> {
  const reuses: boolean[] = [];
  for (let i = 0; i < count; i++) reuses.push(await loop.round(i % 3 === 1 ? other : "alice"));
  return reuses.includes(true);
}

async function killHostDuringJob(): Promise<void> {
  const command = ["sh", "-c", "./probe map data/large; touch started; exec sleep 600"];
  const flags = ["--on-lost=fail", "-o", "name", "--upload", lab.path("project")];
  const id = (await nl(["submit", ...flags, "--", ...command])).trim();
  await until("the job has started", () => globSync(`${cluster.root}/**/started`).length > 0);
  const pid = cluster.taskHostPid("n1");
  send(pid, "SIGKILL");
  await until("another host runs", () => !isAlive(pid) && cluster.taskHostPid("n1"));
  // A container outlives its host. Any other job has failed, or is about to.
  await cluster.nl(["cancel", id]);
}

const hasUnpackedFiles = (): boolean => globSync(`${cluster.root}/**/probe`).length > 0;

const isUnable = isMissing("root", "sandbox", "gcc", "mkfs", "btrfs");

describe.skipIf(isUnable)("every job sees exactly its upload", () => {
  beforeEach(async () => {
    lab = new Lab();
    isMap = false;
    program = [lab.path("nl")];
    await installBinary(lab.path("nl"));
  });
  afterEach(() => lab.close());

  test.each([USUAL, ...(runsTier("release") ? OTHERS : [])])(
    "with $driver on $fileSystem as $user, also after a killed host and on a filling disk",
    async (variant) => {
      await start(variant);
      const isKept = variant.driver !== "plain" && variant.fileSystem !== "tmpfs";
      // Random damage and edits can leave nothing to reuse, so the first job changes nothing.
      await loop.check();
      // Only the node's owner may run jobs without a sandbox.
      expect(await runRounds(ROUNDS, variant.driver === "plain" ? "alice" : "bob")).toBe(isKept);

      isMap = true;
      await loop.round();
      isMap = false;

      await killHostDuringJob();
      await until("the files of the killed host are deleted", () => !hasUnpackedFiles());
      expect(await loop.round()).toBe(false);

      const { bavail, bsize } = statfsSync(cluster.root);
      run("fallocate", "-l", `${bavail * bsize - 1.9 * MIN_FREE_BYTES}`, lab.path("disk/other"));
      await until("the kept files are deleted", () => !hasUnpackedFiles());
      expect(await loop.round()).toBe(false);

      rmSync(lab.path("disk/other"));
      await loop.round();
      await nl(["down"]);
      await until("the stopped node has deleted them too", () => !hasUnpackedFiles());
    },
  );
});
