import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ClusterStatus } from "../../engine/client/client.ts";
import type { GrpcClient } from "../../engine/client/grpc-client.ts";
import { hostDirectory } from "../../engine/model/node/host-directories.ts";
import { FEATURE_LEVEL } from "../../engine/state/feature-level.ts";
import { isMissing } from "../support/requirements.ts";
import { newJob } from "./harness/jobs.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { oldBuild } from "./harness/old-build.ts";
import { isAlive } from "./harness/processes.ts";
import { readAll } from "./harness/read-all.ts";
import { Terminal } from "./harness/terminal.ts";
import { until } from "./harness/until.ts";
import { Witness } from "./harness/witness.ts";

/** This version against a cluster of the first release: as a client, mixed, and as an upgrade. */

/** The snapshot threshold of the old nodes: the lowest that they accept. */
const SNAPSHOTS = { NL_SNAPSHOT_ENTRIES: "100", NL_SNAPSHOT_KEEP: "0" };

const lab = new Lab();
const program = await oldBuild(lab);
const old = await LocalCluster.place(lab, "dev", program);
const now = await LocalCluster.place(lab, "dev");
const witness = new Witness(lab.path("witness"));
let client: GrpcClient;

beforeAll(async () => {
  const up = await old.nl(["up", "--port-base", `${old.portBase}`, "--driver", "plain"], {
    env: SNAPSHOTS,
  });
  expect(up).toMatchObject({ code: 0 });
  client = now.client();
});
afterAll(() => lab.close());

describe("this client against an old cluster", () => {
  test("supports everything that the old client did", async () => {
    const ran = await now.nl(["run", "--", "sh", "-c", "echo hi; exit 3"]);
    const id = (await now.nl(["submit", "--", "sleep", "600"])).stdout.trim();
    await until("it runs", async () => (await now.nl(["ps"])).stdout.includes("running"));
    const codes = [];
    for (const words of [
      ["cancel", id],
      ["wait", id],
      ["logs", id],
      ["drain", "n1"],
      ["undrain", "n1"],
    ]) {
      codes.push((await now.nl(words)).code);
    }

    expect(ran).toMatchObject({ code: 3, stdout: "hi\n" });
    expect(codes).toEqual([0, 143, 0, 0, 0]);
  });

  test("rejects a field that the old nl would drop", async () => {
    const { code, stdout, stderr } = await now.nl([
      "run",
      "--network",
      "bridge",
      "--",
      "echo",
      "x",
    ]);

    expect({ code, stdout }).toEqual({ code: 125, stdout: "" });
    expect(stderr).toMatch(/^error: \S+ runs an older nl that does not support this call\nhint: /);
  });

  test.skipIf(isMissing("tmux"))("shows it in nl top", async () => {
    const terminal = await Terminal.open(lab, now.env);
    await terminal.type(now.shellCommand("top"));
    await terminal.press("Enter");

    await terminal.untilShows(/live via n\d/);
    await terminal.type("q");
  });
});

describe("an upgrade", () => {
  test("node by node under load loses nothing, reruns nothing, and enables new features", async () => {
    const before = await workBefore();
    const release = lab.path("release");
    const script = `echo begun; ${witness.script(`until [ -e ${release} ]; do sleep 0.1; done; echo done`)}`;
    const long = await Promise.all([1, 2, 3].map(() => submit(script)));
    await until("they run", async () => long.every((id) => witness.starts(id) === 1));
    const hosts = now.nodeIds.map((id) => now.taskHostPid(id));
    const load = underLoad();

    await upgrade("n1");
    await until("n1 leads", async () => (await client.transferLeader("n1")).ok);
    const early = await now.nl(["run", "--network", "bridge", "--", "true"], {
      env: { NL_ADDR: now.addressOf("n1") },
    });
    await upgrade("n2");
    await upgrade("n3");
    await until("the level rises", async () => {
      return (await statusOf("n3"))?.featureLevel === FEATURE_LEVEL;
    });
    const ids = await load.end();
    const later = await now.nl(["run", "--workdir", "/tmp", "--", "echo", "new"]);
    const stillHeld = hosts.filter(isAlive);
    writeFileSync(release, "");

    expect(early.stderr).toContain("feature level 2, but the cluster is at level 1");
    expect(early.code).toBe(125);
    expect(later).toMatchObject({ code: 0, stdout: "new\n" });
    // The old task hosts are still running, and one of them would have dropped the field.
    expect(requestsToHosts()).toContain('"workdir":"/tmp"');
    for (const id of [...ids, ...long]) {
      const job = await client.waitJob(id, AbortSignal.timeout(30_000));
      expect(job).toMatchObject({ ok: true, value: { state: "completed" } });
      expect(witness.starts(id)).toBe(1);
    }
    expect(ids.length).toBeGreaterThan(10);
    for (const id of long) expect((await readAll(client, id)).stdout).toBe("begun\ndone\n");
    expect(stillHeld.length).toBeGreaterThan(0);
    await until("the old hosts have ended", () => !hosts.some(isAlive));
    expect(await toldOf(before.ids)).toEqual(before.told);
    expect((await now.nl(["cluster", "join", "--revoke", before.token])).code).toBe(0);
    expect((await now.nl(["node", "ls"])).stdout).toMatch(/^n3 .* drained/m);
  });
});

