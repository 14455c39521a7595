import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../cluster/harness/until.ts";
import { toolPath } from "./requirements.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/** Daemons before version 24 ignore the feature, and use their own image store. */
const SETTINGS = { features: { "containerd-snapshotter": true }, iptables: false, bridge: "none" };

/**
 * A Docker daemon that a test may restart. It has its own network, /run and data, so it changes
 * nothing of the machine's daemon. The `dockerd` in the given PATH runs.
 */
export class PrivateDocker {
  readonly address: string;
  /** The prefix of a command that runs in the daemon's namespaces, where it is the default one. */
  readonly enter: readonly string[];
  readonly #directory: string;
  readonly #env: Environment;
  readonly #namespaces: Bun.Subprocess;
  #daemon: Bun.Subprocess | null = null;

  private constructor(directory: string, env: Environment, namespaces: Bun.Subprocess) {
    this.address = `unix://${join(directory, "docker.sock")}`;
    this.enter = ["nsenter", "--target", `${namespaces.pid}`, "--mount", "--net", "--wd=."];
    this.#directory = directory;
    this.#env = { ...env, PATH: `${env["PATH"]}:/usr/sbin`, DOCKER_HOST: this.address };
    this.#namespaces = namespaces;
  }

  static async create(directory: string, env: Environment): Promise<PrivateDocker> {
    mkdirSync(directory, { recursive: true });
    const boot = `mount -t tmpfs tmpfs /run; ${toolPath("ip")} link set lo up; touch ready; exec cat`;
    const command = ["unshare", "--mount", "--net", "sh", "-ec", boot];
    const namespaces = Bun.spawn(command, { cwd: directory, env, stdin: "pipe" });
    await until("the namespaces exist", () => existsSync(join(directory, "ready")));
    return new PrivateDocker(directory, env, namespaces);
  }

  /** `settings` are added to its `daemon.json`. */
  async start(settings: object = {}): Promise<void> {
    const path = (name: string): string => join(this.#directory, name);
    const hosts = [this.address, "unix:///run/docker.sock"];
    const config = { ...SETTINGS, hosts, "data-root": path("data"), ...settings };
    writeFileSync(path("daemon.json"), JSON.stringify(config));
    const script = 'exec dockerd --config-file "$0/daemon.json" >>"$0/dockerd.log" 2>&1';
    const command = [...this.enter, "sh", "-c", script, this.#directory];
    this.#daemon = Bun.spawn(command, { env: this.#env });
    await until("the private daemon responds", async () => {
      const log = (): string => readFileSync(path("dockerd.log"), "utf8").slice(-1000);
      if (this.#daemon?.exitCode !== null) throw new Error(log());
      return this.docker("version");
    });
  }

  async stop(): Promise<void> {
    this.#daemon?.kill("SIGTERM");
    await this.#daemon?.exited;
    this.#daemon = null;
  }

  /** Returns the command's standard output. Throws if it fails. */
  docker(...words: readonly string[]): Promise<string> {
    return Bun.$`docker ${words}`.env(this.#env).text();
  }

  /** Builds the image of `scripts/test-image.ts`. */
  async addTestImage(): Promise<void> {
    const script = join(import.meta.dir, "../../scripts/test-image.ts");
    await Bun.$`${process.execPath} ${script}`.env(this.#env).quiet();
  }

  async close(): Promise<void> {
    const ids = await this.docker("ps", "--all", "--quiet").catch(() => "");
    if (ids !== "") await this.docker("rm", "--force", ...ids.trim().split("\n")).catch(() => "");
    await this.stop();
    this.#namespaces.kill();
    await this.#namespaces.exited;
  }
}
