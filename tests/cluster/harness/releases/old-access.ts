import { expect } from "bun:test";
import { writeFileSync } from "node:fs";
import type { LocalCluster } from "../local-cluster.ts";
import { until } from "../until.ts";
import type { OldCluster } from "./old-cluster.ts";
import { output } from "./old-pipelines.ts";

const SECRET = "db-password";
const VALUE = "open sesame";

/** A secret, and the token of another user. */
export class OldAccess {
  readonly #cluster: OldCluster;
  readonly #token: string;

  private constructor(cluster: OldCluster, token: string) {
    this.#cluster = cluster;
    this.#token = token;
  }

  static async create(cluster: OldCluster): Promise<OldAccess> {
    const { old, lab } = cluster;
    writeFileSync(lab.path(SECRET), VALUE);
    await output(old, ["secret", "set", SECRET, lab.path(SECRET)]);
    const token = await output(old, ["token", "create", "--user", "ci", "--role", "submitter"]);
    return new OldAccess(cluster, token.trim());
  }

  async expectUnchanged(serverId: string): Promise<void> {
    const { webAddress } = await until("it responds", () => this.#cluster.status(serverId));
    const headers = { authorization: `Bearer ${this.#token}` };
    const response = await fetch(`${webAddress}/v1/whoami`, { headers });
    expect(await response.json()).toMatchObject({ user: "ci", role: "submitter" });
  }

  expectToContinue(): Promise<void> {
    return this.expectRestored(this.#cluster.now);
  }

  async expectRestored(program: LocalCluster): Promise<void> {
    const flags = ["--driver", "plain", "--require", "node=n1", "--secret", `${SECRET}:GIVEN`];
    await output(program, ["run", ...flags, "--", "sh", "-c", `test "$GIVEN" = "${VALUE}"`]);
  }
}
