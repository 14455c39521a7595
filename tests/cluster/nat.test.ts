import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { GrpcClient } from "../../engine/client/grpc-client.ts";
import { isMissing } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import {
  HUB_ADDRESS,
  isIsolated,
  type MachineBehindNat,
  Network,
  runIsolated,
} from "./harness/network.ts";
import { program } from "./harness/program.ts";
import { until } from "./harness/until.ts";

/** Worker nodes behind routers that masquerade them and drop inbound connections. */

const MIB = 1024 * 1024;
const HTTP_OFFSET = 10;
/** About 60 MB, which is more than all buffers and than the output that a job keeps. */
const DUMP_LINES = 8_000_000;
/** Only the larger one exceeds the limit on memory. */
const ARTIFACT_MIB = runsTier("release") ? 1024 : 128;
/** The garbage collector lets about 350 MB pile up, whatever the size. */
const GROWTH_BYTES_MAX = 512 * MIB;

const FILES = [
  "nat.test.ts",
  ...(runsTier("release") ? ["workers.test.ts", "job-data.test.ts"] : []),
];

type Worker = { readonly machine: MachineBehindNat; agent: Bun.Subprocess };

const lab = new Lab();
let cluster: LocalCluster;
let client: GrpcClient;
let w1: Worker;
let w2: Worker;

afterAll(() => lab.close());

if (isIsolated) describe("two workers, each behind its own NAT", twoWorkers);
else {
  test.skipIf(isMissing("root", "ip", "nft")).each(FILES)("%s passes behind NAT", async (file) => {
    const { code, output } = await runIsolated(lab, join(import.meta.dir, file));

    expect(code, output).toBe(0);
  });
}

function twoWorkers(): void {
  beforeAll(async () => {
    const network = await Network.create(lab);
    cluster = await LocalCluster.serving(lab, "dev", HUB_ADDRESS);
    client = cluster.client();
    [w1, w2] = await Promise.all([joinWorker(network, "w1"), joinWorker(network, "w2")]);
    // Drained servers take no copies, so all data has to come from a worker.
    for (const server of cluster.nodeIds) await cluster.nl(["drain", server]);
  });

  test("a reader that pauses gets every byte, and blocks no other call to the worker", async () => {
    const run = ["run", "--addr", cluster.addressOf("n1")];
    const dump = cluster.shellCommand(...run, "--require", "node=w1", "--", "seq", `${DUMP_LINES}`);
    const pause = "{ read first; echo $first; read resume <&3; cksum; }";
    const reader = Bun.spawn(["sh", "-c", `exec 3<&0; ${dump} | ${pause}`], {
      env: cluster.env,
      stdin: "pipe",
    });
    const printed = reader.stdout.getReader();
    await printed.read();

    const other = await cluster.nl([...run, "-i", ...on("w1", "cat")], { stdin: "passed" });
    await reader.stdin.end();

    expect(other).toMatchObject({ code: 0, stdout: "passed" });
    const expected = await Bun.$`sh -c ${`seq 2 ${DUMP_LINES} | cksum`}`.text();
    expect(Buffer.from((await printed.read()).value ?? []).toString()).toBe(expected);
  });

  test(`an artifact of ${ARTIFACT_MIB} MiB passes with flat memory, while heartbeats continue`, async () => {
    // A sparse file, because writing it out would stall the disk of the tests that run meanwhile.
    const id = await makeArtifact(`truncate -s ${ARTIFACT_MIB}M made`);
    const pids = [w1.agent.pid, ...cluster.nodeIds.map((server) => cluster.agentPid(server))];
    const before = pids.map(peakBytes);

    const copy = cluster.shellCommand("cp", `${id}:made`, "-");
    // The reader pauses, so a heartbeat that waited behind the copy would never arrive.
    const pause = "{ dd bs=1 count=1 status=none; read resume <&3; wc -c; }";
    const reader = Bun.spawn(["sh", "-c", `exec 3<&0; ${copy} | ${pause}`], {
      env: cluster.env,
      stdin: "pipe",
    });
    const printed = reader.stdout.getReader();
    await printed.read();
    for (let count = 0; count < 3; count++) await nextHeartbeat("w1");
    await reader.stdin.end();

    const rest = Buffer.from((await printed.read()).value ?? []).toString();
    expect(Number(rest)).toBe(ARTIFACT_MIB * MIB - 1);
    const growth = pids.map((pid, at) => peakBytes(pid) - (before[at] ?? 0));
    expect(Math.max(...growth)).toBeLessThan(GROWTH_BYTES_MAX);
  });

  test("input and output are complete across a new public address and a leader change", async () => {
    const script = "echo before; until test -e /tmp/go; do sleep 0.1; done; echo after";
    const id = (await cluster.nl(["submit", ...on("w1", script)])).stdout.trim();
    const following = Bun.spawn([...program("logs", "-f", id)], { env: cluster.env });
    const lines = following.stdout.getReader();
    const first = await lines.read();
    const echoing = Bun.spawn([...program("run", "-i", ...on("w1", "cat"))], {
      env: cluster.env,
      stdin: "pipe",
    });
    const echoed = echoing.stdout.getReader();
    await echoing.stdin.write("one\n");
    await echoed.read();

    w1.machine.changePublicAddress();
    await cluster.kill(await cluster.leader());
    await echoing.stdin.write("two\n");
    await echoing.stdin.end();
    await until("exec reaches the job", async () => {
      await cluster.nl(["exec", id, "--", "touch", "/tmp/go"]);
      // The exec ends the job, so its own exit code may be lost.
      return (await cluster.nl(["status", id])).stdout.trim() !== "running";
    });

    const text = [first, await lines.read()].map(({ value }) =>
      Buffer.from(value ?? []).toString(),
    );
    expect([text, await following.exited]).toEqual([["before\n", "after\n"], 0]);
    expect(Buffer.from((await echoed.read()).value ?? []).toString()).toBe("two\n");
    expect(await echoing.exited).toBe(0);
    const found = await client.getJob(id);
    expect(found.ok && found.value.job?.attempts.length).toBe(1);
  });

  test("the new leader renews a worker's certificate, and reads its output afterwards", async () => {
    const certificate = lab.path("w1", "certs", "node.pem");
    const before = readFileSync(certificate, "utf8");

    const renewed = await cluster.nl(["certs", "rotate", "--node", "w1"]);

    expect(renewed).toMatchObject({ code: 0 });
    expect(readFileSync(certificate, "utf8")).not.toBe(before);
    expect(await runOn("w1", "echo renewed")).toMatchObject({ code: 0, stdout: "renewed\n" });
  });

  test("a worker restarts on a machine that no longer has its address", async () => {
    const { address, namespace } = w2.machine;
    w2.agent.kill();
    await w2.agent.exited;
    const subnet = address.replace(/\.\d+$/, "");
    namespace.run(`ip -4 address flush dev uplink; ip address add ${subnet}.9/24 dev uplink
      ip route add default via ${subnet}.1`);

    w2.agent = startWorker(w2.machine, "w2");

    expect(await runOn("w2", "echo moved")).toMatchObject({ code: 0, stdout: "moved\n" });
  });
}

