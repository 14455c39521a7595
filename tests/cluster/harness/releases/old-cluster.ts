import { join } from "node:path";
import { readClusterFile } from "../../../../cmd/data-root/cluster-file.ts";
import { ownerFlag } from "../../../../cmd/up/owner-flag.ts";
import type { ClusterStatus, Job } from "../../../../engine/client/client.ts";
import type { GrpcClient } from "../../../../engine/client/grpc-client.ts";
import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../../../engine/model/feature-level.ts";
import { newJob } from "../jobs.ts";
import { Lab } from "../lab.ts";
import { LocalCluster } from "../local-cluster.ts";
import { oldBuild, type Release } from "../old-build.ts";
import { isAlive } from "../processes.ts";
import { program } from "../program.ts";
import { until } from "../until.ts";
import { Witness } from "../witness.ts";
import { type Connect, connectAsAdmin, releasedConnect } from "./released-client.ts";
import { Webhook } from "./webhook.ts";

type JobFields = Readonly<Record<string, unknown>>;

export const ARTIFACT = "kept";
/** A job needs a sandbox to leave artifacts. */
export const WITH_ARTIFACT: JobFields = { driver: "process", artifacts: [ARTIFACT] };

/** The snapshot threshold of the old nodes: the lowest that they accept. */
const SNAPSHOTS = { NL_SNAPSHOT_ENTRIES: "100", NL_SNAPSHOT_KEEP: "0" };
/** The first release has no worker nodes, artifacts or node requirements. */
const FIRST_RELEASE_LEVEL = 1;
const RECEIVERS_LEVEL = 9;
/** Most jobs run without a sandbox, so that they can write to the lab. */
const ALLOW_PLAIN = ["--allow", "plain"];
const HTTP_OFFSET = 10;
const WORKER_OFFSET = 5;
const WAIT_MILLIS = 60_000;

/** Three servers of a release, and a worker node if it had them, which a test upgrades. */
export class OldCluster {
  readonly release: Release;
  readonly oldProgram: readonly string[];
  readonly lab: Lab;
  /** The same cluster, with the program of the release and with that of this version. */
  readonly old: LocalCluster;
  readonly now: LocalCluster;
  /** For work after the upgrade: the release's own CLI if this version still serves it. */
  readonly cli: LocalCluster;
  readonly connectWith: Connect;
  readonly client: GrpcClient;
  /** The release can be upgraded while it runs, and has `outputs`. */
  readonly isSupported: boolean;
  readonly witness: Witness;
  readonly webhook: Webhook;
  readonly hasWorker: boolean;
  readonly hasArtifacts: boolean;
  #worker: { readonly process: Bun.Subprocess; readonly flags: readonly string[] } | null = null;

  private constructor(
    release: Release,
    parts: Pick<OldCluster, "oldProgram" | "lab" | "old" | "now" | "webhook" | "connectWith">,
  ) {
    this.release = release;
    this.oldProgram = parts.oldProgram;
    this.lab = parts.lab;
    this.old = parts.old;
    this.now = parts.now;
    this.webhook = parts.webhook;
    this.isSupported = release.featureLevel >= OLDEST_LEVEL;
    this.cli = this.isSupported ? parts.old : parts.now;
    this.connectWith = parts.connectWith;
    this.client = this.connect();
    this.witness = new Witness(parts.lab.path("witness"));
    this.hasWorker = release.featureLevel > FIRST_RELEASE_LEVEL;
    this.hasArtifacts = this.hasWorker;
  }

  static async start(
    release: Release,
    settings: Readonly<Record<string, string>> = {},
  ): Promise<OldCluster> {
    const lab = new Lab();
    const oldProgram = await oldBuild(lab, release);
    const old = await LocalCluster.allocate(lab, "dev", oldProgram);
    const words = ["up", "--port-base", `${old.portBase}`, ...release.driverFlags];
    const webhook = new Webhook();
    const allowed = release.featureLevel >= RECEIVERS_LEVEL && { NL_NOTIFY_HOST: webhook.host };
    const up = await old.nl(words, { env: { ...SNAPSHOTS, ...allowed, ...settings } });
    if (up.code !== 0) throw new Error(`nl up failed: ${up.stderr}`);
    const now = await LocalCluster.allocate(lab, "dev");
    const connectWith = await releasedConnect();
    const cluster = new OldCluster(release, { oldProgram, lab, old, now, webhook, connectWith });
    if (cluster.hasWorker)
      await cluster.#joinWorker([...oldProgram, "agent", ...release.driverFlags]);
    return cluster;
  }

  /** Without n3, which the tests drain. The worker node is last. */
  get workingNodes(): readonly string[] {
    return this.hasWorker ? ["n1", "n2", "w1"] : ["n1", "n2"];
  }

  connect(addresses?: readonly string[]): GrpcClient {
    return connectAsAdmin(this.connectWith, this.now, addresses);
  }

  /** Job fields that select a node, if the release supports that. */
  onNode(nodeId: string): JobFields {
    return this.hasWorker ? { require: [`node=${nodeId}`] } : {};
  }

  async submit(
    script: string,
    fields: JobFields = {},
    { interactive = false } = {},
  ): Promise<string> {
    const defaults = { driver: "plain", resources: { cpu: 0.1 } };
    const { jobId, spec } = newJob({ command: ["sh", "-c", script], ...defaults, ...fields });
    const submitted = await this.client.submitJob({ jobId, spec: { ...spec, interactive } });
    if (!submitted.ok) throw new Error(submitted.error.message);
    return jobId;
  }

