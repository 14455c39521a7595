import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import { connect, type GrpcClient } from "../../client/grpc-client.ts";
import { FakeTaskHost } from "../../executor/testing/fake-task-host.ts";
import { ok, type Result } from "../../lib/result.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import {
  type JobId,
  mintJobId,
  type NodeId,
  type PeerId,
  type UnixMillis,
} from "../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { defaultNodeConfig } from "../../model/node/default-node-config.ts";
import type { CompatSettings, NodeConfig } from "../../model/node/node-config.ts";
import { bunClock, bunRandom, bunTimers } from "../../node/bun-platform.ts";
import { newNodes } from "../../node/create-cluster.ts";
import { type RunningNode, startNode } from "../../node/server.ts";
import type { Logger } from "../../platform/logger.ts";
import {
  certificateDirectory,
  saveAuthority,
} from "../../security/certificates/certificate-files.ts";
import {
  type Authority,
  createKeyRequest,
  type KeyedCertificate,
} from "../../security/certificates/certificates.ts";
import type { Role } from "../../security/identity.ts";
import { AMPLE_DISK } from "../../storage/disk/disk-watch.ts";
import { MemoryLogStore } from "../../storage/memory-log-store.ts";
import { MemorySnapshots, snapshotMemory } from "../../storage/snapshots/memory-snapshots.ts";
import { AUTHORITY, CLUSTER_ID, clientCertificate, nodeCertificate } from "./live-certificates.ts";

/**
 * A busy machine must not change the leader. The first election, and the one after a leader has
 * stopped, do not wait for this timeout.
 */
const ELECTION_TICKS = { electionTicksMin: 50, electionTicksMax: 100 };

type LiveNode = {
  readonly id: NodeId;
  readonly address: string;
  readonly tasks: FakeTaskHost;
  readonly running: RunningNode;
};

/** Whole nodes in this process: real gRPC and mTLS on loopback, logs in memory, fake tasks. */
export class LiveCluster {
  readonly nodes: LiveNode[] = [];
  readonly authority: Authority = AUTHORITY;
  /** Contains each node's directory, with the CA's key as on a real server. */
  readonly #directory: string;
  readonly #clients: GrpcClient[] = [];
  /** By user. */
  readonly #certificateCounts = new Map<string, number>();

  private constructor(directory: string) {
    this.#directory = directory;
  }

  static async start(
    size: number,
    config: {
      /** Also restores the default election timeout of 10 to 20 ticks. */
      readonly tickMillis?: number;
      /** By node; the others serve nl's own clients only. */
      readonly compat?: readonly CompatSettings[];
      /** Overrides the defaults on every node; the cluster starts at `holdLevel`. */
      readonly node?: Partial<NodeConfig>;
      readonly logger?: Logger;
      /** The nodes that run no jobs. */
      readonly serversOnly?: readonly string[];
    } = {},
  ): Promise<LiveCluster> {
    const { tickMillis } = config;
    const now = Date.now() as UnixMillis;
    const directory = await mkdtemp(join(tmpdir(), "nl-live-"));
    const cluster = new LiveCluster(directory);
    const ports = await freePorts(size * 2);
    const members = Array.from({ length: size }, (_, at) => ({
      nodeId: `n${at + 1}` as NodeId,
      peerId: (at + 1) as PeerId,
      storeId: `store-${at + 1}`,
      rpcAddress: `127.0.0.1:${ports[at * 2]}`,
      httpAddress: `127.0.0.1:${ports[at * 2 + 1]}`,
    }));
    const bootstrap = {
      clusterId: CLUSTER_ID,
      clusterName: "live",
      at: now,
      featureLevel: config.node?.holdLevel ?? FEATURE_LEVEL,
      members,
    };
    for (const [at, fresh] of newNodes(bootstrap).entries()) {
      const member = members[at];
      if (member === undefined) throw new Error("a member for each node");
      const { nodeId } = member;
      const leaf = await nodeCertificate(nodeId);
      const timers = bunTimers();
      const snapshots = snapshotMemory([[fresh.snapshot.id, fresh.snapshotBytes]]);
      const own = cluster.directoryOf(nodeId);
      value(await saveAuthority(certificateDirectory(own), AUTHORITY));
      const tasks = new FakeTaskHost({ timers, clock: bunClock() });
      tasks.runMillis = null;
      tasks.limits = [];
      const node = await startNode({
        identity: { ...member, clusterId: CLUSTER_ID },
        rpcAddress: member.rpcAddress,
        httpAddress: member.httpAddress,
        directory: own,
        tls: { ...leaf, caPem: cluster.authority.certificatePem },
        logStore: new MemoryLogStore({ timers, snapshot: fresh.snapshot }),
        snapshots: new MemorySnapshots(timers, snapshots),
        disk: AMPLE_DISK,
        worker: config.serversOnly?.includes(nodeId) ? null : tasks,
        config: {
          ...defaultNodeConfig({ cores: 2, profile: "development" }),
          ...(tickMillis === undefined ? ELECTION_TICKS : { tickMillis }),
          slots: 4,
          compat: config.compat?.[at] ?? null,
          ...config.node,
        },
        reload: async () => ok({ changed: [], waiting: [] }),
        version: "0.0.0-test",
        logger: config.logger ?? { log: () => {} },
      });
      cluster.nodes.push({ id: nodeId, address: member.rpcAddress, tasks, running: value(node) });
    }
    return cluster;
  }