async function joinWorker(network: Network, name: string): Promise<Worker> {
  const machine = await network.addMachineBehindNat();
  const token = await until("the cluster takes worker nodes", async () => {
    const made = await client.createJoinToken({ lifetimeMillis: 0, uses: 0, role: "worker" });
    return made.ok && made.value.token;
  });
  const member = `${HUB_ADDRESS}:${cluster.portBase + HTTP_OFFSET}`;
  const agent = startWorker(machine, name, "--name", name, "--join", token, "--addr", member);
  await until(`${name} has registered`, async () => (await listed(name))?.drivers[0] ?? null);
  return { machine, agent };
}

function startWorker({ namespace }: MachineBehindNat, name: string, ...flags: readonly string[]) {
  const words = ["--dir", lab.path(name), "--roles", "worker", "--driver", "process", ...flags];
  return Bun.spawn(namespace.command(...program("agent", ...words)), {
    env: lab.env,
    stdio: ["ignore", "ignore", Bun.file(lab.path(`${name}.log`))],
  });
}

function on(node: string, script: string): readonly string[] {
  return ["--require", `node=${node}`, "--", "sh", "-c", script];
}

function runOn(node: string, script: string) {
  return cluster.nl(["run", ...on(node, script)]);
}

/** Runs a job on w1 that leaves the file `made`, and returns its id. */
async function makeArtifact(script: string): Promise<string> {
  const flags = ["--name", "make", "--artifact", "made"];
  const id = (await cluster.nl(["submit", ...flags, ...on("w1", script)])).stdout.trim();
  expect(await cluster.nl(["wait", id])).toMatchObject({ code: 0 });
  return id;
}

async function listed(name: string) {
  const nodes = await client.listNodes();
  return nodes.ok ? nodes.value.nodes.find(({ id }) => id === name) : undefined;
}

async function nextHeartbeat(name: string): Promise<void> {
  const from = performance.now();
  await until(`${name} has sent a heartbeat`, async () => {
    const waitedMillis = performance.now() - from;
    const node = await listed(name);
    return node !== undefined && node.lastHeardMillis < waitedMillis;
  });
}

function peakBytes(pid: number): number {
  return Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]) * 1024;
}
