import { expect } from "bun:test";
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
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
    const upload = new OldUpload(cluster);
    await upload.expectUnchanged("n1");
    return upload;
  }

  /** A new upload also reaches the worker node, whatever its version is. */
  async expectUnchanged(serverId: string): Promise<void> {
    const { now } = this.#cluster;
    const server = ["--addr", now.addressOf(serverId)];
    await output(now, ["apply", ...server, "-f", "uploaded.yaml", "--dry-run", "--exit-code"]);
    const flags = [...server, "--driver", "process", "--require", "node=w1", "--upload", "large"];
    expect(await output(now, ["run", ...flags, "--", "sh", "-c", SCRIPT])).toMatch(/^one\n9000000/);
  }

  /** After an edit it is divided, and the release's client can still edit, run and rerun it. */
  async expectToContinue(): Promise<void> {
    const { lab, old, now } = this.#cluster;
    writeFileSync(lab.path("large", "note"), "two\n");
    await output(now, ["apply", "-f", "uploaded.yaml"]);

    const printed = await output(old, ["schedule", "get", "uploaded", "-o", "json"]);
    writeFileSync(lab.path("edited.json"), printed.replaceAll("cat note", "cat note note"));
    await output(old, ["apply", "-f", "edited.json"]);
    await output(old, ["schedule", "run", "uploaded"]);
    await output(old, ["wait", "uploaded"]);
    await output(old, ["rerun", "uploaded", "-e", "AGAIN=1", "--wait"]);

    expect(await output(old, ["logs", "uploaded"])).toMatch(/^two\ntwo\n9000000/);
    const [, hash] = /"upload": ?"([0-9a-f]{64})"/.exec(printed) ?? [];
    const stored = ["n1", "n2"].flatMap((id) => readdirSync(join(now.root, id, "uploads")));
    expect(hash).toBeString();
    expect(stored).not.toContain(`${hash}.tar`);
  }
}
