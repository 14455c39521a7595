import { expect } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { findAgentPid } from "../../../../cmd/agent/agent-process.ts";
import { value } from "../../../../engine/api/testing/live-cluster.ts";
import { writeBootTools } from "../boot-tools.ts";
import type { LocalCluster } from "../local-cluster.ts";
import { argvOf } from "../processes.ts";
import { program as currentProgram } from "../program.ts";
import { readAllOutput } from "../read-all-output.ts";
import type { OldCluster } from "./old-cluster.ts";
import { output } from "./old-pipelines.ts";

const USER = "pia";
const DIRECTORY = "worker";
const WORKER_UP = ["worker", "up", "--dir", DIRECTORY];

/** A colleague's worker of release 1.4.0. She upgrades it only after the cluster's level has risen. */
export class OldPersonalWorker {
  readonly #cluster: OldCluster;
  readonly #nodeId: string;

  private constructor(cluster: OldCluster, nodeId: string) {
    this.#cluster = cluster;
    this.#nodeId = nodeId;
  }

  static async create(cluster: OldCluster): Promise<OldPersonalWorker> {
    const { old, lab } = cluster;
    await output(old, ["certs", "issue", "--user", USER, "--role", "submitter", "--out", USER]);
    mkdirSync(lab.path(USER, "home"));
    writeFileSync(lab.path(USER, "home", "note"), "hers\n");
    writeBootTools(lab.path(USER, "bin"));

    await asUser(cluster, old, [...WORKER_UP, "--yes"]);

    const [nodeId = ""] = await listWorkers(cluster);
    const worker = new OldPersonalWorker(cluster, nodeId);
    await worker.#expectToRun(old, "n1");
    return worker;
  }

  /** Her client and her worker are still those of the release. One before 1.6.0 is rejected. */
  async expectUnchanged(serverId: string): Promise<void> {
    expect(await listWorkers(this.#cluster)).toEqual([this.#nodeId]);
    if (!this.#cluster.isSupported) return;
    await this.#expectWorker(this.#cluster.oldProgram);
    await this.#expectToRun(this.#cluster.old, serverId);
  }

  /** The worker stays the same member, so it needs no new consent. */
  async expectToContinue(): Promise<void> {
    const { now } = this.#cluster;

    await asUser(this.#cluster, now, WORKER_UP);

    await this.#expectWorker(currentProgram());
    await this.#expectToRun(now, "n1");
  }

  async #expectWorker(nl: readonly string[]): Promise<void> {
    const pid = findAgentPid(this.#cluster.lab.path(USER, "home", DIRECTORY));
    expect(argvOf(pid ?? 0)[0]).toBe(nl[0]);
    expect(await listWorkers(this.#cluster)).toEqual([this.#nodeId]);
  }

  async #expectToRun(program: LocalCluster, serverId: string): Promise<void> {
    const cluster = this.#cluster;
    // The other servers follow, because a client skips one that is slow to accept its connection.
    const addresses = [...new Set([program.addressOf(serverId), ...program.addresses])];
    // A file, because --here cannot pass her environment before the feature level has risen.
    writeFileSync(cluster.lab.path(USER, "home", "job.yaml"), "{here: ., command: [cat, note]}");
    const words = ["submit", "--addr", addresses.join(), "-f", "job.yaml"];

    const jobId = (await asUser(cluster, program, words)).trim();

    expect(await cluster.wait(jobId)).toMatchObject({ state: "completed", nodeId: this.#nodeId });
    expect((await readAllOutput(cluster.client, jobId)).stdout).toBe("hers\n");
  }
}

/** In her home directory, with her certificate. */
async function asUser(
  { lab }: OldCluster,
  program: LocalCluster,
  words: readonly string[],
): Promise<string> {
  const home = lab.path(USER, "home");
  const env = {
    HOME: home,
    PATH: `${lab.path(USER, "bin")}:${lab.env["PATH"]}`,
    NL_CERT: lab.path(USER, "client.pem"),
    NL_KEY: lab.path(USER, "client-key.pem"),
  };
  const { code, stdout, stderr } = await program.nl(words, { env, cwd: home });
  expect(code, `nl ${words.join(" ")}\n${stderr}`).toBe(0);
  return stdout;
}

async function listWorkers({ client }: OldCluster): Promise<readonly string[]> {
  return value(await client.listNodes())
    .nodes.filter(({ owner }) => owner === `user/${USER}`)
    .map(({ id }) => id);
}
