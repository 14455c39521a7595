import { join } from "node:path";
import { VERSION } from "../../../cmd/cli/version.ts";
import { findFreePorts } from "../../../cmd/data-root/ports.ts";
import type { Client } from "../../../engine/client/client.ts";
import { FakeTaskHost } from "../../../engine/executor/testing/fake-task-host.ts";
import { ok } from "../../../engine/lib/result.ts";
import { defaultNodeConfig } from "../../../engine/model/node/default-node-config.ts";
import { bunClock, bunLogger, bunRandom, bunTimers } from "../../../engine/node/bun-platform.ts";
import { joinNode } from "../../../engine/node/join-node.ts";
import { openWorker } from "../../../engine/node/open-node.ts";
import { startWorker } from "../../../engine/node/worker.ts";
import type { Lease } from "../../../engine/platform/task-host.ts";
import { AMPLE_DISK } from "../../../engine/storage/disk/disk-watch.ts";
import { need } from "../lab/running-cluster.ts";

/** What a node needs to join as a worker. */
export type WorkerJoin = {
  readonly name: string;
  readonly token: string;
  readonly members: readonly string[];
  readonly rpcAddress: string;
};

type Worker = { readonly host: FakeTaskHost; readonly stop: () => Promise<void> };

const FIRST_PORT = 23_400;
const PORT_STEP = 100;
/** The handshakes of all workers at once would time out on this one event loop. */
const JOINS_AT_ONCE = 4;
const CORES = 2;
/** Without labels, each worker counts as a machine of its own, so its lease applies. */
const MACHINE = { cpuMillis: CORES * 1000, memoryBytes: 8 * 2 ** 30, labels: {} };
/** About the time of `/bin/true` in a sandbox. */
const TASK_MILLIS = 10;

/** A token, a name and a free port for each of `count` workers. */
export async function planJoins(client: Client, count: number): Promise<readonly WorkerJoin[]> {
  const request = { role: "worker", lifetimeMillis: 0, uses: count } as const;
  const { token, addresses: members } = need(await client.createJoinToken(request));
  const port = await findFreePorts(FIRST_PORT, count, PORT_STEP);
  if (port === null) throw new Error(`no ${count} free ports for the workers`);
  return Array.from({ length: count }, (_, at) => ({
    name: `w${at + 1}`,
    token,
    members,
    rpcAddress: `127.0.0.1:${port + at}`,
  }));
}

/**
 * Worker nodes in this process. Each is the agent's own code with its own certificate and
 * connections; only the task host is a fake, whose tasks are timers.
 */
export class WorkerFleet {
  readonly #clock = bunClock();
  readonly #workers: Worker[] = [];
  /** The newest lease of each worker. */
  readonly #leases = new Map<string, Lease>();
  #oldestLeaseMillis = 0;
  readonly #expired = new Set<string>();

  static async start(root: string, joins: readonly WorkerJoin[]): Promise<WorkerFleet> {
    const fleet = new WorkerFleet();
    const waiting = joins.values();
    const addWaiting = async (): Promise<void> => {
      for (const plan of waiting) await fleet.#add(join(root, plan.name), plan);
    };
    await Promise.all(Array.from({ length: JOINS_AT_ONCE }, addWaiting));
    return fleet;
  }

  /** The number of tasks that each worker has started. */
  get startCounts(): readonly number[] {
    return this.#workers.map(({ host }) => host.starts.length);
  }

  /** The number of heartbeats and reports that a leader has acknowledged. */
  get callCount(): number {
    return this.#workers.reduce((sum, { host }) => sum + host.leases.length, 0);
  }

  /** Returns a function that tests whether every worker has a lease that it requested after now. */
  awaitRenewals(): () => boolean {
    const sinceMillis = this.#clock.monotonicMillis();
    const isRenewed = (lease: Lease): boolean => lease.sentAtBootMillis > sinceMillis;
    return () => [...this.#leases.values()].filter(isRenewed).length === this.#workers.length;
  }

  /** Since the last call: the workers whose lease expired, and the greatest age of a lease. */
  takeLeaseAges(): { readonly expired: number; readonly oldestMillis: number } {
    for (const name of this.#leases.keys()) this.#noteAge(name);
    const ages = { expired: this.#expired.size, oldestMillis: this.#oldestLeaseMillis };
    this.#expired.clear();
    this.#oldestLeaseMillis = 0;
    return ages;
  }

  async stop(): Promise<void> {
    await Promise.all(this.#workers.splice(0).map(({ stop }) => stop()));
  }

  async #add(directory: string, { rpcAddress, ...plan }: WorkerJoin): Promise<void> {
    const addresses = { rpcAddress, httpAddress: rpcAddress };
    const role = { learner: false, isWorker: true, version: VERSION };
    need(await joinNode({ ...plan, ...role, directory, addresses, random: bunRandom() }));
    const host = new FakeTaskHost({ clock: this.#clock, timers: bunTimers() });
    host.runMillis = TASK_MILLIS;
    host.onLease = (lease) => this.#onLease(plan.name, lease);
    const node = await startWorker({
      ...need(await openWorker(directory)),
      worker: host,
      machine: MACHINE,
      disk: AMPLE_DISK,
      config: { ...defaultNodeConfig({ cores: CORES, profile: "development" }), webPort: "off" },
      reload: async () => ok({ changed: [], waiting: [] }),
      version: VERSION,
      logger: bunLogger({
        level: () => "warn",
        write: (line) => process.stderr.write(line),
        fields: { node: plan.name },
      }),
    });
    this.#workers.push({ host, stop: node.stop });
  }

  #onLease(name: string, lease: Lease): void {
    this.#noteAge(name);
    // The response to a long poll can follow that to a later report.
    const newest = this.#leases.get(name)?.sentAtBootMillis ?? 0;
    if (lease.sentAtBootMillis > newest) this.#leases.set(name, lease);
  }

  #noteAge(name: string): void {
    const lease = this.#leases.get(name);
    if (lease === undefined) return;
    const ageMillis = this.#clock.monotonicMillis() - lease.sentAtBootMillis;
    this.#oldestLeaseMillis = Math.max(this.#oldestLeaseMillis, ageMillis);
    if (ageMillis >= lease.termAfterMillis) this.#expired.add(name);
  }
}
