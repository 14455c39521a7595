import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { createHash, randomBytes } from "node:crypto";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { until } from "./harness/until.ts";

/** A secret reaches a job in a sandbox and is never written to disk. */

/** Where the process drivers keep secrets. */
const MEMORY_DIRECTORY = "/dev/shm";
const VALUE = randomBytes(24).toString("hex");

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
afterAll(() => lab.close());

describe.skipIf(isMissing("sandbox"))("a secret", () => {
  beforeAll(async () => {
    await cluster.up("--nodes", "1", "--driver", "process");
    const set = await cluster.nl(["secret", "set", "db"], { stdin: VALUE });
    expect(set.code).toBe(0);
  });

  test("reaches its job as a file and a variable, and is never in a cluster file", async () => {
    const show = 'sha256sum </run/secrets/db; printf %s "$DB" | sha256sum; sleep 600';
    const wanted = ["--secret", "db", "--secret", "db:DB"];
    const run = await cluster.nl(["run", "-d", ...wanted, "--", "sh", "-c", show]);
    const id = run.stdout.trim();
    const sum = `${createHash("sha256").update(VALUE).digest("hex")}  -\n`;
    await until(
      "both are shown",
      async () => (await cluster.nl(["logs", id])).stdout === sum + sum,
    );
    const saved = await cluster.nl(["snapshot", "save", lab.path("saved.snap"), "--no-secrets"]);

    expect(saved.code).toBe(0);
    expect(filesWith("/run/secrets/db", lab.directory)).not.toEqual([]);
    expect(filesWith(VALUE, lab.directory)).toEqual([]);
    expect(filesWith(Buffer.from(VALUE).toString("base64"), lab.directory)).toEqual([]);
    expect(filesWith(VALUE, MEMORY_DIRECTORY)).toHaveLength(1);
    await cluster.nl(["cancel", id]);
    await cluster.nl(["wait", id]);
    expect(filesWith(VALUE, MEMORY_DIRECTORY)).toEqual([]);
  });

  test("that was removed before the start fails its job with that reason", async () => {
    await cluster.nl(["drain", "n1"]);
    const run = await cluster.nl(["run", "-d", "--secret", "db", "--", "true"]);
    await cluster.nl(["secret", "rm", "db"]);
    await cluster.nl(["undrain", "n1"]);

    const waited = await cluster.nl(["wait", run.stdout.trim()]);
    const rejected = await cluster.nl(["run", "--secret", "db", "--", "true"]);

    expect(waited.stderr).toContain("secrets: secret db was removed");
    expect(rejected.stderr).toContain("secret db not found");
  });
});

/** Uses grep, which continues if a file is deleted during the search. */
function filesWith(text: string, directory: string): readonly string[] {
  const found = Bun.spawnSync(["grep", "-rlaF", "-D", "skip", "--", text, directory]);
  return found.stdout.toString().split("\n").filter(Boolean);
}
