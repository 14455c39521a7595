import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "../cluster/harness/lab.ts";
import { type Outcome, runNl } from "../cluster/harness/run-nl.ts";
import { until } from "../cluster/harness/until.ts";
import { toolPath } from "../support/requirements.ts";

/** How nl gets to a Docker daemon. */
export type DockerSetting = "root" | "group" | "rootless" | "remapped" | "podman";

export const ANN = 61_235;
/** Ranges, as in /etc/subuid. */
const SUBORDINATE_IDS = ["2140000:65536"];
const SYSTEM_SOCKET = (process.env["DOCKER_HOST"] ?? "unix:///var/run/docker.sock").slice(7);

const ROOTLESS_DAEMON = `rm -rf /run/docker /run/containerd /run/xtables.lock
  exec dockerd --iptables=false --bridge=none --storage-driver=vfs`;

/** It has the machine's network, and a /run of its own. The account is in the socket's group. */
const REMAPPED_DAEMON = `mount -t tmpfs tmpfs /run; echo {} >daemon.json
  exec dockerd --config-file daemon.json --data-root "$PWD/data" --group ann --userns-remap ann \\
    --host "unix://$1" --iptables=false --bridge=none --storage-driver=vfs >dockerd.log 2>&1`;

const PODMAN = `exec podman --cgroup-manager cgroupfs --events-backend file --runtime runc \\
  --storage-driver vfs system service --time 0 "$DOCKER_HOST" >podman.log 2>&1`;

/** Podman searches the package database whenever it is asked for its version, which is slow. */
const WITHOUT_DPKG = "for one in dpkg dpkg-query; do mount --bind /bin/false /usr/bin/$one; done";

/** An account with a Docker daemon. Its network, its mounts and the account `ann` are its own. */
export class DockerMachine {
  readonly home: string;
  readonly uid: number;
  readonly #lab: Lab;
  readonly #setting: DockerSetting;
  readonly #pid: number;

  private constructor(lab: Lab, setting: DockerSetting, pid: number) {
    this.home = lab.path(setting);
    this.uid = setting === "root" ? 0 : ANN;
    this.#lab = lab;
    this.#setting = setting;
    this.#pid = pid;
  }

  static async start(
    lab: Lab,
    setting: DockerSetting,
    ranges = SUBORDINATE_IDS,
  ): Promise<DockerMachine> {
    const [home, etc] = [lab.path(setting), lab.path(`${setting}-etc`)];
    for (const path of [join(home, "run"), etc]) mkdirSync(path, { recursive: true });
    const account = `ann:x:${ANN}:${ANN}::${home}:/bin/sh\n`;
    writeFileSync(join(etc, "passwd"), readFileSync("/etc/passwd", "utf8") + account);
    writeFileSync(join(etc, "group"), `${readFileSync("/etc/group", "utf8")}ann:x:${ANN}:\n`);
    writeFileSync(join(etc, "ids"), ranges.map((range) => `ann:${range}\n`).join(""));
    const boot = `${toolPath("ip")} link set lo up
      mount --bind passwd /etc/passwd; mount --bind ids /etc/subuid; mount --bind ids /etc/subgid
      mount --bind group /etc/group
      ${setting === "root" ? "" : `chown -R ann:${ANN} ${home}`}
      ${setting === "podman" ? WITHOUT_DPKG : ""}
      touch ready; exec sleep infinity`;
    const init = Bun.spawn(["unshare", "--mount", "--net", "sh", "-ec", boot], {
      cwd: etc,
      env: lab.env,
    });
    init.unref();
    await until("the machine is ready", () => existsSync(join(etc, "ready")));
    const machine = new DockerMachine(lab, setting, init.pid);
    if (setting === "rootless") await machine.#startDaemon();
    if (setting === "remapped") await machine.#startRemappedDaemon(etc);
    if (setting === "podman") await machine.#startPodman();
    return machine;
  }

  /** Runs a script as the account, in its home directory. */
  run(script: string): Promise<Outcome> {
    const options = { program: this.#command(script), env: this.#lab.env, cwd: "/" };
    return runNl([], { ...options, limitMillis: 200_000 });
  }

  /** Like `run`, but throws if the script fails. Returns its standard output. */
  async output(script: string): Promise<string> {
    const { code, stdout, stderr } = await this.run(script);
    if (code !== 0) throw new Error(`exit code ${code} from: ${script}\n${stdout}${stderr}`);
    return stdout;
  }

  async #startDaemon(): Promise<void> {
    const kit = `${toolPath("rootlesskit")} --copy-up=/etc --copy-up=/run --propagation=rslave`;
    const script = `exec ${kit} sh -c '${ROOTLESS_DAEMON}' >dockerd.log 2>&1`;
    Bun.spawn(this.#command(script), { env: this.#lab.env }).unref();
    await until("rootless Docker responds", async () => (await this.run("docker info")).code === 0);
  }

  async #startPodman(): Promise<void> {
    Bun.spawn(this.#command(PODMAN), { env: this.#lab.env }).unref();
    await until("Podman responds", async () => (await this.run("docker images")).code === 0);
  }

  async #startRemappedDaemon(directory: string): Promise<void> {
    const enter = ["nsenter", "--target", `${this.#pid}`, "--mount", "--net"];
    const script = [
      "sh",
      "-ec",
      `cd ${directory}; ${REMAPPED_DAEMON}`,
      "sh",
      join(this.home, "run/docker.sock"),
    ];
    Bun.spawn([...enter, ...script], {
      env: { ...this.#lab.env, PATH: "/usr/local/bin:/usr/bin:/bin:/usr/sbin" },
    }).unref();
    await until("Docker responds", async () => (await this.run("docker info")).code === 0);
  }

  #command(script: string): string[] {
    const { home, uid } = this;
    const hasOwnDaemon = this.#setting !== "root" && this.#setting !== "group";
    const socket = hasOwnDaemon ? join(home, "run/docker.sock") : SYSTEM_SOCKET;
    const groups =
      this.#setting === "group" ? `--groups=${statSync(socket).gid}` : "--clear-groups";
    return [
      ...["nsenter", "--target", `${this.#pid}`, "--mount", "--net"],
      ...["setpriv", `--reuid=${uid}`, `--regid=${uid}`, groups],
      ...["env", `HOME=${home}`, `XDG_RUNTIME_DIR=${home}/run`, `DOCKER_HOST=unix://${socket}`],
      `PATH=${this.#lab.path("bin")}:/usr/local/bin:/usr/bin:/bin:/usr/sbin`,
      ...["sh", "-ec", `cd; ${script}`],
    ];
  }
}
