import { join } from "node:path";
import { freePorts, value } from "../../../engine/api/testing/live-cluster.ts";
import type { Client } from "../../../engine/client/client.ts";
import { FakeTaskHost } from "../../../engine/executor/testing/fake-task-host.ts";
import { ok } from "../../../engine/lib/result.ts";
import { defaultNodeConfig } from "../../../engine/model/node/default-node-config.ts";
import { bunClock, bunRandom, bunTimers } from "../../../engine/node/bun-platform.ts";
import { joinNode } from "../../../engine/node/join-node.ts";
import { openWorker } from "../../../engine/node/open-node.ts";
import { startWorker } from "../../../engine/node/worker.ts";
import { AMPLE_DISK } from "../../../engine/storage/disk/disk-watch.ts";

type Invitation = { readonly token: string; readonly members: readonly string[] };
type Worker = { readonly host: FakeTaskHost; readonly stop: () => Promise<void> };

const VERSION = "0.0.0-test";
const MACHINE = { cpuMillis: 2_000, memoryBytes: 2 ** 33, labels: { "live-worker": "true" } };

/** Worker nodes of a `LiveCluster`, in this process, with fake tasks and disks. */
export class LiveWorkers {
  /** The workers that report a full disk. */
  readonly fullDisks = new Set<string>();
  readonly #invitation: Invitation;
  readonly #directory: string;
  readonly #running = new Map<string, Worker>();

  private constructor(invitation: Invitation, directory: string) {
    this.#invitation = invitation;
    this.#directory = directory;
  }

  static async create(client: Client, directory: string): Promise<LiveWorkers> {
    const request = { role: "worker", lifetimeMillis: 0, uses: 100 } as const;
    const { token, addresses: members } = value(await client.createJoinToken(request));
    return new LiveWorkers({ token, members }, directory);
  }

  /** Adds the worker to the cluster without starting it. */
  async join(name: string): Promise<string> {
    const address = `127.0.0.1:${(await freePorts(1))[0]}`;
    const addresses = { rpcAddress: address, httpAddress: address };
    const directory = join(this.#directory, name);
    const node = { name, learner: false, isWorker: true, version: VERSION, directory, addresses };
    value(await joinNode({ ...this.#invitation, ...node, random: bunRandom() }));
    return directory;
  }

  async start(name: string): Promise<void> {
    const host = new FakeTaskHost({ clock: bunClock(), timers: bunTimers() });
    host.runMillis = null;
    const { stop } = await startWorker({
      ...value(await openWorker(await this.join(name))),
      worker: host,
      machine: MACHINE,
      disk: { ...AMPLE_DISK, shortage: () => (this.fullDisks.has(name) ? "no space" : null) },
      config: { ...defaultNodeConfig({ cores: 2, profile: "development" }), webPort: "off" },
      reload: async () => ok({ changed: [], waiting: [] }),
      version: VERSION,
      logger: { log: () => {} },
    });
    this.#running.set(name, { host, stop });
  }

  host(name: string): FakeTaskHost {
    const worker = this.#running.get(name);
    if (worker === undefined) throw new Error(`${name} is not running`);
    return worker.host;
  }

  async stopOne(name: string): Promise<void> {
    await this.#running.get(name)?.stop();
    this.#running.delete(name);
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((name) => this.stopOne(name)));
  }
}
