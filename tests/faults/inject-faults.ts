import {
  appendFileSync,
  closeSync,
  ftruncateSync,
  openSync,
  readFileSync,
  rmSync,
  statfsSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { send } from "../cluster/harness/processes.ts";
import { slowLink } from "../cluster/harness/slow-link/slow-link.ts";
import { until } from "../cluster/harness/until.ts";
import { cutOff, flipped, zeroedSector } from "../support/corruption.ts";
import { toolPath } from "../support/requirements.ts";
import type { Draw } from "../support/seeded.ts";
import { countMovedTasks } from "./checker/count-coverage.ts";
import { Timeline } from "./checker/timeline.ts";
import { cutPower, cutPowerAfterExit } from "./cut-power.ts";
import { type Fault, readHistory } from "./history.ts";
import { SERVERS } from "./node-names.ts";
import { PAUSE_MILLIS, pick, type Step } from "./plan-faults.ts";
import { persist, RecordingClient } from "./recording-client.ts";
import { RECOVERY_MILLIS, type TestCluster } from "./test-cluster.ts";
import type { TestNode } from "./test-node.ts";

type Target = { readonly cluster: TestCluster; readonly node: TestNode; readonly draw: Draw };
type Heal = () => void | Promise<void>;

const REFILL_MILLIS = 200;
/** Reading the history blocks the clients, so it is polled rarely. */
const HISTORY_POLL_MILLIS = 1_000;
/** A drain among other faults is given up after this time. */
const DRAIN_MILLIS = 6_000;

const INJECTORS: Readonly<Record<Fault, (target: Target) => Heal | Promise<Heal>>> = {
  "kill-agent": ({ node }) => kill(node, []),
  crash: ({ node }) => kill(node, node.processes()),
  "cut-power": ({ node }) => cutPower(node),
  "cut-power-after-exit": ({ cluster, node }) => cutPowerAfterExit(cluster, node),
  "slow-link": async ({ cluster, node }) =>
    (await slowLink(cluster.lab, cluster.network, node.machine)).remove,
  "kill-task-host": ({ node }) => {
    signalAll(node.taskHosts(), "SIGKILL");
    return () => {};
  },
  "freeze-agent": ({ node }) => freeze(node.agents()),
  "freeze-task-host": ({ node }) => freeze(node.taskHosts()),
  "freeze-machine": ({ node }) => freeze(node.processes()),
  partition: (target) => dropPackets(target, otherServers(target), ["input", "output"]),
  "partition-inbound": (target) => dropPackets(target, otherServers(target), ["input"]),
  "partition-from-one": (target) =>
    dropPackets(target, [pick(target.draw, otherServers(target))], ["input", "output"]),
  "fill-disk": fillDisk,
  "damage-copies": damageCopies,
  "corrupt-log": corruptLog,
  drain: async ({ cluster, node }) => {
    await drain(cluster, node.name, DRAIN_MILLIS);
    return () => undrain(cluster, node.name);
  },
  upgrade: async ({ cluster, node }) => {
    await node.stop("SIGTERM");
    node.program = cluster.program;
    return () => node.start();
  },
};

/** Runs the steps in turn. Each is healed before the next one begins. */
export async function injectFaults(
  cluster: TestCluster,
  steps: readonly Step[],
  draw: Draw,
): Promise<void> {
  for (const step of steps) await runStep(cluster, step, draw);
}

async function runStep(cluster: TestCluster, step: Step, draw: Draw): Promise<void> {
  const { node, faults, millis, isLeader, awaitsLoss } = step;
  await Bun.sleep(PAUSE_MILLIS);
  const body = { to: node };
  if (isLeader) await cluster.api.send({ method: "POST", path: "/v1/transfer-leader", body });
  const heals: Heal[] = [];
  for (const fault of faults) {
    cluster.history.record({ kind: "inject", node, fault });
    heals.push(await INJECTORS[fault]({ cluster, node: cluster.node(node), draw }));
  }
  await Bun.sleep(millis);
  if (awaitsLoss) await untilJobMoved(cluster, node);
  for (const heal of heals) await heal();
  if (SERVERS.includes(node)) await cluster.untilInSync(node);
  for (const fault of faults) cluster.history.record({ kind: "heal", node, fault });
}

async function untilJobMoved({ history }: TestCluster, node: string): Promise<void> {
  const hasMoved = async (): Promise<boolean> => {
    await Bun.sleep(HISTORY_POLL_MILLIS);
    return countMovedTasks(new Timeline(readHistory(history.path)), node) > 0;
  };
  await until(`a job of ${node} has started on another node`, hasMoved, RECOVERY_MILLIS);
}

async function kill(node: TestNode, others: readonly number[]): Promise<Heal> {
  const stopped = node.stop("SIGKILL");
  signalAll(others, "SIGKILL");
  await stopped;
  return () => node.start();
}

function freeze(pids: readonly number[]): Heal {
  signalAll(pids, "SIGSTOP");
  return () => signalAll(pids, "SIGCONT");
}

function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) send(pid, signal);
}

const otherServers = ({ node }: Target): readonly string[] =>
  SERVERS.filter((name) => name !== node.name);

