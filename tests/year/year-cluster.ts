import {
  chmodSync,
  chownSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
} from "node:fs";
import { join } from "node:path";
import { taskHosts } from "../../cmd/data-root/node-process.ts";
import { connect, type GrpcClient } from "../../engine/client/grpc-client.ts";
import type { Result } from "../../engine/lib/result.ts";
import type { NlError } from "../../engine/model/error-code.ts";
import { writeBootTools } from "../cluster/harness/boot-tools.ts";
import type { Lab } from "../cluster/harness/lab.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import { until } from "../cluster/harness/until.ts";
import { MIB, MIN_FREE_BYTES, usedBytes } from "./year-disk.ts";

export const USERS = ["ann", "bob", "cy", "dan"] as const;
export type User = (typeof USERS)[number] | "admin";

export type Setup = { readonly nodes: 1 | 3; readonly isRoot: boolean };

const NOBODY = 65_534;
const WITHOUT_ROOT = ["setpriv", `--reuid=${NOBODY}`, `--regid=${NOBODY}`, "--clear-groups"];
const REQUEST_MILLIS = 30_000;

/** The nodes of `nl up` on the small disk, and their users. */
export class YearCluster {
  readonly setup: Setup;
  readonly local: LocalCluster;
  /** The volume `world`, on another disk: the databases and other systems that jobs work with. */
  readonly world: string;
  readonly #lab: Lab;
  readonly #clients = new Map<User, GrpcClient>();

  private constructor(lab: Lab, local: LocalCluster, setup: Setup) {
    this.#lab = lab;
    this.local = local;
    this.setup = setup;
    this.world = lab.path("world");
    writeBootTools(lab.path("boot-tools"));
    mkdirSync(this.world);
    chmodSync(this.world, 0o777);
    if (!setup.isRoot) chownSync(lab.path("home"), NOBODY, NOBODY);
  }

  static async create(lab: Lab, setup: Setup): Promise<YearCluster> {
    const program = [...(setup.isRoot ? [] : WITHOUT_ROOT), lab.path("nl")];
    return new YearCluster(lab, await LocalCluster.allocate(lab, "disk/nl", program), setup);
  }

  get nodeIds(): readonly string[] {
    return this.local.nodeIds;
  }

  /** Replaces the program's file, as a package manager does. */
  install(binary: string): void {
    copyFileSync(binary, this.#lab.path("nl.new"));
    renameSync(this.#lab.path("nl.new"), this.#lab.path("nl"));
  }

  /** Starts the nodes that are not running. */
  async up(...flags: readonly string[]): Promise<void> {
    const { nodes, isRoot } = this.setup;
    const ports = ["--port-base", `${this.local.portBase}`];
    const driver = isRoot ? [] : ["--driver", "process"];
    await this.nl("admin", "up", "--nodes", `${nodes}`, ...ports, ...driver, ...flags);
  }

  /** Runs the CLI, and returns its output. Throws unless it succeeds. */
  async nl(user: User, ...words: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.local.nl(words, { env: this.#environment(user) });
    if (code !== 0) throw new Error(`nl ${words.join(" ")} exited with ${code}: ${stderr.trim()}`);
    return stdout;
  }

  directoryOf(user: User): string {
    return user === "admin" ? this.local.clientDirectory : this.#lab.path("home", user);
  }

  client(user: User): GrpcClient {
    const known = this.#clients.get(user);
    if (known !== undefined) return known;
    const read = (name: string): string => readFileSync(join(this.directoryOf(user), name), "utf8");
    const client = connect({
      addresses: this.local.addresses,
      credentials: { ca: read("ca.pem"), cert: read("client.pem"), key: read("client-key.pem") },
      requestTimeoutMillis: REQUEST_MILLIS,
    });
    this.#clients.set(user, client);
    return client;
  }

  /** The next clients read their certificates again. */
  closeClients(): void {
    for (const client of this.#clients.values()) client.close();
    this.#clients.clear();
  }

  hostPids(id: string): readonly number[] {
    return taskHosts(this.local.root, id).map(({ pid }) => pid);
  }

  jobDataBytes(id: string): number {
    return usedBytes(["store", "uploads"].map((name) => join(this.local.root, id, name)));
  }

  get ballasts(): number {
    return this.nodeIds.filter((id) => existsSync(join(this.local.root, id, "ballast"))).length;
  }

  async awaitBallasts(): Promise<void> {
    await until("every node has its ballast", () => this.ballasts === this.setup.nodes);
  }

  /** Leaves out personal workers, which have another disk. */
  async awaitAll(status: string): Promise<void> {
    await until(`every node is ${status}`, async () => {
      const { nodes } = must(await this.client("admin").listNodes());
      return nodes.every((node) => node.owner !== undefined || node.status === status);
    });
  }

  #environment(user: User): Readonly<Record<string, string>> {
    if (user === "admin") {
      return {
        NL_MIN_FREE: `${MIN_FREE_BYTES / MIB}Mi`,
        NL_VOLUME: `world=${this.world}`,
        NL_NOTIFY_HOST: "127.0.0.1",
        NL_SNAPSHOT_ENTRIES: "1000",
        NL_SNAPSHOT_KEEP: "100",
      };
    }
    const directory = this.directoryOf(user);
    return {
      PATH: `${this.#lab.path("boot-tools")}:${this.#lab.env["PATH"]}`,
      NL_ADDR: this.local.addresses.join(),
      NL_CA: join(directory, "ca.pem"),
      NL_CERT: join(directory, "client.pem"),
      NL_KEY: join(directory, "client-key.pem"),
    };
  }
}

export function must<T>(result: Result<T, NlError>): T {
  if (!result.ok) throw new Error(`${result.error.code}: ${result.error.message}`);
  return result.value;
}
