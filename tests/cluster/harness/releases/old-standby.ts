import { expect } from "bun:test";
import { value } from "../../../../engine/api/testing/live-cluster.ts";
import { FEATURE_LEVEL } from "../../../../engine/model/feature-level.ts";
import { argvOf, send, withDescendants } from "../processes.ts";
import { program } from "../program.ts";
import { until } from "../until.ts";
import type { OldCluster } from "./old-cluster.ts";
import { output } from "./old-pipelines.ts";

const NAME = "spare";
/** A server counts as a second machine if it has another host and another process namespace. */
const HOST = "127.0.0.2";
const OWN_PROCESSES = ["unshare", "--map-current-user", "--pid", "--fork", "--mount-proc"];
const PORT_OFFSET = 7;
const ROLES = { n1: "voter", n2: "voter", n3: "voter", [NAME]: "standby" };

/** A server of release 1.4.0 on a second machine, where it gets no vote. */
export class OldStandby {
  readonly #cluster: OldCluster;
  readonly #flags: readonly string[];
  #process: Bun.Subprocess;

  private constructor(cluster: OldCluster, flags: readonly string[]) {
    this.#cluster = cluster;
    this.#flags = flags;
    this.#process = this.#start(cluster.oldProgram);
  }

  static async create(cluster: OldCluster): Promise<OldStandby> {
    const joining = await cluster.joinFlags("server", PORT_OFFSET, HOST);
    const standby = new OldStandby(cluster, [...joining, "--name", NAME]);
    await standby.#untilInSync(cluster.release.featureLevel);
    await until(`${NAME} has joined`, async () => (await readRoles(cluster))[NAME] !== "joining");
    await standby.expectUnchanged();
    return standby;
  }

  async expectUnchanged(): Promise<void> {
    expect(await readRoles(this.#cluster)).toEqual(ROLES);
  }

  async stop(): Promise<void> {
    // unshare passes no signal on, and exits with the agent.
    const agents = withDescendants([this.#process.pid]).filter((pid) => {
      return pid !== this.#process.pid && argvOf(pid).includes("agent");
    });
    for (const pid of agents) send(pid, "SIGTERM");
    await this.#process.exited;
  }

  start(): void {
    this.#process = this.#start(program());
  }

  /** It follows the log at the new level, and serves clients. */
  async expectToContinue(): Promise<void> {
    await this.#untilInSync(FEATURE_LEVEL);

    const table = await output(this.#cluster.now, ["cluster", "members", "--addr", this.#address]);

    expect(table).toMatch(new RegExp(`^${NAME} +\\d+ +standby `, "m"));
  }

  get #address(): string {
    return `${HOST}:${this.#cluster.old.portBase + PORT_OFFSET}`;
  }

  #start(nl: readonly string[]): Bun.Subprocess {
    return this.#cluster.startNode(NAME, [...OWN_PROCESSES, ...nl, "agent", ...this.#flags]);
  }

  async #untilInSync(featureLevel: number): Promise<void> {
    const cluster = this.#cluster;
    const { commitIndex } = value(await cluster.client.getStatus());
    await until(`${NAME} is in sync at level ${featureLevel}`, async () => {
      const status = await cluster.status(NAME, this.#address);
      if (status === null) throw new Error(await Bun.file(cluster.lab.path(`${NAME}.log`)).text());
      return status.featureLevel === featureLevel && status.appliedIndex >= commitIndex;
    });
  }
}

/** Of each server, as the leader lists them. */
async function readRoles({ client }: OldCluster): Promise<Readonly<Record<string, string>>> {
  const servers = value(await client.listMembers()).members.filter(({ seat }) => seat !== "none");
  return Object.fromEntries(
    servers.map(({ nodeId, role, standby }) => [
      nodeId,
      standby ? "standby" : role.replace("leader", "voter"),
    ]),
  );
}
