import { expect } from "bun:test";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expectApplied } from "./expect-applied.ts";
import type { OldCluster } from "./old-cluster.ts";
import { output } from "./old-pipelines.ts";

const BYTES = 9_000_000;
const SCRIPT = "cat note; wc -c <data";
const FILE = `schedules:
  uploaded: {cron: "@yearly", driver: process, upload: large, run: "${SCRIPT}"}
`;

/** A schedule whose directory a release stored as one archive, and this version would divide. */
export class OldUpload {
  readonly #cluster: OldCluster;

  private constructor(cluster: OldCluster) {
    this.#cluster = cluster;
  }

  static async create(cluster: OldCluster): Promise<OldUpload> {
    const { lab, old } = cluster;
    mkdirSync(lab.path("large"));
    writeFileSync(lab.path("large", "data"), Buffer.alloc(BYTES));
    writeFileSync(lab.path("large", "note"), "one\n");
    writeFileSync(lab.path("uploaded.yaml"), FILE);
    await output(old, ["apply", "-f", "uploaded.yaml"]);
    return new OldUpload(cluster);
  }

  /** A new upload also reaches the worker node. */
  async expectUnchanged(serverId: string): Promise<void> {
    const { now } = this.#cluster;
    const server = ["--addr", now.addressOf(serverId)];
    await expectApplied(now, "uploaded.yaml", server);
    const flags = [...server, "--driver", "process", "--require", "node=w1", "--upload", "large"];
    expect(await output(now, ["run", ...flags, "--", "sh", "-c", SCRIPT])).toMatch(/^one\n9000000/);
  }

  /** After an edit it is divided, and its stored definition can be edited, run and rerun. */
  async expectToContinue(): Promise<void> {
    const { lab, now } = this.#cluster;
    writeFileSync(lab.path("large", "note"), "two\n");
    await output(now, ["apply", "-f", "uploaded.yaml"]);

    const printed = await output(now, ["schedule", "get", "uploaded", "-o", "json"]);
    writeFileSync(lab.path("edited.json"), printed.replaceAll("cat note", "cat note note"));
    await output(now, ["apply", "-f", "edited.json", "--take-over"]);
    await output(now, ["schedule", "run", "uploaded"]);
    await output(now, ["wait", "uploaded"]);
    await output(now, ["rerun", "uploaded", "--wait"]);

    expect(await output(now, ["logs", "uploaded"])).toMatch(/^two\ntwo\n9000000/);
    const [, hash] = /"upload": ?"([0-9a-f]{64})"/.exec(printed) ?? [];
    const stored = ["n1", "n2"].flatMap((id) => readdirSync(join(now.root, id, "uploads")));
    expect(hash).toBeString();
    expect(stored).not.toContain(`${hash}.tar`);
  }
}
