import { join } from "node:path";
import { VERSION } from "../../../cmd/cli/version.ts";
import { findFreePorts } from "../../../cmd/data-root/ports.ts";
import type { Client } from "../../../engine/client/client.ts";
import { FakeTaskHost } from "../../../engine/executor/testing/fake-task-host.ts";
import { ok } from "../../../engine/lib/result.ts";
import { type AttemptId, type JobId, parseAttemptId } from "../../../engine/model/ids.ts";
import { defaultNodeConfig } from "../../../engine/model/node/default-node-config.ts";
import { bunClock, bunLogger, bunRandom, bunTimers } from "../../../engine/node/bun-platform.ts";
import { joinNode } from "../../../engine/node/join-node.ts";
import { openWorker } from "../../../engine/node/open-node.ts";
import { startWorker } from "../../../engine/node/worker.ts";
import type { Lease, TaskRequest } from "../../../engine/platform/task-host.ts";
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

const FIRST_PORT = 21_000;
const PORT_STEP = 100;
/** The handshakes of all workers at once would time out on this one event loop. */
const AT_ONCE = 8;
export const SLOTS = 4;
/** Without labels, each worker counts as a machine of its own, so its lease applies. */
const MACHINE = { cpuMillis: SLOTS * 1000, memoryBytes: 8 * 2 ** 30, labels: {} };
/** About the time of `/bin/true` in a sandbox. */
export const SHORT_MILLIS = 10;
/** Such a task runs until `endOldest` ends it. */
export const ENDLESS_MILLIS = 2 ** 31 - 1;
const POLL_MILLIS = 20;

/** A token, a name and a free port for each of `count` workers. */
export async function planJoins(client: Client, count: number): Promise<readonly WorkerJoin[]> {
  const request = { role: "worker", lifetimeMillis: 0, uses: count } as const;
  const { token, addresses: members } = need(await client.createJoinToken(request));
  const port = await findFreePorts(FIRST_PORT, count, PORT_STEP);
  if (port === null) throw new Error(`no ${count} free ports for the workers`);
  return Array.from({ length: count }, (_, at) => ({
    name: workerName(at),
    token,
    members,
    rpcAddress: `127.0.0.1:${port + at}`,
  }));
}

const workerName = (at: number): string => `w${at + 1}`;

/** Creates the directories of `count` workers. */
export async function joinWorkers(client: Client, root: string, count: number): Promise<void> {
  await inTurns(await planJoins(client, count), async ({ rpcAddress, ...plan }) => {
    const addresses = { rpcAddress, httpAddress: rpcAddress };
    const role = { learner: false, isWorker: true, version: VERSION };
    const directory = join(root, plan.name);
    need(await joinNode({ ...plan, ...role, directory, addresses, random: bunRandom() }));
  });
}

/**
 * Hollow workers in this process. Each is the agent's own code with its own certificate and
 * connections; only the task host is a fake, whose tasks are timers.
 */
export class WorkerFleet {
  /** The duration of each task that starts from now on. */
  taskMillis: () => number = () => SHORT_MILLIS;
  /** The heartbeats and reports that a leader has acknowledged. */
  callCount = 0;
  /** How often each job has been started. */
  readonly startCounts = new Map<JobId, number>();
  readonly #root: string;
  readonly #clock = bunClock();
  readonly #workers: Worker[] = [];
  /** The endless tasks, oldest first. */
  readonly #endless: (readonly [FakeTaskHost, AttemptId])[] = [];
  /** The newest lease of each worker. */
  readonly #leases = new Map<string, Lease>();
  #oldestLeaseMillis = 0;
  readonly #expired = new Set<string>();

  /** `root` has the directories from `joinWorkers`. */
  constructor(root: string) {
    this.#root = root;
  }

  get size(): number {
    return this.#workers.length;
  }

  get endlessCount(): number {
    return this.#endless.length;
  }

  get idleCount(): number {
    return this.#workers.filter(({ host }) => host.starts.length === 0).length;
  }

  /** Starts further workers, and waits for their leases. */
  async growTo(count: number): Promise<void> {
    const names = Array.from({ length: count }, (_, at) => workerName(at)).slice(this.size);
    await inTurns(names, (name) => this.#start(name));
  }

  endOldest(count: number): void {
    for (const [host, attemptId] of this.#endless.splice(0, count)) host.exit(attemptId, 0);
  }

  /** Returns a function that tests whether every worker has a lease that it requested after now. */
  awaitRenewals(): () => boolean {
    const sinceMillis = this.#clock.monotonicMillis();
    const isRenewed = (lease: Lease): boolean => lease.sentAtBootMillis > sinceMillis;
    return () => [...this.#leases.values()].filter(isRenewed).length === this.size;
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

  async #start(name: string): Promise<void> {
    const host = new FakeTaskHost({ clock: this.#clock, timers: bunTimers() });
    host.onStart = (request) => this.#onStart(host, request);
    host.onLease = (lease) => {
      host.leases.length = 0;
      this.#onLease(name, lease);
    };
    const config = defaultNodeConfig({ cores: SLOTS, profile: "development" });
    const node = await startWorker({
      ...need(await openWorker(join(this.#root, name))),
      worker: host,
      machine: MACHINE,
      disk: AMPLE_DISK,
      config: { ...config, slots: SLOTS, webPort: "off" },
      reload: async () => ok({ changed: [], waiting: [] }),
      version: VERSION,
      logger: bunLogger({
        level: () => "error",
        write: (line) => process.stderr.write(line),
        fields: { node: name },
      }),
    });
    this.#workers.push({ host, stop: node.stop });
    while (!this.#leases.has(name)) await Bun.sleep(POLL_MILLIS);
  }

  #onStart(host: FakeTaskHost, { attemptId }: TaskRequest): void {
    host.runMillis = this.taskMillis();
    if (host.runMillis === ENDLESS_MILLIS) this.#endless.push([host, attemptId]);
    const { jobId } = parseAttemptId(attemptId);
    this.startCounts.set(jobId, (this.startCounts.get(jobId) ?? 0) + 1);
  }

  #onLease(name: string, lease: Lease): void {
    this.callCount += 1;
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

async function inTurns<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
  const waiting = items.values();
  const takeWaiting = async (): Promise<void> => {
    for (const item of waiting) await work(item);
  };
  await Promise.all(Array.from({ length: AT_ONCE }, takeWaiting));
}
