import { expect } from "bun:test";
import { value } from "../../../../engine/api/testing/live-cluster.ts";
import type { GrpcClient } from "../../../../engine/client/grpc-client.ts";
import type { LocalCluster } from "../local-cluster.ts";
import { readAllOutput } from "../read-all-output.ts";
import type { OldCluster } from "./old-cluster.ts";
import { output } from "./old-pipelines.ts";

type Stored = Awaited<ReturnType<typeof readSchedule>>;

const NAME = "yearly";

/** A schedule with one run, as the first release with schedules stores it. */
export class OldSchedule {
  readonly #cluster: OldCluster;
  readonly #stored: Stored;

  private constructor(cluster: OldCluster, stored: Stored) {
    this.#cluster = cluster;
    this.#stored = stored;
  }

  static async create(cluster: OldCluster): Promise<OldSchedule> {
    const flags = ["--cron", "0 2 1 1 *", "--driver", "plain"];
    await output(cluster.old, ["schedule", "add", NAME, ...flags, "--", "echo", "new year"]);
    await expectToRun(cluster, cluster.old);
    const stored = await readSchedule(cluster.client);
    expect(stored.runs).toHaveLength(1);
    return new OldSchedule(cluster, stored);
  }

  expectUnchanged(): Promise<void> {
    return this.expectRestored(this.#cluster.now);
  }

  async expectToContinue(): Promise<void> {
    await expectToRun(this.#cluster, this.#cluster.now);
    expect((await readSchedule(this.#cluster.client)).runs).toHaveLength(2);
  }

  async expectRestored(program: LocalCluster): Promise<void> {
    expect(await readSchedule(program.client())).toEqual(this.#stored);
  }
}

async function expectToRun(cluster: OldCluster, program: LocalCluster): Promise<void> {
  const jobId = (await output(program, ["schedule", "run", NAME])).trim();
  expect(await cluster.wait(jobId)).toMatchObject({ state: "completed" });
  expect((await readAllOutput(cluster.client, jobId)).stdout).toBe("new year\n");
}

async function readSchedule(client: GrpcClient) {
  const { definition, history = [] } = value(await client.getSchedule(NAME)).schedule ?? {};
  const runs = history.map(({ instant, outcome }) => ({ instant, outcome }));
  return { cron: definition?.cron, runs };
}
