import { readFileSync } from "node:fs";
import { join } from "node:path";
import { clusterFile, readClusterFile } from "../../../cmd/data-root/cluster-file.ts";
import { agentPid, logSince, startAgent } from "../../../cmd/data-root/node-process.ts";
import { connect, type GrpcClient } from "../../../engine/client/grpc-client.ts";
import type { NodeId } from "../../../engine/model/ids.ts";
import { createCluster } from "../../../engine/node/create-cluster.ts";
import { type StoredPack, storedPacks } from "../../../engine/storage/testing/stored-packs.ts";
import { freePorts } from "./free-ports.ts";
import type { Lab } from "./lab.ts";
import { allProcesses, argvOf, isAlive, send } from "./processes.ts";
import { program as currentProgram } from "./program.ts";
import { type Outcome, runNl } from "./run-nl.ts";
import { until } from "./until.ts";

const LOOPBACK = "127.0.0.1";
const HTTP_OFFSET = 10;
const REQUEST_MILLIS = 30_000;

type CliOptions = {
  readonly env?: Readonly<Record<string, string>>;
  readonly stdin?: string;
  readonly cwd?: string;
  readonly limitMillis?: number;
};

/** One cluster of `nl up` on this machine, and everything a test does to it. */
export class LocalCluster {
  readonly root: string;
  readonly portBase: number;
  /** The address at which the nodes listen. */
  readonly host: string;
  readonly #lab: Lab;
  readonly #program: readonly string[];
  readonly #clients: GrpcClient[] = [];

  private constructor(lab: Lab, root: string, how: How) {
    this.#lab = lab;
    this.root = root;
    this.portBase = how.portBase;
    this.host = how.host ?? LOOPBACK;
    this.#program = how.program;
  }

  /** Chooses the directory and ports of a cluster that does not exist yet. */
  static async allocate(
    lab: Lab,
    name: string,
    program: readonly string[] = currentProgram(),
  ): Promise<LocalCluster> {
    return new LocalCluster(lab, lab.path(name), { portBase: await freePorts(), program });
  }

  /** Creates and starts three server-only nodes. */
  static async serving(
    lab: Lab,
    name: string,
    host?: string,
    ...flags: readonly string[]
  ): Promise<LocalCluster> {
    const how = { portBase: await freePorts(), program: currentProgram(), host };
    const cluster = new LocalCluster(lab, lab.path(name), how);
    await cluster.found();
    for (const id of cluster.nodeIds) cluster.serve(id, ...flags);
    await cluster.leader();
    return cluster;
  }

  get clientDirectory(): string {
    return join(this.root, "client");
  }

  get nodeIds(): readonly string[] {
    const read = readClusterFile(this.root);
    return read.ok ? (read.value?.nodes ?? []).map(({ id }) => id) : [];
  }

  get addresses(): readonly string[] {
    const read = readClusterFile(this.root);
    const nodes = read.ok ? (read.value?.nodes ?? []) : [];
    return nodes.map(({ rpcPort }) => `${this.host}:${rpcPort}`);
  }

  addressOf(id: string): string {
    return this.addresses[this.nodeIds.indexOf(id)] ?? "";
  }