/** A server that is cut off from both others is cut off from the workers too, but not from clients. */
function dropPackets(
  { cluster, node }: Target,
  servers: readonly string[],
  hooks: readonly ("input" | "output")[],
): Heal {
  const { address, namespace } = node.machine;
  const peers =
    servers.length === 1
      ? `{ ${servers.map((name) => cluster.node(name).machine.address).join(", ")} }`
      : `!= { 127.0.0.1, ${address}, ${address.replace(/\d+$/, "1")} }`;
  const chains = hooks.map((hook) => {
    const rule = `ip ${hook === "input" ? "saddr" : "daddr"} ${peers} drop`;
    return `chain ${hook} { type filter hook ${hook} priority filter; ${rule}; }`;
  });
  namespace.run(`${toolPath("nft")} 'table ip partition {\n${chains.join("\n")}\n}'`);
  return () => namespace.run(`${toolPath("nft")} delete table ip partition`);
}

/** Also takes the space that the node frees, such as its ballast. */
function fillDisk({ node }: Target): Heal {
  const filler = join(node.disk, "filler");
  const fill = (): void => {
    const { bavail, bsize } = statfsSync(node.disk);
    try {
      appendFileSync(filler, Buffer.alloc(bavail * bsize));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
    }
  };
  fill();
  const timer = setInterval(fill, REFILL_MILLIS);
  return () => {
    clearInterval(timer);
    rmSync(filler);
  };
}

/** Damages all job data that the node stores now, and what arrives until the fault is healed. */
function damageCopies({ node, draw }: Target): Heal {
  const damaged = new Set<string>();
  const damage = (): void => {
    const paths = ["store/??/*.pack", "uploads/*.tar"].flatMap((glob) => find(node, glob));
    for (const path of new Set(paths).difference(damaged)) {
      damaged.add(path);
      corruptFile(path, draw);
    }
  };
  damage();
  const timer = setInterval(damage, REFILL_MILLIS);
  return () => clearInterval(timer);
}

/** If the server rejects the file, an operator repairs it or, failing that, brings the file back. */
async function corruptLog({ cluster, node, draw }: Target): Promise<Heal> {
  await node.stop(pick(draw, ["SIGTERM", "SIGKILL"] as const));
  const path = pick(
    draw,
    ["log.sqlite", "log.sqlite-wal", "snapshots/*"].flatMap((glob) => find(node, glob)),
  );
  const original = readFileSync(path);
  corruptFile(path, draw);
  return async () => {
    const { exits } = node;
    node.start();
    while (node.exits === exits) {
      if (await cluster.status(node.name).catch(() => null)) return;
      await Bun.sleep(REFILL_MILLIS);
    }
    await node.stop("SIGKILL");
    const repair = await cluster.nl(["cluster", "repair", "--yes", "--dir", node.directory]);
    if (repair.code !== 0) writeFileSync(path, original);
    node.start();
  };
}

/** Drains a node of a healthy cluster, which has to succeed, if need be after an election. */
export async function drainAndUndrain(cluster: TestCluster, node: string): Promise<void> {
  cluster.history.record({ kind: "inject", node, fault: "drain" });
  await until(`${node} is drained`, () => drain(cluster, node, RECOVERY_MILLIS), RECOVERY_MILLIS);
  await Bun.sleep(PAUSE_MILLIS);
  await undrain(cluster, node);
  cluster.history.record({ kind: "heal", node, fault: "drain" });
}

/** Returns whether the drain completed. */
async function drain(cluster: TestCluster, node: string, timeoutMillis: number): Promise<boolean> {
  const reply = await cluster.history.call({ name: "drain", node }, async () => {
    const flags = ["--deadline", "1s", "--timeout", `${timeoutMillis}ms`];
    const { code, stderr } = await cluster.nl(["drain", node, ...flags]);
    return code === 0 ? { outcome: "ok" } : { outcome: "unknown", message: stderr };
  });
  return reply.outcome === "ok";
}

async function undrain(cluster: TestCluster, node: string): Promise<void> {
  const client = new RecordingClient(cluster.api, cluster.history);
  const request = { method: "POST", path: `/v1/nodes/${node}/undrain` } as const;
  await persist(() => client.call({ name: "undrain", node }, request));
}

const find = ({ directory }: TestNode, glob: string): readonly string[] =>
  unlessDeleted(() =>
    [...new Bun.Glob(glob).scanSync({ cwd: directory, absolute: true })].sort(),
  ) ?? [];

function corruptFile(path: string, draw: Draw): void {
  unlessDeleted(() => {
    const original = new Uint8Array(readFileSync(path));
    if (original.length === 0) return;
    const { bytes } = pick(draw, [flipped, zeroedSector, cutOff])(original, draw);
    const file = openSync(path, "r+");
    writeFileSync(file, bytes ?? "");
    ftruncateSync(file, bytes?.length ?? 0);
    closeSync(file);
  });
}

/** The node deletes files and directories while they are being damaged. */
function unlessDeleted<T>(action: () => T): T | null {
  try {
    return action();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return null;
    throw error;
  }
}
