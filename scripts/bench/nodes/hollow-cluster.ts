import { cpSync, existsSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { nodeDirectory } from "../../../cmd/data-root/cluster-file.ts";
import { waitForExit } from "../../../cmd/data-root/process-file.ts";
import { connect, type GrpcClient } from "../../../engine/client/grpc-client.ts";
import { splitAddress } from "../../../engine/lib/network/host-of.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { readNodeAddresses } from "../../../engine/node/node-addresses.ts";
import { LAST_RELEASE } from "../../../tests/cluster/harness/old-build.ts";
import { processCpuMillis } from "../lab/cpu-time.ts";
import { nodeId } from "../lab/failover-cluster.ts";
import type { Lab, Started } from "../lab/lab.ts";
import { createDirectories, nodeTarget, startNode } from "../lab/nl-cluster.ts";
import { benchSpec, freshId } from "../lab/payload.ts";
import { need } from "../lab/running-cluster.ts";
import { joinWorkers, WorkerFleet } from "./worker-fleet.ts";

export type Shape = { readonly servers: number; readonly workers: number };

type Build = { readonly binary: string; readonly flags?: readonly string[] };

const NAME = "hollow";
export const WAIT_MILLIS_MAX = 900_000;
const POLL_MILLIS = 100;
/** Polls of the status must not add much to the leader's time. */
const STATUS_POLL_MILLIS = 500;
const SUBMITTED_AT_ONCE = 1_000;

/** Real servers that run no jobs, with hollow workers. The first server leads. */
export class HollowCluster {
  readonly root: string;
  readonly addresses: readonly string[];
  readonly binary: string;
  readonly client: GrpcClient;
  readonly fleet: WorkerFleet;
  readonly #lab: Lab;
  readonly #build: Build;
  readonly #servers: Started[];

  private constructor(lab: Lab, build: Build, servers: number) {
    this.root = join(lab.directory, NAME);
    this.addresses = Array.from(
      { length: servers },
      (_, at) => need(readNodeAddresses(nodeDirectory(this.root, nodeId(at)))).rpcAddress,
    );
    const target = nodeTarget(this.root, splitAddress(this.addresses[0] ?? "").port);
    this.client = connect({
      addresses: this.addresses,
      credentials: { ca: target.caPem, cert: target.certificatePem, key: target.keyPem },
      requestTimeoutMillis: WAIT_MILLIS_MAX,
    });
    this.binary = build.binary;
    this.fleet = new WorkerFleet(this.root);
    this.#lab = lab;
    this.#build = build;
    this.#servers = this.addresses.map((_, at) => this.#startServer(at));
  }

  /** Returns the directory of a stopped cluster whose workers have joined. Both builds can open it. */
  static async prepare(lab: Lab, binary: string, { servers, workers }: Shape): Promise<string> {
    const parent = process.env["NL_BENCH_PREPARED"] ?? lab.directory;
    const prepared = join(parent, `${servers}-servers-${workers}-workers`);
    if (existsSync(prepared)) return prepared;
    await createDirectories(join(lab.directory, NAME), servers);
    const flags = ["--hold-level", `${LAST_RELEASE.featureLevel}`];
    const cluster = new HollowCluster(lab, { binary, flags }, servers);
    await cluster.transferTo(0);
    await joinWorkers(cluster.client, cluster.root, workers);
    cluster.client.close();
    await lab.stop(cluster.#servers, "SIGTERM");
    cpSync(cluster.root, `${prepared}.new`, { recursive: true });
    renameSync(`${prepared}.new`, prepared);
    rmSync(cluster.root, { recursive: true });
    return prepared;
  }

  /** Starts the servers of a copy. No worker runs yet. */
  static async open(lab: Lab, binary: string, prepared: string): Promise<HollowCluster> {
    const root = join(lab.directory, NAME);
    cpSync(prepared, root, { recursive: true });
    const servers = [0, 1, 2].filter((at) => existsSync(nodeDirectory(root, nodeId(at))));
    const cluster = new HollowCluster(lab, { binary }, servers.length);
    await cluster.transferTo(0);
    return cluster;
  }

  /** Of the first server, since its start. */
  get cpuMillis(): number {
    return processCpuMillis(this.#first.pid);
  }

  get cpuMillisByServer(): readonly number[] {
    return this.#servers.map(({ pid }) => processCpuMillis(pid));
  }

  get residentMegabytes(): number {
    const status = readFileSync(`/proc/${this.#first.pid}/status`, "latin1");
    return Number(/^VmRSS:\s+(\d+)/m.exec(status)?.[1]) / 1024;
  }

  async cpuMillisOf(work: () => Promise<unknown>): Promise<number> {
    const before = this.cpuMillis;
    await work();
    return this.cpuMillis - before;
  }

  /** A transfer is given up if its target lags, as it may under load. */
  transferTo(at: number): Promise<void> {
    return until(async () => {
      const status = await this.client.getStatus();
      if (!status.ok) return false;
      const { ready, leaderId } = status.value;
      if (ready && leaderId !== nodeId(at)) await this.client.transferLeader(nodeId(at));
      return ready && leaderId === nodeId(at);
    });
  }

  async stopFirst(signal: NodeJS.Signals): Promise<void> {
    process.kill(this.#first.pid, signal);
    await waitForExit(this.#first.pid, WAIT_MILLIS_MAX);
    await this.#lab.stop([this.#first]);
  }

  /** Returns when every worker has a new lease. */
  async restartFirst(signal: NodeJS.Signals): Promise<void> {
    await this.stopFirst(signal);
    this.#servers[0] = this.#startServer(0);
    await this.untilRenewed();
  }

  untilRenewed(): Promise<void> {
    return until(this.fleet.awaitRenewals());
  }

  /** Until no job is unfinished. */
  untilIdle(): Promise<void> {
    return until(async () => {
      const status = await this.client.getStatus();
      const counts = status.ok ? status.value.counts : undefined;
      return counts !== undefined && counts.pending + counts.assigned + counts.running === 0;
    }, STATUS_POLL_MILLIS);
  }

  /** Separate jobs, each with its own command. */
  async submit(count: number, change: (at: number) => Partial<JobSpec> = () => ({})) {
    for (let first = 0; first < count; first += SUBMITTED_AT_ONCE) {
      const batch = Array.from({ length: Math.min(SUBMITTED_AT_ONCE, count - first) }, (_, at) => ({
        jobId: freshId(),
        spec: { ...benchSpec("nodes", ["true", `${first + at}`]), ...change(first + at) },
      }));
      const rejected = need(await this.client.submitJobs(batch)).find(({ failure }) => failure);
      if (rejected !== undefined) throw new Error(JSON.stringify(rejected));
    }
  }

  async stop(): Promise<void> {
    this.client.close();
    await this.#lab.stop(this.#servers);
    await this.fleet.stop();
    rmSync(this.root, { recursive: true });
  }

  get #first(): Started {
    return this.#servers[0] as Started;
  }

  #startServer(at: number): Started {
    return startNode(this.#lab, NAME, { at, profileDirectory: null, ...this.#build });
  }
}

export async function until(
  isMet: () => boolean | Promise<boolean>,
  pollMillis = POLL_MILLIS,
): Promise<void> {
  const deadline = performance.now() + WAIT_MILLIS_MAX;
  while (!(await isMet())) {
    if (performance.now() > deadline) throw new Error(`timed out: ${isMet}`);
    await Bun.sleep(pollMillis);
  }
}