  /** The shell environment of a user of this cluster. */
  get env(): Readonly<Record<string, string>> {
    const remote = this.host === LOOPBACK ? {} : { NL_ADDR: this.addresses.join() };
    return { ...this.#lab.env, NL_DATA_DIR: this.root, ...remote };
  }

  /** The line a person would type. */
  shellCommand(...words: readonly string[]): string {
    return [...this.#program, ...words].join(" ");
  }

  /** Runs `nl` against this cluster. */
  nl(words: readonly string[], options: CliOptions = {}): Promise<Outcome> {
    const { cwd = this.#lab.directory, env = {}, ...rest } = options;
    return runNl(words, {
      program: this.#program,
      env: { ...this.env, ...env },
      cwd,
      ...rest,
    });
  }

  up(...words: readonly string[]): Promise<Outcome> {
    return this.nl(["up", "--port-base", String(this.portBase), ...words]);
  }

  /** Creates the directories of a new cluster as `nl up` does. */
  async found(): Promise<void> {
    const nodes = ["n1", "n2", "n3"].map((id, at) => ({
      id: id as NodeId,
      rpcPort: this.portBase + at,
      httpPort: this.portBase + HTTP_OFFSET + at,
    }));
    const created = await createCluster({
      directory: this.root,
      name: "dev",
      user: "tester",
      nodes: nodes.map(({ id, rpcPort, httpPort }) => ({
        id,
        rpcAddress: `${this.host}:${rpcPort}`,
        httpAddress: `${this.host}:${httpPort}`,
      })),
      files: (clusterId) => ({
        "cluster.json": JSON.stringify({ format: 1, name: "dev", clusterId, nodes }),
      }),
    });
    if (!created.ok) throw new Error(created.error.message);
  }

  /** Starts a server-only node. */
  serve(id: string, ...flags: readonly string[]): number {
    return this.startAgent(id, "--roles", "server", ...flags);
  }

  /** Restarts a node with the plain driver. */
  start(id: string): number {
    return this.startAgent(id, "--driver", "plain");
  }

  startAgent(id: string, ...flags: readonly string[]): number {
    this.#lab.requireOpen();
    return startAgent(this.root, id, { flags, settings: this.#lab.runtime, nl: this.#program });
  }

  agentPid(id: string): number {
    const pid = agentPid(this.root, id);
    if (pid === null) throw new Error(`${id} does not run\n${this.tail(id)}`);
    return pid;
  }

  isUp = (id: string): boolean => agentPid(this.root, id) !== null;

  taskHostPid(id: string): number {
    const pid = this.#processesUnder(id).find((found) => argvOf(found).includes("task-host"));
    if (pid === undefined) throw new Error(`${id} has no task host\n${this.tail(id)}`);
    return pid;
  }

  /** The live agents and task hosts of this cluster. */
  processes(): readonly number[] {
    return this.nodeIds.flatMap((id) => this.#processesUnder(id));
  }

  /** Sends SIGKILL and waits for the exit. */
  async kill(id: string): Promise<void> {
    const pid = this.agentPid(id);
    send(pid, "SIGKILL");
    await until(`${id} is gone`, () => !isAlive(pid));
  }

  signal(id: string, name: NodeJS.Signals): void {
    send(this.agentPid(id), name);
  }

  /** A client of all nodes, or of these addresses; closed with the cluster. */
  client(addresses: readonly string[] = this.addresses): GrpcClient {
    const read = (name: string) => readFileSync(join(this.clientDirectory, name), "utf8");
    const client = connect({
      addresses,
      credentials: { ca: read("ca.pem"), cert: read("client.pem"), key: read("client-key.pem") },
      requestTimeoutMillis: REQUEST_MILLIS,
    });
    this.#clients.push(client);
    return client;
  }

  /** Waits for a ready leader and returns its id. */
  async leader(): Promise<string> {
    const client = this.client();
    try {
      return await until("the cluster has a leader", async () => {
        const status = await client.getStatus();
        return status.ok && status.value.ready && status.value.leaderId;
      });
    } catch (cause) {
      throw new Error(`${String(cause)}\n${this.nodeIds.map((id) => this.tail(id)).join("\n")}`);
    } finally {
      client.close();
    }
  }

  /** The packs in a node's store that hold a job's output or artifacts. A pack names its attempt. */
  packsOf(id: string, jobId: string): readonly StoredPack[] {
    return storedPacks(join(this.root, id)).filter(({ data }) => data.includes(jobId));
  }

  tail(id: string): string {
    return `last lines of ${id}:\n${logSince(this.root, id, 0).slice(-10).join("\n")}`;
  }

  get clusterFile(): string {
    return clusterFile(this.root);
  }

  /** Closes only the clients; the lab stops the processes. */
  closeClients(): void {
    for (const client of this.#clients.splice(0)) client.close();
  }

  #processesUnder(id: string): readonly number[] {
    const directory = join(this.root, id);
    return allProcesses().filter((pid) => {
      const words = argvOf(pid);
      const isOurs = words.includes("agent") || words.includes("task-host");
      const isOfNode = words.some((word) => word === directory || word.startsWith(`${directory}/`));
      return isOurs && isOfNode && isAlive(pid);
    });
  }
}

type How = {
  readonly portBase: number;
  readonly program: readonly string[];
  readonly host?: string | undefined;
};
