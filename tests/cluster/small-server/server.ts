import { expect } from "bun:test";
import { connect } from "node:net";
import type { GrpcClient } from "../../../engine/client/grpc-client.ts";
import type { Lab } from "../harness/lab.ts";
import { LocalCluster } from "../harness/local-cluster.ts";
import { MemoryCgroup } from "../harness/memory-cgroup.ts";
import { program } from "../harness/program.ts";
import { type Outcome, runNl } from "../harness/run-nl.ts";

export const MIB = 1024 ** 2;
export const LIMIT_MILLIS = 900_000;
export const FULL = "the cluster has reached its memory budget of 128";

/** The loads are not limited by the rate of calls, and notify a receiver of the test. */
const SETTINGS = { NL_CALL_RATE: "1000000", NL_NOTIFY_HOST: "127.0.0.1" };

type Body = string | Uint8Array<ArrayBuffer> | object;

/** A cluster of one node, with its task host and tasks in a real cgroup of 512 MiB. */
export class SmallServer implements AsyncDisposable {
  readonly lab: Lab;
  readonly cluster: LocalCluster;
  readonly cgroup = new MemoryCgroup(512 * MIB);
  readonly #sampling: Timer;
  #client: GrpcClient | undefined;
  #peakBytes = 0;
  #token = "";
  #web = "";

  private constructor(lab: Lab, cluster: LocalCluster) {
    this.lab = lab;
    this.cluster = cluster;
    this.#sampling = setInterval(() => {
      this.#peakBytes = Math.max(this.#peakBytes, this.cgroup.anonymousBytes);
    }, 50);
  }

  /** From a snapshot file, if one is given. */
  static async start(lab: Lab, snapshot?: string): Promise<SmallServer> {
    const server = new SmallServer(lab, await LocalCluster.allocate(lab, crypto.randomUUID()));
    await using onFailure = new AsyncDisposableStack();
    onFailure.use(server);
    const { root, portBase } = server.cluster;
    const where = ["--dir", root, "--nodes", "1", "--port-base", `${portBase}`];
    if (snapshot !== undefined) await server.nl("snapshot", "restore", snapshot, ...where);
    await server.up();
    server.#token = await server.nl("token", "create");
    const status = await server.client.getStatus();
    server.#web = status.ok ? status.value.webAddress : "";
    onFailure.move();
    return server;
  }

  get client(): GrpcClient {
    this.#client ??= this.cluster.client();
    return this.#client;
  }

  attempt(words: readonly string[], stdin = ""): Promise<Outcome> {
    return this.cluster.nl(words, { stdin, limitMillis: LIMIT_MILLIS });
  }

  async nl(...words: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(words);
    if (code !== 0) throw new Error(`nl ${words[0]} exited with ${code}: ${stderr}`);
    return stdout.trim();
  }

  /** `route` is as in "POST /v1/jobs". An object is sent as JSON, and text as YAML. */
  fetch(route: string, body?: Body, token = this.#token): Promise<Response> {
    const [method = "", path] = route.split(" ");
    const isBytes = body instanceof Uint8Array;
    const isJson = typeof body === "object" && !isBytes;
    const type = isBytes ? "octet-stream" : isJson ? "json" : "yaml";
    return fetch(`${this.#web}${path}`, {
      method,
      headers: { authorization: `Bearer ${token}`, "content-type": `application/${type}` },
      body: isJson ? JSON.stringify(body) : ((body as string | undefined) ?? null),
    });
  }

  /** The rejection, or "" if there was none. It repeats a request that the server has put off. */
  async send(route: string, body?: Body, token = this.#token): Promise<string> {
    const response = await this.fetch(route, body, token);
    if (!response.ok) {
      const { detail } = (await response.json()) as { readonly detail: string };
      if (!detail.includes("too many large requests")) return detail;
      await Bun.sleep(1_000 * (1 + Math.random()));
      return this.send(route, body, token);
    }
    await response.body?.pipeTo(new WritableStream());
    return "";
  }

  /** Each on a connection of its own. A stalled one reads nothing; the others read up to `end`. */
  openReaders(path: string, count: number, end: string | null) {
    const { host, hostname, port } = new URL(this.#web);
    const headers = `Host: ${host}\r\nAuthorization: Bearer ${this.#token}\r\n\r\n`;
    const sockets = Array.from({ length: count }, () => connect(Number(port), hostname));
    const answers = sockets.map((socket) => {
      const { promise, resolve, reject } = Promise.withResolvers<void>();
      let tail = "";
      socket.write(`GET ${path} HTTP/1.1\r\n${headers}`);
      if (end === null) return void socket.on("error", () => {}).pause();
      socket.on("error", reject).on("close", () => reject(new Error(`closed after: ${tail}`)));
      socket.on("data", (data) => {
        const text = tail + data.toString("latin1");
        if (text.includes(end)) resolve();
        tail = text.slice(-200);
      });
      return promise;
    });
    return {
      done: Promise.all(answers),
      [Symbol.dispose]: () => sockets.forEach((socket) => void socket.destroy()),
    };
  }

  async up(): Promise<void> {
    const words = ["up", "--nodes", "1", "--driver", "process"];
    const { code, stderr } = await runNl([...words, "--port-base", `${this.cluster.portBase}`], {
      program: [...this.cgroup.prefix, ...program()],
      env: { ...this.cluster.env, ...SETTINGS },
      cwd: this.lab.directory,
    });
    if (code !== 0) throw new Error(stderr);
  }

  async restart(): Promise<void> {
    await this.cluster.kill("n1");
    await this.up();
  }

  /** Prints the peak of the anonymous memory since the last call. */
  async expectAlive(load: string): Promise<void> {
    console.log(`${load}: a peak of ${Math.round(this.#peakBytes / MIB)} MiB`);
    this.#peakBytes = 0;
    expect(this.cgroup.kills).toBe(0);
    await this.cluster.leader();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#sampling);
    const { kills } = this.cgroup;
    if (!this.cluster.isUp("n1")) console.error(this.cluster.tail("n1"));
    this.cluster.closeClients();
    await this.attempt(["down", "--now"]);
    await this.cgroup.remove();
    // A load sees only that its connection has closed.
    if (kills > 0) console.error(`the kernel has killed ${kills} processes for lack of memory`);
  }
}
