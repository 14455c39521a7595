import { expect } from "bun:test";
import { globSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { value } from "../../../../engine/api/testing/live-cluster.ts";
import type { GrpcClient } from "../../../../engine/client/grpc-client.ts";
import { readAllOutput } from "../read-all-output.ts";
import { expectApplied } from "./expect-applied.ts";
import type { OldCluster } from "./old-cluster.ts";
import { output } from "./old-pipelines.ts";

type Stored = Awaited<ReturnType<typeof readSchedule>>;

const NAME = "model";
const FILE = "model.json";
/** Enough for the directory to be divided. */
const BYTES = 9_000_000;

/** What a job prints if it has the command and the files of one version. */
const printed = (version: string): string => `command ${version}\nfile ${version}\n${BYTES}\n`;

/** A schedule of release 1.4.0 with a divided upload, and a recorded edit of its files and command. */
export class OldEditedUpload {
  readonly #cluster: OldCluster;
  readonly #stored: Stored;
  /** Ran after the edit. */
  readonly #jobId: string;

  private constructor(cluster: OldCluster, stored: Stored, jobId: string) {
    this.#cluster = cluster;
    this.#stored = stored;
    this.#jobId = jobId;
  }

  static async create(cluster: OldCluster): Promise<OldEditedUpload> {
    const { old, lab, client } = cluster;
    mkdirSync(lab.path(NAME));
    writeFileSync(lab.path(NAME, "data"), Buffer.alloc(BYTES));
    await applyWithRelease(cluster, "one");
    await applyWithRelease(cluster, "two");
    const jobId = (await output(old, ["schedule", "run", NAME])).trim();

    expect(await outputOf(cluster, jobId)).toBe(printed("two"));
    const stored = await readSchedule(client);
    expect(stored.changes).toMatchObject([{ number: 1, kind: "changed", obstacle: "" }]);
    const uploads = [stored.changes[0]?.upload, stored.upload];
    expect(new Set(uploads).size).toBe(2);
    for (const hash of uploads) expectDivided(cluster, hash);
    return new OldEditedUpload(cluster, stored, jobId);
  }

  async expectUnchanged(serverId: string): Promise<void> {
    const { now } = this.#cluster;
    const client = now.client([now.addressOf(serverId)]);
    const read = await readSchedule(client);
    client.close();
    expect(read).toEqual(this.#stored);
  }

  /** This version divides the files alike. The rerun and the undo then use only stored archives. */
  async expectToContinue(): Promise<void> {
    const { now, lab, client } = this.#cluster;
    await expectApplied(now, FILE);
    rmSync(lab.path(NAME), { recursive: true });

    const rerunId = (await output(now, ["rerun", this.#jobId, "-o", "name"])).trim();
    expect(await outputOf(this.#cluster, rerunId)).toBe(printed("two"));

    await output(now, ["schedule", "undo", NAME, "--yes"]);
    const jobId = (await output(now, ["schedule", "run", NAME])).trim();
    expect(await outputOf(this.#cluster, jobId)).toBe(printed("one"));
    const { changes } = await readSchedule(client);
    expect(changes.map(({ number }) => number)).toEqual([1, 2]);
  }
}

async function applyWithRelease({ old, lab }: OldCluster, version: string): Promise<void> {
  const schedule = {
    cron: "@yearly",
    paused: true,
    driver: "process",
    resources: { cpu: 0.1 },
    upload: NAME,
    run: `echo command ${version}; cat note; wc -c <data`,
  };
  writeFileSync(lab.path(NAME, "note"), `file ${version}\n`);
  writeFileSync(lab.path(FILE), JSON.stringify({ schedules: { [NAME]: schedule } }));
  await output(old, ["apply", "--yes", "-f", FILE]);
}

async function outputOf(cluster: OldCluster, jobId: string): Promise<string> {
  const { state, detail } = await cluster.wait(jobId);
  expect(state, detail).toBe("completed");
  return (await readAllOutput(cluster.client, jobId)).stdout;
}

/** The hash of a divided upload names a list, so no node has an archive of that name. */
function expectDivided({ now }: OldCluster, hash = ""): void {
  const archives = globSync("*/uploads/*.tar", { cwd: now.root }).join();
  expect(hash).toMatch(/^[0-9a-f]{64}$/);
  expect(archives).not.toBeEmpty();
  expect(archives).not.toContain(hash);
}

async function readSchedule(client: GrpcClient) {
  const { schedule, changes } = value(await client.getScheduleChanges(NAME));
  const uploadOf = (one: typeof schedule) => one?.definition?.jobs[0]?.spec?.upload;
  return {
    upload: uploadOf(schedule),
    changes: (changes?.items ?? []).map(({ number, at, by, kind, obstacle, before }) => ({
      ...{ number, at, by, kind, obstacle },
      upload: uploadOf(before),
    })),
  };
}
