import { expect } from "bun:test";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { value } from "../../../../engine/api/testing/live-cluster.ts";
import type { GrpcClient } from "../../../../engine/client/grpc-client.ts";
import { mintJobId } from "../../../../engine/model/ids.ts";
import { bunRandom } from "../../../../engine/node/bun-platform.ts";
import type { LocalCluster } from "../local-cluster.ts";
import { until } from "../until.ts";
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

const WITH_PATTERN = { run: DOWNLOAD, artifacts: ["*.csv"], resumes: true };
const WITH_OUTPUTS = { run: `${DOWNLOAD} && cp *.csv "$NL_OUTPUTS"`, outputs: "required" };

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
    await apply(cluster, cluster.old, WITH_PATTERN);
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
    const { now } = this.#cluster;
    const client = now.client([now.addressOf(serverId)]);
    const read = await readStored(client, this.#jobId);
    client.close();
    expect(read).toEqual(this.#stored);
    expect(sentFailing(this.#cluster)).toEqual(["firing"]);
  }

  /** After the change to `outputs`, a run has the file of the failed one too, and ends the alert. */
  async expectToContinue(): Promise<void> {
    const { now, lab, client } = this.#cluster;
    rmSync(lab.path(NAME, "interrupt"));
    await apply(this.#cluster, now, WITH_OUTPUTS);

    const jobId = await run(this.#cluster, "completed");

    await until("the end of the alert is sent", () => sentFailing(this.#cluster).length > 1);
    expect(sentFailing(this.#cluster)).toEqual(["firing", "resolved"]);
    expect(await readStored(client, jobId)).toMatchObject({ state: "completed", alerts: [] });
    expect(await output(now, ["cp", `${jobId}:first.csv`, "-"])).toBe("rows\n");
  }
}

async function apply(
  { lab, webhook }: OldCluster,
  program: LocalCluster,
  step: object,
): Promise<void> {
  const schedule = {
    cron: "@yearly",
    here: NAME,
    resources: { cpu: 0.1, memory: "256MiB" },
    ...step,
    accept: ["no-node"],
    alert: { failing: true },
    notify: { to: webhook.url(PATH), when: "failure" },
  };
  writeFileSync(lab.path(FILE), JSON.stringify({ schedules: { [NAME]: schedule } }));
  await output(program, ["apply", "--yes", "-f", FILE]);
}

/** The upgrade adds an alert about the pattern. */
const isFailing = ({ kind }: { readonly kind: string }): boolean => kind === "failing";

const sentFailing = ({ webhook }: OldCluster): readonly string[] =>
  webhook
    .alertsTo(PATH)
    .filter(isFailing)
    .map(({ state }) => state);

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
    alerts: alerts.filter(isFailing).map(({ kind, since }) => ({ kind, since })),
    attempts: attempts.map(({ files, limits }) => ({ files, limits })),
  };
}