/** Gives the old cluster a history that is also in its snapshots. */
async function workBefore() {
  const { stdout: token } = await old.nl(["cluster", "join", "-o", "name"]);
  const ids = [await submit("echo out; echo err >&2; exit 7"), await submit("seq 1 5000")];
  for (const id of ids) await client.waitJob(id, AbortSignal.timeout(30_000));
  for (let round = 0; round < 60; round++) {
    await client.undrainNode("n3");
    await client.drainNode({ nodeId: "n3", deadlineMillis: 0, message: "disk" });
  }
  await until("every node has a snapshot", async () => {
    const all = await Promise.all(now.nodeIds.map(statusOf));
    return all.every((status) => (status?.snapshotIndex ?? 0) > 1);
  });
  return { token: token.trim(), ids, told: await toldOf(ids) };
}

/** Each job with its attempts and its output. */
const toldOf = (ids: readonly string[]) =>
  Promise.all(
    ids.map(async (id) => {
      const found = await client.getJob(id);
      if (!found.ok) throw new Error(found.error.message);
      // The old version does not report these fields.
      const job = { ...found.value.job, used: undefined, data: undefined };
      return { job, output: await readAll(client, id) };
    }),
  );

async function submit(script: string): Promise<string> {
  const job = newJob({ command: ["sh", "-c", script] });
  const submitted = await client.submitJob(job);
  if (!submitted.ok) throw new Error(submitted.error.message);
  return job.jobId;
}

/** Several clients submit and await jobs in a loop until they are stopped. */
function underLoad() {
  const ids: string[] = [];
  let isFinished = false;
  const work = async (): Promise<void> => {
    while (!isFinished) {
      const id = await submit(witness.script("true"));
      ids.push(id);
      const over = await client.waitJob(id, AbortSignal.timeout(60_000));
      if (!over.ok) throw new Error(over.error.message);
    }
  };
  const workers = Promise.all([work(), work()]);
  workers.catch(() => undefined);
  return {
    async end(): Promise<readonly string[]> {
      isFinished = true;
      await workers;
      return ids;
    },
  };
}

/** Stops the old agent as systemd would, and starts this version instead. */
async function upgrade(id: string): Promise<void> {
  const pid = now.agentPid(id);
  now.signal(id, "SIGTERM");
  await until(`${id} has stopped`, () => !isAlive(pid));
  now.start(id);
  await until(`${id} is in sync`, async () => {
    const status = await statusOf(id);
    return status?.ready === true && status.appliedIndex >= status.commitIndex;
  });
}

/** This node's own status; null if it does not respond. */
async function statusOf(id: string): Promise<ClusterStatus | null> {
  const asking = now.client([now.addressOf(id)]);
  const status = await asking.getStatus();
  asking.close();
  return status.ok && status.value.nodeId === id ? status.value : null;
}

/** The start requests that this version's task hosts received. */
function requestsToHosts(): string {
  const journals = new Bun.Glob(`*/${hostDirectory()}/tasks.journal`);
  const files = [...journals.scanSync(now.root)].map((file) => join(now.root, file));
  return files.map((file) => readFileSync(file, "utf8")).join("");
}
