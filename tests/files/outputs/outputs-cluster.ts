import { mkdirSync, readFileSync } from "node:fs";
import { value } from "../../../engine/api/testing/live-cluster.ts";
import { connect, type GrpcClient } from "../../../engine/client/grpc-client.ts";
import { writeBootTools } from "../../cluster/harness/boot-tools.ts";
import { startJoining } from "../../cluster/harness/joining-agent.ts";
import { Lab } from "../../cluster/harness/lab.ts";
import { LocalCluster } from "../../cluster/harness/local-cluster.ts";
import { processesNaming, send } from "../../cluster/harness/processes.ts";
import { until } from "../../cluster/harness/until.ts";
import { isMissing, processDriver } from "../../support/requirements.ts";
import type { Offer, Site, User } from "./history.ts";

const [WEB_OFFSET, WORKER_OFFSET] = [10, 5];
const SLOTS = "8";

/** One server, and with `hasWorkers` a worker node and a personal worker. All are real. */
export class OutputsCluster {
  readonly lab: Lab;
  readonly local: LocalCluster;
  readonly offer: Offer;
  readonly #clients = new Map<User, GrpcClient>();
  #workers = 0;

  private constructor(lab: Lab, local: LocalCluster, offer: Offer) {
    this.lab = lab;
    this.local = local;
    this.offer = offer;
  }

  static async start(hasWorkers: boolean): Promise<OutputsCluster> {
    const lab = new Lab();
    const [isRoot, hasDocker] = [!isMissing("root"), hasWorkers && !isMissing("docker")];
    const common: Site[] = ["here", "here", processDriver(), "plain"];
    const sites: Site[] = hasWorkers ? [...common, "worker", "process"] : common;
    const cluster = new OutputsCluster(lab, await LocalCluster.allocate(lab, "dev"), {
      sites: hasDocker ? [...Array<Site[]>(10).fill(sites).flat(), "docker"] : sites,
      users: [
        "owner",
        ...(isRoot ? (["bea"] as const) : []),
        ...(hasWorkers ? (["pia"] as const) : []),
      ],
    });
    await cluster.up();
    for (const user of cluster.offer.users) await cluster.#connect(user);
    if (hasWorkers) await Promise.all([cluster.#addWorker(), cluster.#addPersonalWorker()]);
    return cluster;
  }

  /** Also starts the server again. */
  async up(): Promise<void> {
    await this.#nl(["up", "--nodes", "1", "--port-base", `${this.local.portBase}`], {
      NL_SLOTS: SLOTS,
      NL_ALLOW: "plain",
      ...(this.offer.users.includes("bea") && { NL_ACCOUNT: "bea=nobody" }),
      ...(!this.offer.sites.includes("docker") && {
        DOCKER_HOST: `unix://${this.lab.path("no-docker")}`,
      }),
    });
  }

  clientOf(user: User): GrpcClient {
    return this.#clients.get(user) ?? this.local.client();
  }

  /** The shell environment of the user. */
  envOf(user: User): Readonly<Record<string, string>> {
    if (user === "owner") return this.local.env;
    const path = (name: string): string => this.lab.path(user, name);
    return { ...this.local.env, NL_CERT: path("client.pem"), NL_KEY: path("client-key.pem") };
  }

  /** Kills the worker node, removes it from the cluster, and adds an empty one. */
  async replaceWorker(): Promise<void> {
    const name = `lost${this.#workers}`;
    for (const pid of processesNaming(this.lab.path(name))) send(pid, "SIGKILL");
    await this.#nl(["cluster", "leave", "--yes", "--deadline", "0s", name]);
    await this.#addWorker();
  }

  async close(): Promise<void> {
    for (const client of this.#clients.values()) client.close();
    await this.local.nl(["down", "--now"]);
    await this.lab.close();
  }

  async #nl(words: readonly string[], env = {}): Promise<void> {
    const { code, stderr } = await this.local.nl(words, { env });
    if (code !== 0) throw new Error(`nl ${words.join(" ")} exited with ${code}: ${stderr}`);
  }

  async #connect(user: User): Promise<void> {
    if (user !== "owner")
      await this.#nl(["certs", "issue", "--user", user, "--role", "submitter", "--out", user]);
    const directory = user === "owner" ? this.local.clientDirectory : this.lab.path(user);
    const read = (name: string): string => readFileSync(`${directory}/${name}`, "utf8");
    const credentials = {
      ca: read("ca.pem"),
      cert: read("client.pem"),
      key: read("client-key.pem"),
    };
    const client = connect({
      addresses: this.local.addresses,
      credentials,
      requestTimeoutMillis: 60_000,
    });
    this.#clients.set(user, client);
    await until(`${user} has connected`, async () => (await client.getStatus()).ok);
  }

  async #addWorker(): Promise<void> {
    const [name, owner] = [`lost${++this.#workers}`, this.clientOf("owner")];
    const { host, portBase } = this.local;
    const { token } = value(
      await owner.createJoinToken({ lifetimeMillis: 0, uses: 0, role: "worker" }),
    );
    startJoining(this.lab, this.lab.path(name), [
      ...["--roles", "worker", "--name", name, "--join", token, "--label", "site=worker"],
      ...[
        "--addr",
        `${host}:${portBase + WEB_OFFSET}`,
        "--listen",
        `${host}:${portBase + WORKER_OFFSET}`,
      ],
      ...["--driver", "process", "--slots", SLOTS],
    ]);
    await until(`${name} has registered`, async () =>
      value(await owner.listNodes()).nodes.some(
        ({ id, drivers }) => id === name && drivers.length > 0,
      ),
    );
  }

  async #addPersonalWorker(): Promise<void> {
    const [HOME, tools] = [this.lab.path("pia", "home"), this.lab.path("pia", "bin")];
    mkdirSync(HOME);
    writeBootTools(tools);
    const env = { ...this.envOf("pia"), HOME, PATH: `${tools}:${this.lab.env["PATH"]}` };
    await this.#nl(["worker", "up", "--yes", "--slots", SLOTS, "--dir", `${HOME}/worker`], env);
  }
}
