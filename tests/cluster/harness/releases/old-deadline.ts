import { expect } from "bun:test";
import { writeFileSync } from "node:fs";
import type { GrpcClient } from "../../../../engine/client/grpc-client.ts";
import { until } from "../until.ts";
import type { OldCluster } from "./old-cluster.ts";
import { output } from "./old-pipelines.ts";

type Alert = { readonly kind: string; readonly since: number; readonly detail: string };
type Deadline = { readonly doneBy: string | undefined; readonly alerts: readonly Alert[] };

const NAME = "stock";
const FILE = "stock.json";
const PATH = "/deadline";
const MINUTE_MILLIS = 60_000;
/** The only run is due this long before the deadline. */
const RUN_AHEAD_MILLIS = 1_000;
/** Doubled while the machine is too slow to apply the schedule before its run is due. */
const LEAD_MILLIS = { first: 3_000, max: 48_000 };

/** A `done_by` of release 1.3.0 that has passed without a success, so that its alert is active. */
export class OldDeadline {
  readonly #cluster: OldCluster;
  readonly #stored: Deadline;

  private constructor(cluster: OldCluster, stored: Deadline) {
    this.#cluster = cluster;
    this.#stored = stored;
  }

  /** Takes up to a minute, because a deadline is a whole minute of the real clock. */
  static async create(cluster: OldCluster): Promise<OldDeadline> {
    const deadline = await applyForNextMinute(cluster);
    const doneBy = timeOfDay(deadline);
    await Bun.sleep(deadline - Date.now());
    await cluster.webhook.receive(PATH, `not done by ${doneBy}`);

    const stored = await readDeadline(cluster.client);
    const detail = expect.stringContaining(`not done by ${doneBy} (UTC)`);
    expect(stored).toEqual({
      doneBy,
      alerts: [{ kind: "done_by", since: expect.any(Number), detail }],
    });
    return new OldDeadline(cluster, stored);
  }

  async expectUnchanged(serverId: string): Promise<void> {
    const { now } = this.#cluster;
    const client = now.client([now.addressOf(serverId)]);
    const read = await readDeadline(client);
    client.close();
    expect(read).toEqual(this.#stored);
  }

  /** A success ends the alert that the release began, and its receiver is notified. */
  async expectToContinue(): Promise<void> {
    const { now, lab, client, webhook } = this.#cluster;
    writeFileSync(lab.path("stock-arrived"), "");

    await output(now, ["schedule", "run", NAME, "--wait"]);

    await until("the deadline's alert has ended", async () => {
      return (await readDeadline(client)).alerts.length === 0;
    });
    expect(await webhook.receive(PATH, "a run succeeded")).toContain("done_by");
  }
}

/** Returns the time of the deadline. */
async function applyForNextMinute({ old, lab, client, webhook }: OldCluster): Promise<number> {
  for (let leadMillis = LEAD_MILLIS.first; ; leadMillis *= 2) {
    const deadline = Math.ceil((Date.now() + leadMillis) / MINUTE_MILLIS) * MINUTE_MILLIS;
    const runAt = deadline - RUN_AHEAD_MILLIS;
    const schedule = {
      at: new Date(runAt).toISOString().replace(/\.\d+/, ""),
      timezone: "UTC",
      alert: { done_by: timeOfDay(deadline) },
      notify: webhook.url(PATH),
      driver: "plain",
      resources: { cpu: 0.1 },
      run: `test -e ${lab.path("stock-arrived")}`,
    };
    writeFileSync(lab.path(FILE), JSON.stringify({ schedules: { [NAME]: schedule } }));
    const { code, stderr } = await old.nl(["apply", "--yes", "-f", FILE]);
    // A deadline ignores a run that was due before the schedule was stored.
    if (code === 0 && Date.now() < runAt) return deadline;
    if (leadMillis >= LEAD_MILLIS.max)
      throw new Error(`${NAME} was not applied in time: ${stderr}`);
    await client.removeSchedule(NAME);
  }
}

async function readDeadline(client: GrpcClient): Promise<Deadline> {
  const found = await client.getSchedule(NAME);
  if (!found.ok) throw new Error(`${NAME}: ${found.error.message}`);
  const { definition, alerts = [] } = found.value.schedule ?? {};
  return {
    doneBy: definition?.doneBy,
    alerts: alerts.map(({ kind, since, detail }) => ({ kind, since, detail })),
  };
}

const timeOfDay = (at: number): string => new Date(at).toISOString().slice(11, 16);
