import { expect } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { z } from "zod";
import { ExpiryPass } from "../../../../engine/leader/retention/expiry-pass.ts";
import { LEADER_DEFAULTS } from "../../../../engine/leader/settings.ts";
import type { JobId, UnixMillis } from "../../../../engine/model/ids.ts";
import { readSnapshotFile } from "../../../../engine/offline/snapshot-file.ts";
import type { LocalCluster } from "../local-cluster.ts";
import type { OldCluster } from "./old-cluster.ts";
import { output } from "./old-pipelines.ts";
import { LOAD_TEAM } from "./old-shared-load.ts";

const AS_TEAM = { NL_CONTEXT: "web" };
const TEAM_PATH = "/team";
const NODES_PATH = "/nodes";
const FULL_NODE = "crowded";

/** Only its record has the result of the first day. The last runs after the upgrade. */
const DAYS = {
  deleted: "2024-03-01",
  completed: "2024-03-02",
  failed: "2024-03-03",
  added: "2024-03-04",
};
const BACKFILL = ["schedule", "backfill", "etl", "--wait", "--from", DAYS.deleted, "--to"];

/** What `expectUnchanged` compares, as a member of the team or as the administrator. */
const READS = {
  teams: { words: "team ls -o json", env: {} },
  nodeReceiver: { words: "notify nodes -o json", env: {} },
  teamReceivers: { words: "notify default -o json", env: AS_TEAM },
  schedule: { words: "schedule get etl -o yaml", env: AS_TEAM },
  history: { words: "schedule history etl -o json", env: AS_TEAM },
  log: { words: `logs etl --date ${DAYS.completed}`, env: AS_TEAM },
};

type Stored = Readonly<Record<string, string>>;

const runRecords = z.array(
  z.object({ date: z.string(), state: z.string(), expired: z.boolean().optional() }),
);

/**
 * What release 1.2.0 added to the stored data: a team with its certificate and secret, its schedule
 * with `keep` and run records, and the receivers of its failures and of alerts about nodes.
 */
export class OldTeamWork {
  readonly #cluster: OldCluster;
  /** Jobs that failed during the upgrade, which the team must hear of. */
  readonly #failedIds: string[] = [];
  #stored: Stored = {};

  private constructor(cluster: OldCluster) {
    this.#cluster = cluster;
  }

  static async create(cluster: OldCluster): Promise<OldTeamWork> {
    const work = new OldTeamWork(cluster);
    await work.#createTeam();
    await work.#runDays();
    return work;
  }

