import { expect } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { value } from "../../../../engine/api/testing/live-cluster.ts";
import type { GrpcClient } from "../../../../engine/client/grpc-client.ts";
import { mintJobId } from "../../../../engine/model/ids.ts";
import { bunRandom } from "../../../../engine/node/bun-platform.ts";
import type { LocalCluster } from "../local-cluster.ts";
import { until } from "../until.ts";
import type { OldCluster } from "./old-cluster.ts";
import { output } from "./old-pipelines.ts";

type Stored = Awaited<ReturnType<typeof readSchedule>>;

const NAME = "prices";
const FILE = "prices.json";
const PATH = "/leftovers";

/** A retry skips the file of the failed attempt. The file `interrupt` fails one attempt. */
const DOWNLOAD = [
  "day=$((NL_PREVIOUS_RESULT + 1))",
  'test -e "$day.csv" || echo rows >"$day.csv"',
  "if rm interrupt 2>/dev/null; then exit 1; fi",
  'echo "$day"',
].join("\n");

const WITH_PATTERN = { run: DOWNLOAD, artifacts: ["*.csv"] };
const WITH_OUTPUTS = { run: `cd "$NL_OUTPUTS"\n${DOWNLOAD}`, outputs: "required" };

const FIRST = { state: "completed", from: "", isHeld: false, remarks: [] };
const HELD = { state: "completed", from: "1", isHeld: true, remarks: ["resumed-files"] };
const REPEATED = { state: "completed", from: "1", isHeld: false, remarks: [] };

/**
 * A run of release 1.4.0 that has kept a file of a failed attempt. It has a remark, holds the
 * cursor, and has raised the alert `leftovers`.
 */
export class OldHeldCursor {
  readonly #cluster: OldCluster;
  readonly #stored: Stored;

  private constructor(cluster: OldCluster, stored: Stored) {
    this.#cluster = cluster;
    this.#stored = stored;
  }

  static async create(cluster: OldCluster): Promise<OldHeldCursor> {
    const { lab, client, webhook } = cluster;
    mkdirSync(lab.path(NAME));
    await apply(cluster, cluster.old, WITH_PATTERN);
    await run(cluster);
    writeFileSync(lab.path(NAME, "interrupt"), "");
    await run(cluster);
    await webhook.receive(PATH, "leftovers");

    const stored = await readSchedule(client);
    expect(stored).toEqual({
      cursor: "1",
      runs: [FIRST, HELD],
      alerts: [{ kind: "leftovers", since: expect.any(Number) }],
    });
    expect(sentAlerts(cluster)).toEqual(["leftovers firing"]);
    return new OldHeldCursor(cluster, stored);
  }

  async expectUnchanged(serverId: string): Promise<void> {
    const { now } = this.#cluster;
    const client = now.client([now.addressOf(serverId)]);
    const read = await readSchedule(client);
    client.close();
    expect(read).toEqual(this.#stored);
    expect(sentAlerts(this.#cluster)).toEqual(["leftovers firing"]);
  }

  /** The owner changes the step to `outputs`. The next run repeats the held range. */
  async expectToContinue(): Promise<void> {
    const { now, client } = this.#cluster;
    const history = await output(now, ["schedule", "history", NAME]);
    await apply(this.#cluster, now, WITH_OUTPUTS);

    await run(this.#cluster);

    expect(history).toMatch(/kept\s+files\s+of\s+a\s+failed\s+attempt:\s+2\.csv/);
    await until("the end of the alert is sent", () => sentAlerts(this.#cluster).length > 1);
    const runs = [FIRST, HELD, REPEATED];
    expect(await readSchedule(client)).toEqual({ cursor: "2", runs, alerts: [] });
    expect(sentAlerts(this.#cluster)).toEqual(["leftovers firing", "leftovers resolved"]);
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
    resources: { cpu: 0.1 },
    ...step,
    retries: { count: 1, backoff: "1s" },
    result: { from: "stdout" },
    carry: true,
    notify: { to: webhook.url(PATH), when: "failure" },
  };
  writeFileSync(lab.path(FILE), JSON.stringify({ schedules: { [NAME]: schedule } }));
  await output(program, ["apply", "--yes", "-f", FILE]);
}

async function run(cluster: OldCluster): Promise<void> {
  const jobId = mintJobId((n) => bunRandom().below(n));
  value(await cluster.client.runSchedule(NAME, jobId));
  const { state, detail } = await cluster.wait(jobId);
  expect(state, detail).toBe("completed");
}

/** Without the texts, which a later release may reword. */
async function readSchedule(client: GrpcClient) {
  const {
    carried,
    history = [],
    alerts = [],
  } = value(await client.getSchedule(NAME)).schedule ?? {};
  return {
    cursor: carried?.value,
    runs: history.map(({ state = "", previousResult = "", isCursorHeld = false, remarks }) => ({
      state,
      from: previousResult,
      isHeld: isCursorHeld,
      remarks: (remarks?.items ?? []).map(({ kind }) => kind),
    })),
    alerts: alerts.filter(isLeftovers).map(({ kind, since }) => ({ kind, since })),
  };
}

/** The upgrade adds an alert about the pattern. */
const isLeftovers = ({ kind }: { readonly kind: string }): boolean => kind === "leftovers";

const sentAlerts = ({ webhook }: OldCluster): readonly string[] =>
  webhook
    .alertsTo(PATH)
    .filter(isLeftovers)
    .map(({ kind, state }) => `${kind} ${state}`);
