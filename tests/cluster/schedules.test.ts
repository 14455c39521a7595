import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { Job, Schedule } from "../../engine/client/client.ts";
import type { GrpcClient } from "../../engine/client/grpc-client.ts";
import { Lab } from "./harness/lab.ts";
import { listAll } from "./harness/list-all.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { until } from "./harness/until.ts";

/** The leader is killed with -9 at the moment when a schedule is due (S16). */

/** `KILLS=50 scripts/bun test ./tests/cluster/schedules.test.ts` takes some ten minutes. */
const KILLS = Number(process.env["KILLS"] ?? 3);
const EVERY_MILLIS = 5_000;
const LIMIT_MILLIS = 120_000 + KILLS * 60_000;

const FILE = `
schedules:
  tick:
    every: ${EVERY_MILLIS}ms
    overlap: allow
    catch_up: all
    jobs:
      tick: {run: "true", driver: plain, resources: {cpu: 0.1}}
`;

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
afterAll(() => lab.close());

/** Every fire time that was seen, with all jobs ever reported for it. */
const started = new Map<number, Set<string>>();
const others: string[] = [];

describe(`a schedule whose leader is killed ${KILLS} times when it is due`, () => {
  let jobs: readonly Job[] = [];

  beforeAll(async () => {
    await cluster.up("--driver", "plain");
    const applied = await cluster.nl(["apply", "-f", "-", "--project", "p"], { stdin: FILE });
    expect(applied.stderr).toContain("1 changed");
    expect(applied.stderr).toContain("unless the cluster starts at boot: nl up --at-boot");
    const client = cluster.client();
    for (let kill = 0; kill < KILLS; kill++) await killWhenDue(client);
    await cluster.nl(["schedule", "pause", "tick"]);
    note(await read(client));
    await until("every job is over", async () => {
      jobs = await listAll(client);
      return jobs.every(({ state }) => state === "completed");
    });
  }, LIMIT_MILLIS);

  test("starts one job for each fire time and skips none", () => {
    const instants = [...started.keys()].sort((a, b) => a - b);
    const first = instants[0] ?? 0;

    expect(instants.length).toBeGreaterThanOrEqual(KILLS);
    expect(instants).toEqual(instants.map((_, i) => first + i * EVERY_MILLIS));
    expect(others).toEqual([]);
  });

  test("has started no other job", () => {
    const reported = [...started.values()].flatMap((ids) => [...ids]);

    expect(jobs.map(({ id }) => id).sort()).toEqual(reported.sort());
    expect(reported).toHaveLength(started.size);
  });

  test("is unchanged by the same file and updated by a changed one", async () => {
    const same = await cluster.nl(["apply", "-f", "-"], { stdin: FILE });
    const changed = FILE.replace("overlap: allow", "overlap: queue");
    const dry = await cluster.nl(["apply", "-f", "-", "--dry-run"], { stdin: changed });
    const wrong = FILE.replace("every: 5000ms", 'cron: "0 25 * * *"');
    const rejected = await cluster.nl(["apply", "-f", "-"], { stdin: wrong });
    const pruned = await cluster.nl(["apply", "-f", "-", "--prune"], { stdin: "project: p" });
    const left = await cluster.nl(["schedule", "ls", "-q"]);

    expect(same.stderr).toContain("nothing to change");
    expect(dry.stdout).toMatch(/changed +schedule +tick +overlap/);
    expect(rejected.code).toBe(2);
    expect(rejected.stderr).toContain(
      'line 4: schedules.tick.cron: "25" is not a valid hour (0 to 23)',
    );
    expect(rejected.stderr).not.toContain("did you mean");
    expect(pruned.stdout).toMatch(/removed +schedule +tick/);
    expect(left.stdout).toBe("");
  });
});

async function killWhenDue(client: GrpcClient): Promise<void> {
  const leader = await cluster.leader();
  const { nextAt } = await read(client);
  await Bun.sleep(Math.max(0, nextAt - Date.now()));
  await cluster.kill(leader);
  await until("the instant is decided", async () => {
    const schedule = await read(client);
    note(schedule);
    return schedule.lastAt >= nextAt;
  });
  cluster.start(leader);
  await until(`${leader} follows`, async () => {
    const status = await client.getStatus();
    const peer = status.ok ? status.value.peers.find(({ nodeId }) => nodeId === leader) : undefined;
    return peer?.active === true && peer.lag < 10;
  });
}

async function read(client: GrpcClient): Promise<Schedule> {
  const found = await client.getSchedule("tick");
  if (!found.ok || found.value.schedule === undefined) throw new Error("there is no schedule");
  return found.value.schedule;
}

function note({ history }: Schedule): void {
  for (const { instant, outcome, jobs } of history) {
    if (outcome !== "started") others.push(`${instant} ${outcome}`);
    const ids = started.get(instant) ?? new Set();
    for (const { id } of jobs) ids.add(id);
    started.set(instant, ids);
  }
}
