import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import {
  cpSync,
  existsSync,
  mkdirSync,
  rmSync,
  statfsSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { nodeDirectory } from "../../cmd/data-root/cluster-file.ts";
import { isMissing } from "../support/requirements.ts";
import { mountSmallDisk } from "../support/small-disk.ts";
import { Lab } from "./harness/lab.ts";
import { listAll } from "./harness/list-all.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { isAlive } from "./harness/processes.ts";
import { until } from "./harness/until.ts";

/** The leader's disk fills up. Its data is on a small, separate file system (S17). */

const MIB = 1024 * 1024;
const DISK_MIB = 256;
const BALLAST_MIB = 64;
/** The low-disk threshold; about 190 MiB are free at the start, after the ballast file. */
const MIN_FREE_MIB = 100;

let lab: Lab;
let cluster: LocalCluster;
let small = "";

describe.skipIf(isMissing("root"))("a leader whose disk", () => {
  beforeAll(async () => {
    lab = new Lab();
    cluster = await LocalCluster.allocate(lab, "dev");
    await cluster.found();
    for (const id of cluster.nodeIds) serve(id);
    small = await cluster.leader();
    await end(small);
    moveToSmallDisk(small);
    serve(small);
    await until(`${small} leads again`, async () => {
      await cluster.nl(["transfer-leader", "--to", small]);
      return (await cluster.leader()) === small;
    });
  });

  afterAll(async () => {
    cluster.closeClients();
    Bun.spawnSync(["umount", "--lazy", directory()]);
    await lab.close();
  });

  test("has free space allocates a ballast file with real blocks", async () => {
    await until("the ballast is there", () => existsSync(ballast()));

    expect(statSync(ballast()).blocks * 512).toBe(BALLAST_MIB * MIB);
  });

  test("runs low transfers leadership and warns, and jobs are still accepted", async () => {
    fillTo(MIN_FREE_MIB - 20);

    const next = await until("another node leads", async () => {
      const leader = await cluster.leader();
      return leader !== small && leader;
    });
    const submitted = await cluster.nl(["submit", "--", "true"]);
    const [warning] = await warningsOf(small);

    expect(next).not.toBe(small);
    expect(submitted.code).toBe(0);
    expect(warning).toMatch(/^only \d+ MiB free on the disk of .*: the node accepts no new jobs/);
    expect(existsSync(ballast())).toBe(true);
  });

  test("is full at startup releases its ballast and runs as a follower", async () => {
    await end(small);
    fillTo(0);
    expect(freeMib()).toBe(0);

    serve(small);
    await cluster.nl(["submit", "--", "true"]);
    await untilSame(small);

    expect(existsSync(ballast())).toBe(false);
    expect(freeMib()).toBeGreaterThan(BALLAST_MIB / 2);
  });

  test("has free space again stops warning and restores its ballast", async () => {
    rmSync(filler());

    await until("it does not warn any more", async () => (await warningsOf(small)).length === 0);
    await until("the ballast is there again", () => existsSync(ballast()));
  });
});

describe("a cluster in which every node is low on disk", () => {
  test("rejects jobs with a message and code 7, serves reads, and keeps its leader", async () => {
    const own = new Lab();
    const dry = await LocalCluster.allocate(own, "dry");
    await dry.found();
    for (const id of dry.nodeIds) {
      dry.serve(id, "--min-free", "1000Ti");
    }
    await dry.leader();
    const client = dry.client();
    await until("every node knows of its disk and of the leader", async () => {
      const all = await Promise.all(
        dry.nodeIds.map((id) => dry.client([dry.addressOf(id)]).getStatus()),
      );
      return all.every(
        (status) => status.ok && status.value.warnings.length > 0 && status.value.leaderId !== "",
      );
    });
    const before = await client.getStatus();

    const submitted = await dry.nl(["submit", "--", "true"]);
    const jobs = await listAll(client);
    const pruning = await dry.nl(["submit", "--volume", "user-cache:/cache", "--", "true"]);
    const after = await client.getStatus();
    dry.closeClients();
    await own.close();

    expect(submitted.code).toBe(7);
    expect(submitted.stderr).toMatch(/^error: only \d+ MiB free .*\nhint: .*\ncode: low_disk\n$/);
    expect(submitted.stderr).toContain("nl rm");
    expect(jobs).toEqual([]);
    expect(pruning.code).toBe(0);
    const termOf = (status: typeof before) => (status.ok ? status.value.term : 0);
    const leaderOf = (status: typeof before) => (status.ok ? status.value.leaderId : "nobody");
    expect(leaderOf(after)).toBe(leaderOf(before));
    expect(termOf(after)).toBe(termOf(before));
  });
});

describe.skipIf(isMissing("sandbox"))("a job that may prune user-cache", () => {
  test("keeps its output on a disk that is almost full", async () => {
    const own = new Lab();
    const full = await LocalCluster.allocate(own, "full");
    await full.found();
    const cache = own.path("cache");
    mkdirSync(cache);
    const flags = ["--min-free", "1000Ti", "--volume", `user-cache=${cache}:per-user`];
    for (const id of full.nodeIds) full.startAgent(id, "--driver", "process", ...flags);
    await full.leader();

    const pruning = await full.nl(["run", "--volume", "user-cache:/cache", "--", "echo", "pruned"]);
    full.closeClients();
    await own.close();

    expect(pruning).toMatchObject({ code: 0, stdout: "pruned\n" });
  });
});

const directory = (): string => nodeDirectory(cluster.root, small);
const ballast = (): string => join(directory(), "ballast");
const filler = (): string => join(directory(), "filler");

function serve(id: string): void {
  cluster.serve(id, "--min-free", `${MIN_FREE_MIB}Mi`);
}

async function end(id: string): Promise<void> {
  const pid = cluster.agentPid(id);
  cluster.signal(id, "SIGTERM");
  await until(`${id} has stopped`, () => !isAlive(pid));
}

function moveToSmallDisk(id: string): void {
  const kept = lab.path("kept");
  cpSync(nodeDirectory(cluster.root, id), kept, { recursive: true });
  mountSmallDisk(directory(), `size=${DISK_MIB}m,mode=0700`);
  cpSync(kept, directory(), { recursive: true });
}

const freeMib = (): number => {
  const { bavail, bsize } = statfsSync(directory());
  return Math.floor((bavail * bsize) / MIB);
};

/** Writes until only this much is free, or the disk is full. */
function fillTo(wantedMib: number): void {
  const file = Bun.file(filler());
  const from = existsSync(filler()) ? file.size : 0;
  const { bavail, bsize } = statfsSync(directory());
  const bytes = bavail * bsize - wantedMib * MIB;
  const length = from + Math.max(0, bytes);
  Bun.spawnSync(["fallocate", "-l", String(length), filler()]);
  if (!existsSync(filler())) writeFileSync(filler(), "");
}

async function warningsOf(id: string): Promise<readonly string[]> {
  const client = cluster.client([cluster.addressOf(id)]);
  const status = await client.getStatus();
  client.close();
  return status.ok ? status.value.warnings : ["it does not answer"];
}

/** Waits until the node has applied the same entries and has the same state as the others. */
async function untilSame(id: string): Promise<void> {
  const [own, all] = [cluster.client([cluster.addressOf(id)]), cluster.client()];
  await until(`${id} agrees with the others`, async () => {
    const [mine, theirs] = await Promise.all([own.getStatus(), all.getStatus()]);
    if (!mine.ok || !theirs.ok) throw new Error(JSON.stringify([mine, theirs]));
    const isSame = mine.value.stateHash === theirs.value.stateHash;
    return mine.value.ready && isSame && mine.value.appliedIndex === theirs.value.appliedIndex;
  });
}
