import { expect } from "bun:test";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { value } from "../../../../engine/api/testing/live-cluster.ts";
import type { GrpcClient } from "../../../../engine/client/grpc-client.ts";
import { mintJobId } from "../../../../engine/model/ids.ts";
import { bunRandom } from "../../../../engine/node/bun-platform.ts";
import type { OldCluster } from "./old-cluster.ts";
import { output } from "./old-pipelines.ts";

type Stored = Awaited<ReturnType<typeof readStored>>;

const NAME = "mirror";
const FILE = "mirror.json";
const PATH = "/mirror";

/** It skips an existing file. The file `interrupt` fails it between its two files. */
const DOWNLOAD = [
  "test -e first.csv || echo rows >first.csv",
  "test ! -e interrupt",
  "echo rows >second.csv",
].join(" && ");

/**
 * A step of release 1.5.0 with `resumes`, whose run has failed after one file. Its attempt has a
 * report on files and limits, and its schedule has an incident and an accepted warning.
 */
export class OldResumedStep {
  readonly #cluster: OldCluster;
  readonly #jobId: string;
  readonly #stored: Stored;

  private constructor(cluster: OldCluster, jobId: string, stored: Stored) {
    this.#cluster = cluster;
    this.#jobId = jobId;
    this.#stored = stored;
  }

  static async create(cluster: OldCluster): Promise<OldResumedStep> {
    const { lab, client, webhook } = cluster;
    mkdirSync(lab.path(NAME));
    writeFileSync(lab.path(NAME, "interrupt"), "");
    await applyWithRelease(cluster);
    const jobId = await run(cluster, "failed");
    await webhook.receive(PATH, "failing");

    const stored = await readStored(client, jobId);
    expect(stored).toMatchObject({
      state: "failed",
      accept: "no-node",
      alerts: [{ kind: "failing" }],
      attempts: [
        { files: { counts: [{ writtenCount: 1 }] }, limits: { memory: expect.any(String) } },
      ],
    });
    return new OldResumedStep(cluster, jobId, stored);
  }

  async expectUnchanged(serverId: string): Promise<void> {
    const { now, webhook } = this.#cluster;
    const client = now.client([now.addressOf(serverId)]);
    const read = await readStored(client, this.#jobId);
    client.close();
    expect(read).toEqual(this.#stored);
    expect(webhook.messagesTo(PATH)).toHaveLength(1);
  }

  /** The next run passes on the file of the failed one too, and ends the alert. */
  async expectToContinue(): Promise<void> {
    const { lab, client, webhook } = this.#cluster;
    rmSync(lab.path(NAME, "interrupt"));

    const jobId = await run(this.#cluster, "completed");

    await webhook.receive(PATH, "resolved");
    expect(await readStored(client, jobId)).toMatchObject({
      state: "completed",
      alerts: [],
      attempts: [{ files: { counts: [{ storedCount: 2, writtenCount: 1, leftoverCount: 1 }] } }],
    });
  }
}

async function applyWithRelease({ old, lab, webhook }: OldCluster): Promise<void> {
  const schedule = {
    cron: "@yearly",
    here: NAME,
    resources: { cpu: 0.1, memory: "256MiB" },
    run: DOWNLOAD,
    artifacts: ["*.csv"],
    resumes: true,
    accept: ["no-node"],
    alert: { failing: true },
    notify: { to: webhook.url(PATH), when: "failure" },
  };
  writeFileSync(lab.path(FILE), JSON.stringify({ schedules: { [NAME]: schedule } }));
  await output(old, ["apply", "--yes", "-f", FILE]);
}

async function run(cluster: OldCluster, expected: string): Promise<string> {
  const jobId = mintJobId((n) => bunRandom().below(n));
  value(await cluster.client.runSchedule(NAME, jobId));
  const { state, detail } = await cluster.wait(jobId);
  expect<string>(state, detail).toBe(expected);
  return jobId;
}

async function readStored(client: GrpcClient, jobId: string) {
  const { state, definition, alerts = [] } = value(await client.getSchedule(NAME)).schedule ?? {};
  const { attempts = [] } = value(await client.getJob(jobId)).job ?? {};
  return {
    state,
    accept: definition?.accept,
    alerts: alerts.map(({ kind, since }) => ({ kind, since })),
    attempts: attempts.map(({ files, limits }) => ({ files, limits })),
  };
}