  async wait(jobId: string): Promise<Job> {
    const finished = await this.client.waitJob(jobId, AbortSignal.timeout(WAIT_MILLIS));
    if (!finished.ok) throw new Error(`${jobId}: ${finished.error.message}`);
    return finished.value;
  }

  async readArtifact(jobId: string, client = this.client): Promise<string> {
    const request = { jobId, attempt: 0, path: ARTIFACT, list: false };
    const parts: Uint8Array[] = [];
    for await (const chunk of client.readArtifacts(request, AbortSignal.timeout(WAIT_MILLIS))) {
      if (!chunk.ok) throw new Error(`${jobId}: ${chunk.error.message}`);
      parts.push(chunk.value.data);
    }
    return Buffer.concat(parts).toString();
  }

  /** Stops the old agent as systemd would, and starts this version instead. */
  async upgrade(id: string): Promise<void> {
    const pid = this.now.agentPid(id);
    this.now.signal(id, "SIGTERM");
    await until(`${id} has stopped`, () => !isAlive(pid));
    const flags = [...ALLOW_PLAIN, ...this.#ownerFlag(), "--notify-host", this.webhook.host];
    this.now.startAgent(id, ...flags);
    await until(`${id} is in sync`, async () => {
      const status = await this.status(id);
      return status?.ready === true && status.appliedIndex >= status.commitIndex;
    });
  }

  /** The server may lead already: it can win an election, and a transfer can succeed late. */
  async makeLeader(id: string): Promise<void> {
    await until(`${id} leads`, async () => {
      if ((await this.status(id))?.leaderId === id) return true;
      const transferred = await this.client.transferLeader(id);
      if (!transferred.ok) throw new Error(transferred.error.message);
      return true;
    });
  }

  /** Starts the stopped servers with this version, and returns what `nl up` has reported. */
  async startAll(): Promise<string> {
    const env = { NL_NOTIFY_HOST: this.webhook.host };
    const { code, stderr } = await this.now.nl(["up", ...ALLOW_PLAIN], { env });
    if (code !== 0) throw new Error(`nl up failed: ${stderr}\n${this.now.tail("n1")}`);
    return stderr;
  }

  async untilRaised(): Promise<void> {
    await until("the level rises", async () => {
      return (await this.status("n1"))?.featureLevel === FEATURE_LEVEL;
    });
  }

  /** Does nothing if the release had no worker nodes. */
  async stopWorker(): Promise<void> {
    this.#worker?.process.kill("SIGTERM");
    await this.#worker?.process.exited;
  }

  /** Starts the stopped worker node with this version. */
  startWorker(): void {
    if (this.#worker === null) return;
    this.startNode("w1", program("agent", ...ALLOW_PLAIN, ...this.#worker.flags));
  }

  /** Runs this version. It takes no jobs, because no disk has the space that it requires. */
  async addWorkerWithLowDisk(id: string): Promise<void> {
    const flags = [...(await this.joinFlags("worker", WORKER_OFFSET + 1)), "--min-free", "500Ti"];
    this.startNode(id, program("agent", "--name", id, "--driver", "plain", ...flags));
  }

  /** The flags with which an agent joins through n1. */
  async joinFlags(
    role: "server" | "worker",
    portOffset: number,
    host = "127.0.0.1",
  ): Promise<readonly string[]> {
    const { old, client } = this;
    const token = await until(`the cluster accepts a ${role}`, async () => {
      const created = await client.createJoinToken({ lifetimeMillis: 0, uses: 0, role });
      return created.ok && created.value.token;
    });
    return [
      ...["--roles", role, "--join", token],
      ...["--addr", `127.0.0.1:${old.portBase + HTTP_OFFSET}`],
      ...["--listen", `${host}:${old.portBase + portOffset}`],
    ];
  }

  /** Starts a node that `nl up` does not manage. */
  startNode(id: string, agent: readonly string[]): Bun.Subprocess {
    return Bun.spawn([...agent, "--dir", join(this.now.root, id)], {
      env: this.lab.env,
      stdio: ["ignore", "ignore", Bun.file(this.lab.path(`${id}.log`))],
    });
  }

  /** This server's own status; null if it does not respond. */
  async status(id: string, address = this.now.addressOf(id)): Promise<ClusterStatus | null> {
    const client = this.connect([address]);
    const status = await client.getStatus();
    client.close();
    return status.ok && status.value.nodeId === id ? status.value : null;
  }

  async close(): Promise<void> {
    this.client.close();
    await this.lab.close();
    await this.webhook.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** As `nl up` passes it. Without it, a server runs no jobs with `here`. */
  #ownerFlag(): readonly string[] {
    const read = readClusterFile(this.now.root);
    return read.ok && read.value !== null ? ownerFlag(this.now.root, read.value) : [];
  }

  async #joinWorker(agent: readonly string[]): Promise<void> {
    const flags = await this.joinFlags("worker", WORKER_OFFSET);
    this.#worker = { process: this.startNode("w1", [...agent, ...flags]), flags };
    await until("the worker node has registered", async () => {
      const listed = await this.client.listNodes();
      const nodes = listed.ok ? listed.value.nodes : [];
      return nodes.some(({ id, drivers }) => id === "w1" && drivers.length > 0);
    });
  }
}
