import { expect } from "bun:test";
import { writeFileSync } from "node:fs";
import { value } from "../../../../engine/api/testing/live-cluster.ts";
import type { OldCluster } from "./old-cluster.ts";
import { output } from "./old-pipelines.ts";

const NAME = "invoices";
const FILE = "invoices.json";
const OTHER_FILE = "other-invoices.json";

/** A schedule of release 2.0.0, which knows the file that defines it. */
export class OldDefiningFile {
  readonly #cluster: OldCluster;

  private constructor(cluster: OldCluster) {
    this.#cluster = cluster;
  }

  static async create(cluster: OldCluster): Promise<OldDefiningFile> {
    for (const file of [FILE, OTHER_FILE]) {
      const schedule = { every: "24h", driver: "plain", run: `echo ${file}` };
      writeFileSync(cluster.lab.path(file), JSON.stringify({ schedules: { [NAME]: schedule } }));
    }
    await output(cluster.old, ["apply", "--yes", "-f", FILE]);
    return new OldDefiningFile(cluster);
  }

  async expectUnchanged(serverId: string): Promise<void> {
    const { now } = this.#cluster;
    const client = now.client([now.addressOf(serverId)]);
    const { schedule } = value(await client.getSchedule(NAME));
    client.close();
    expect(schedule?.origin).toEndWith(`/${FILE}`);
  }

  async expectToContinue(): Promise<void> {
    const { now } = this.#cluster;

    const other = await now.nl(["apply", "--yes", "-f", OTHER_FILE]);

    expect(other.code).not.toBe(0);
    expect(other.stderr).toContain("--take-over");
    await output(now, ["apply", "--yes", "-f", FILE]);
  }
}