  directoryOf(id: NodeId): string {
    return join(this.#directory, id);
  }

  get addresses(): readonly string[] {
    return this.nodes.map(({ address }) => address);
  }

  async client(
    options: {
      readonly addresses?: readonly string[];
      readonly role?: Role;
      readonly user?: string;
      /** Presented instead of a new certificate for `user`. */
      readonly leaf?: KeyedCertificate;
      readonly requestTimeoutMillis?: number;
    } = {},
  ): Promise<GrpcClient> {
    const { addresses = this.addresses, role = "admin", user = "alice" } = options;
    const { requestTimeoutMillis = 50_000 } = options;
    const number = this.#certificateCounts.get(user) ?? 0;
    this.#certificateCounts.set(user, number + 1);
    const leaf = options.leaf ?? (await clientCertificate(user, role, number));
    const client = connect({
      addresses,
      credentials: {
        ca: this.authority.certificatePem,
        cert: leaf.certificatePem,
        key: leaf.keyPem,
      },
      requestTimeoutMillis,
    });
    this.#clients.push(client);
    return client;
  }

  /** The node that leads, once every node has registered itself. */
  async leader(via?: GrpcClient): Promise<LiveNode> {
    const client = via ?? (await this.client());
    for (;;) {
      const status = value(await client.getStatus());
      const listed = status.leaderId === "" ? null : await client.listNodes();
      const isComplete =
        listed?.ok === true && listed.value.nodes.every(({ version }) => version !== "");
      const leader = this.nodes.find(({ id }) => id === status.leaderId);
      if (isComplete && leader !== undefined) return leader;
      await Bun.sleep(10);
    }
  }

  async follower(via?: GrpcClient): Promise<LiveNode> {
    const { id } = await this.leader(via);
    const other = this.nodes.find((node) => node.id !== id);
    if (other === undefined) throw new Error("one node has no follower");
    return other;
  }

  async stopNode(id: NodeId): Promise<void> {
    const at = this.nodes.findIndex((node) => node.id === id);
    const [node] = this.nodes.splice(at, 1);
    await node?.running.stop();
  }

  async stop(): Promise<void> {
    for (const client of this.#clients) client.close();
    await Promise.all(this.nodes.map(({ running }) => running.stop()));
    await rm(this.#directory, { recursive: true });
  }
}

export function value<T, E>(result: Result<T, E>): T {
  if (!result.ok) throw new Error(JSON.stringify(result.error));
  return result.value;
}

/** The certificate that a member's own client gets for a team. */
export async function teamCertificate(member: GrpcClient, team: string): Promise<KeyedCertificate> {
  const { requestPem, keyPem } = await createKeyRequest();
  const { certificatePem } = value(await member.call(AccessService.useTeam, { team, requestPem }));
  return { certificatePem, keyPem };
}

export const newJobId = (): JobId => mintJobId((n) => bunRandom().below(n));

export const specOf = (...command: string[]): JobSpec => ({
  ...SPEC_DEFAULTS,
  name: "test",
  command,
  image: "",
  env: {},
  labels: {},
  resources: { ...SPEC_DEFAULTS.resources, cpuMillis: 1, memoryBytes: 6 * 1024 * 1024, pids: 8 },
});

/** Below the ephemeral port range, so that a free port stays free until it is bound. */
const PORTS = { from: 30_000, to: 32_768 };
/** Test processes that run side by side have ports of their own. */
const LANES_MAX = 8;
const lane = Number(process.env["BUN_TEST_WORKER_ID"] ?? 0) % LANES_MAX;
const rows = (PORTS.to - PORTS.from) / LANES_MAX;
let row = Math.floor(Math.random() * rows);

/** No port is reused until all have been handed out. */
export async function freePorts(count: number): Promise<readonly number[]> {
  const ports: number[] = [];
  while (ports.length < count) {
    row = (row + 1) % rows;
    const port = PORTS.from + row * LANES_MAX + lane;
    if (await isFree(port)) ports.push(port);
  }
  return ports;
}

function isFree(port: number): Promise<boolean> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once("error", () => resolve(false));
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });
}