  /** Also starts a run that fails, with the team's certificate from before the upgrade. */
  async expectUnchanged(serverId: string): Promise<void> {
    const { now } = this.#cluster;
    // The other servers follow, because a client skips one that is slow to accept its connection.
    const env = { NL_ADDR: [...new Set([now.addressOf(serverId), ...now.addresses])].join() };
    // An alert is sent after 15 s, which pass during the other steps.
    if (this.#failedIds.length === 0) await this.#cluster.addWorkerWithLowDisk(FULL_NODE);
    const { schedule = "", ...others } = await this.#read(now, env);
    const { schedule: stored = "", ...storedOthers } = this.#stored;
    expect(asValues(others)).toEqual(asValues(storedOthers));
    // A later release may add fields to a job's spec, and level 15 writes out the former kill_mode.
    const definition = Bun.YAML.parse(schedule.replace("killMode: stop", 'killMode: ""'));
    expect(definition).toMatchObject(z.looseObject({}).parse(Bun.YAML.parse(stored)));
    const id = (await output(now, ["schedule", "run", "broken"], { ...AS_TEAM, ...env })).trim();
    expect(await this.#cluster.wait(id)).toMatchObject({
      state: "failed",
      principal: "user/team:web",
    });
    // The first is awaited, because a message omits the output while the job's node restarts.
    if (this.#failedIds.length === 0) await this.#expectOutputSent(id);
    this.#failedIds.push(id);
  }

  /** Repairs the failed day, awaits the notifications, and then removes the team's member. */
  async expectToContinue(): Promise<void> {
    const { now, lab, webhook } = this.#cluster;
    writeFileSync(lab.path("repaired"), "");
    const displaced = await jobOf(now, DAYS.completed);

    await output(now, [...BACKFILL, DAYS.added], AS_TEAM);

    const loaded = readFileSync(lab.path("loaded"), "utf8").trim().split("\n");
    expect(loaded).toEqual(Object.values(DAYS));
    const records = recordsIn(await output(now, READS.history.words.split(" "), AS_TEAM));
    expect(records.map(({ state }) => state)).toEqual(loaded.map(() => "completed"));
    const ids = [displaced, await jobOf(now, DAYS.failed), await jobOf(now, DAYS.added)];
    expect(await this.#keptAmong(ids)).toEqual(ids.slice(1));
    for (const id of this.#failedIds) await webhook.receive(TEAM_PATH, id);
    await this.#expectOutputSent(this.#failedIds.at(-1) ?? "");
    expect(await webhook.receive(NODES_PATH, "low_disk")).toContain(`"${FULL_NODE}"`);
    await output(now, ["team", "set", "web", "--members", "dan"]);
    expect((await now.nl(["schedule", "run", "broken"], { env: AS_TEAM })).stderr).toContain(
      "revoked",
    );
  }

  async #expectOutputSent(jobId: string): Promise<void> {
    expect(await this.#cluster.webhook.receive(TEAM_PATH, jobId)).toContain("out of order");
  }

  async #createTeam(): Promise<void> {
    const { old, lab, webhook } = this.#cluster;
    const member = (await output(old, ["whoami", "-q"])).trim();
    await output(old, ["team", "set", "web", "--members", `${member},dan`]);
    await output(old, ["team", "use", "web"]);
    writeFileSync(lab.path("chat-url"), webhook.url(TEAM_PATH));
    await output(old, ["secret", "set", "chat-url", lab.path("chat-url")], AS_TEAM);
    await output(old, ["notify", "default", "secret:chat-url", "--output-lines", "5"], AS_TEAM);
    await output(old, ["notify", "nodes", webhook.url(NODES_PATH)]);
  }

  async #runDays(): Promise<void> {
    const { old, lab, webhook } = this.#cluster;
    const load = [
      `test $NL_SCHEDULED_DATE != ${DAYS.failed} -o -e $LAB/repaired`,
      "echo $NL_SCHEDULED_DATE | tee -a $LAB/loaded",
    ].join(" && ");
    const common = {
      cron: "0 2 * * *",
      timezone: "UTC",
      paused: true,
      driver: "plain",
      resources: { cpu: 0.1 },
    };
    const schedules = {
      etl: { ...common, keep: 2, run: load, env: { LAB: lab.directory } },
      broken: { ...common, run: "echo out of order; exit 1" },
    };
    writeFileSync(lab.path("web.json"), JSON.stringify({ project: "web", schedules }));
    await output(old, ["apply", "-f", "web.json"], AS_TEAM);
    await old.nl([...BACKFILL, DAYS.failed], { env: AS_TEAM });
    await output(old, ["rm", "--yes", await jobOf(old, DAYS.deleted)], AS_TEAM);
    await webhook.receive(TEAM_PATH, DAYS.failed);

    this.#stored = await this.#read(old);
    const { teams, nodeReceiver, teamReceivers, schedule, history, log } = this.#stored;
    expect(recordsIn(history)).toEqual([
      { date: DAYS.deleted, state: "completed", expired: true },
      { date: DAYS.completed, state: "completed" },
      { date: DAYS.failed, state: "failed" },
    ]);
    expect(teams).toContain('"dan"');
    expect(nodeReceiver).toContain("127.0.0.1");
    expect(teamReceivers).toContain("secret:chat-url");
    expect(schedule).toContain("keepRuns: 2");
    expect(log).toBe(`${DAYS.completed}\n`);
  }

  /** The leader deletes a job only minutes after its end, so this applies its rule to a snapshot. */
  async #keptAmong(jobIds: readonly string[]): Promise<readonly string[]> {
    const path = this.#cluster.lab.path("upgraded.snapshot");
    await output(this.#cluster.now, ["snapshot", "save", path, "--no-secrets"]);
    const saved = await readSnapshotFile(path);
    if (!saved.ok) throw new Error(saved.error.message);
    const view = saved.value.state;
    const now = Date.now() as UnixMillis;
    const input = { view, now, settings: LEADER_DEFAULTS, endedBy: view.appliedIndex };
    const deletions = [...new ExpiryPass(() => input).slices()];
    const expired = new Set<string>(deletions.flatMap((deletion) => deletion?.jobIds ?? []));
    return jobIds.filter((id) => view.jobs.has(id as JobId) && !expired.has(id));
  }

  async #read(program: LocalCluster, server: Stored = {}): Promise<Stored> {
    const read: Record<string, string> = {};
    for (const [name, { words, env }] of Object.entries(READS)) {
      read[name] = await output(program, words.split(" "), { ...env, ...server });
    }
    return { ...read, teams: withoutLoadTeam(read["teams"]) };
  }
}

const jobOf = async (program: LocalCluster, day: string): Promise<string> =>
  (await output(program, ["ps", "--all", "-q", "etl", "--date", day], AS_TEAM)).trim();

/** Releases print the keys of a JSON object in different orders. The log is no JSON. */
const asValues = ({ log, ...printed }: Stored): readonly unknown[] => [
  log,
  ...Object.values(printed).map((text) => JSON.parse(text)),
];

/** That team is created concurrently, so the first read may or may not list it. */
function withoutLoadTeam(teams = ""): string {
  const all = z.array(z.looseObject({ name: z.string() })).parse(JSON.parse(teams));
  return JSON.stringify(all.filter(({ name }) => name !== LOAD_TEAM));
}

/** Oldest first. */
const recordsIn = (history = ""): z.infer<typeof runRecords> =>
  runRecords
    .parse(JSON.parse(history))
    .toSorted((one, other) => one.date.localeCompare(other.date));
