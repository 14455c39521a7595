import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { LiveCluster, value } from "../../../engine/api/testing/live-cluster.ts";
import type { Client } from "../../../engine/client/client.ts";
import type { FakeTaskHost } from "../../../engine/executor/testing/fake-task-host.ts";
import type { UnixMillis } from "../../../engine/model/ids.ts";
import type { Logger } from "../../../engine/platform/logger.ts";
import { saveIdentity } from "../../../engine/security/certificates/certificate-files.ts";
import { issueClientCertificate } from "../../../engine/security/certificates/certificates.ts";
import type { Role } from "../../../engine/security/identity.ts";
import { type Ran, runInProcess } from "../../cli/testing/run-in-process.ts";
import type { World } from "../../cli/world.ts";
import { withClient } from "../../connection/with-client.ts";

type Options = Partial<World> & {
  readonly user?: "ci" | "ann" | "viewer" | "admin";
  readonly stdin?: string;
};

/** A directory of files, and a cluster in this process with the operators ci and ann, a viewer and an admin. */
export class Repository {
  readonly root = mkdtempSync(join(tmpdir(), "nl-repository-"));
  readonly #cluster: LiveCluster;

  private constructor(cluster: LiveCluster) {
    this.#cluster = cluster;
  }

  static async start(logger?: Logger, holdLevel: number | null = null): Promise<Repository> {
    const cluster = await LiveCluster.start(1, { ...(logger && { logger }), node: { holdLevel } });
    const repository = new Repository(cluster);
    for (const user of ["ci", "ann", "viewer", "admin"]) {
      const role = user === "viewer" || user === "admin" ? user : "operator";
      const request = { user, role, now: Date.now() as UnixMillis } as const;
      const client = value(await issueClientCertificate(cluster.authority, request));
      const identity = { ...client, caPem: cluster.authority.certificatePem };
      value(await saveIdentity(join(repository.root, `.${user}`, "client"), "client", identity));
    }
    await cluster.leader();
    return repository;
  }

  /** The task host of the only node. */
  get tasks(): FakeTaskHost {
    return this.#cluster.nodes[0]?.tasks as FakeTaskHost;
  }

  /** Replaces a directory with these files, and returns its path. */
  write(name: string, files: Readonly<Record<string, string>>): string {
    const directory = join(this.root, name);
    rmSync(directory, { recursive: true, force: true });
    mkdirSync(directory);
    for (const [file, text] of Object.entries(files)) {
      mkdirSync(dirname(join(directory, file)), { recursive: true });
      writeFileSync(join(directory, file), text);
    }
    return directory;
  }

  /** Paths in the output are relative to the repository. */
  async nl(words: readonly string[], { user = "ci", stdin, ...world }: Options = {}): Promise<Ran> {
    const connection = ["-a", `${this.#cluster.addresses}`, "--data", join(this.root, `.${user}`)];
    const { code, out, err } = await runInProcess([...connection, ...words], stdin, world);
    const relative = (text: string): string => text.replaceAll(`${this.root}/`, "");
    return { code, out: relative(out), err: relative(err) };
  }

  client(user: string, role: Role = "operator"): Promise<Client> {
    return this.#cluster.client({ user, role });
  }

  /** The flags with which the user ci connects. */
  connection(): Readonly<Record<string, string>> {
    return { addr: `${this.#cluster.addresses}`, data: join(this.root, ".ci") };
  }

  /** Reads the cluster without the code of `nl apply`. */
  async call(work: (client: Client) => Promise<void>, user: Options["user"] = "ci"): Promise<void> {
    const data = join(this.root, `.${user}`);
    const args = { ...this.connection(), data };
    const world = { env: {}, interrupted: new AbortController().signal } as World;
    await withClient({ args, world }, work);
  }

  async stop(): Promise<void> {
    await this.#cluster.stop();
    rmSync(this.root, { recursive: true });
  }
}
