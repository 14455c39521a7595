import { expect } from "bun:test";
import { writeFileSync } from "node:fs";
import { value } from "../../../../engine/api/testing/live-cluster.ts";
import type { GrpcClient } from "../../../../engine/client/grpc-client.ts";
import { ARTIFACT, type OldCluster } from "./old-cluster.ts";
import { output } from "./old-pipelines.ts";

type Pause = { readonly pausedAt: number | undefined; readonly pausedUntil: number | undefined };

const NAME = "ledger";
const FILE = "ledger.json";

/** A schedule of release 1.6.0 with `outputs`, whose pause has an end. */
export class OldTimedPause {
  readonly #cluster: OldCluster;
  readonly #stored: Pause;

  private constructor(cluster: OldCluster, stored: Pause) {
    this.#cluster = cluster;
    this.#stored = stored;
  }

  static async create(cluster: OldCluster): Promise<OldTimedPause> {
    const { old, lab, client } = cluster;
    const schedule = {
      every: "24h",
      driver: "process",
      resources: { cpu: 0.1 },
      outputs: "required",
      run: `echo balanced >"$NL_OUTPUTS/${ARTIFACT}"`,
    };
    writeFileSync(lab.path(FILE), JSON.stringify({ schedules: { [NAME]: schedule } }));
    await output(old, ["apply", "--yes", "-f", FILE]);
    await output(old, ["schedule", "pause", NAME, "--until", "2h"]);

    const stored = await readPause(client);
    expect(stored).toEqual({ pausedAt: expect.any(Number), pausedUntil: expect.any(Number) });
    return new OldTimedPause(cluster, stored);
  }

  async expectUnchanged(serverId: string): Promise<void> {
    const { now } = this.#cluster;
    const client = now.client([now.addressOf(serverId)]);
    const read = await readPause(client);
    client.close();
    expect(read).toEqual(this.#stored);
  }

  async expectToContinue(): Promise<void> {
    const { now, client } = this.#cluster;

    await output(now, ["schedule", "resume", NAME]);
    await output(now, ["schedule", "run", NAME, "--wait"]);

    expect((await readPause(client)).pausedUntil).toBeUndefined();
    expect(await output(now, ["cp", `${NAME}:${ARTIFACT}`, "-"])).toBe("balanced\n");
  }
}

async function readPause(client: GrpcClient): Promise<Pause> {
  const { pausedAt, pausedUntil } = value(await client.getSchedule(NAME)).schedule ?? {};
  return { pausedAt, pausedUntil };
}
