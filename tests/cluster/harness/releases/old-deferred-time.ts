import { expect } from "bun:test";
import { writeFileSync } from "node:fs";
import { value } from "../../../../engine/api/testing/live-cluster.ts";
import type { GrpcClient } from "../../../../engine/client/grpc-client.ts";
import { program } from "../program.ts";
import { until } from "../until.ts";
import type { OldCluster } from "./old-cluster.ts";
import { output } from "./old-pipelines.ts";

const NAME = "laptop";
const FILE = "laptop.json";
const PORT_OFFSET = 8;

/** A schedule of release 1.5.0 whose only node is drained, so that its newest time is deferred. */
export class OldDeferredTime {
  readonly #cluster: OldCluster;
  readonly #flags: readonly string[];
  readonly #process: Bun.Subprocess;

  private constructor(cluster: OldCluster, flags: readonly string[]) {
    this.#cluster = cluster;
    this.#flags = flags;
    this.#process = cluster.startNode(NAME, [...cluster.oldProgram, "agent", ...flags]);
  }

  static async create(cluster: OldCluster): Promise<OldDeferredTime> {
    const { old, lab, client } = cluster;
    const joining = await cluster.joinFlags("worker", PORT_OFFSET);
    const work = new OldDeferredTime(cluster, [...joining, "--name", NAME, "--driver", "plain"]);
    await until(`${NAME} has registered`, async () =>
      value(await client.listNodes()).nodes.some(
        ({ id, drivers }) => id === NAME && drivers.length > 0,
      ),
    );
    await output(old, ["drain", NAME]);
    const schedule = { every: "5s", driver: "plain", require: [`node=${NAME}`], run: "true" };
    writeFileSync(lab.path(FILE), JSON.stringify({ schedules: { [NAME]: schedule } }));
    await output(old, ["apply", "--yes", "-f", FILE]);
    await until("a time is deferred", async () => (await readTimes(client)).deferred > 0);
    return work;
  }

  async expectUnchanged(serverId: string): Promise<void> {
    const { now } = this.#cluster;
    const client = now.client([now.addressOf(serverId)]);
    // A new time joins the queue before `catch_up` drops the one before it.
    await until("only one time is deferred", async () => (await readTimes(client)).deferred === 1);
    const { started } = await readTimes(client);
    client.close();
    expect(started).toEqual([]);
  }

  async stop(): Promise<void> {
    this.#process.kill("SIGTERM");
    await this.#process.exited;
  }

  start(): void {
    this.#cluster.startNode(NAME, program("agent", ...this.#flags));
  }

  /** The absence ends when the node returns. */
  async expectToContinue(): Promise<void> {
    const { now, client } = this.#cluster;

    await output(now, ["undrain", NAME]);

    await until("a run has completed", async () =>
      (await readTimes(client)).started.includes("completed"),
    );
    await output(now, ["schedule", "pause", NAME]);
  }
}

async function readTimes(client: GrpcClient) {
  const { waiting = [], history = [] } = value(await client.getSchedule(NAME)).schedule ?? {};
  const started = history.filter(({ outcome }) => outcome === "started");
  return { deferred: waiting.length, started: started.map(({ state }) => state) };
}
