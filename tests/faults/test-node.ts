import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "../cluster/harness/lab.ts";
import type { Machine } from "../cluster/harness/network.ts";
import { argvOf, processesNaming, withDescendants } from "../cluster/harness/processes.ts";
import type { History } from "./history.ts";
import { LoopDisk } from "./loop-disk.ts";

export type NodeOptions = {
  readonly name: string;
  readonly lab: Lab;
  readonly machine: Machine;
  readonly history: History;
  readonly program: string;
  readonly flags: readonly string[];
  readonly hasDocker: boolean;
};

const RESTART_MILLIS = 1_000;
/** One path has a different directory on each machine, from which a task learns where it runs. */
const BIND_SCRIPT = 'mkdir -p "$1"; mount --bind "$0" "$1"; shift; exec "$@"';

/** A node on its own machine and disk. Like systemd, it restarts an agent that exits by itself. */
export class TestNode {
  readonly name: string;
  readonly machine: Machine;
  /** The mount point of its file system, and the data directory in it. */
  readonly disk: string;
  readonly directory: string;
  readonly device: LoopDisk;
  /** The binary of the next start. */
  program: string;
  readonly #options: NodeOptions;
  readonly #log: string;
  #agent: Bun.Subprocess | null = null;
  #exits = 0;

  constructor(options: NodeOptions) {
    const { name, lab } = options;
    this.#options = options;
    this.name = name;
    this.machine = options.machine;
    this.program = options.program;
    this.disk = lab.path("disks", name);
    this.directory = join(this.disk, "data");
    this.#log = lab.path("evidence", `${name}.log`);
    this.device = new LoopDisk(this.disk);
    mkdirSync(lab.path("names", name), { recursive: true });
    writeFileSync(lab.path("names", name, "name"), `${name}\n`);
  }

  /** How often the agent has exited by itself. */
  get exits(): number {
    return this.#exits;
  }

  /** Does nothing if the agent is running. */
  start(...extraFlags: readonly string[]): void {
    if (this.#agent !== null) return;
    const { lab, flags, hasDocker } = this.#options;
    const own = lab.path("evidence", "node");
    const words = [
      "agent",
      "--dir",
      this.directory,
      "--volume",
      `node=${own}`,
      ...flags,
      ...extraFlags,
    ];
    const mount = [
      "unshare",
      "--mount",
      "sh",
      "-ec",
      BIND_SCRIPT,
      lab.path("names", this.name),
      own,
    ];
    const log = openSync(this.#log, "a");
    const agent = Bun.spawn(this.machine.namespace.command(...mount, this.program, ...words), {
      // A node without Docker jobs is kept away from the daemon of this machine.
      env: { ...lab.env, ...(!hasDocker && { DOCKER_HOST: `unix://${lab.path("no-docker")}` }) },
      stdio: ["ignore", log, log],
      // In a session of its own, as under `nl up` and systemd.
      detached: true,
    });
    closeSync(log);
    this.#agent = agent;
    void agent.exited.then((code) => this.#onExit(agent, code));
  }

  async stop(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    const agent = this.#agent;
    this.#agent = null;
    agent?.kill(signal);
    await agent?.exited;
  }

  agents(): readonly number[] {
    return this.#agent?.exitCode === null ? [this.#agent.pid] : [];
  }

  /** After an upgrade, there is one for each build that has tasks. */
  taskHosts(): readonly number[] {
    return processesNaming(this.directory).filter((pid) => argvOf(pid).includes("task-host"));
  }

  /** The agent, the task hosts and their tasks. */
  processes(): readonly number[] {
    return withDescendants([...this.agents(), ...this.taskHosts()]);
  }

  async #onExit(agent: Bun.Subprocess, code: number): Promise<void> {
    if (this.#agent !== agent) return;
    const lastLines = readFileSync(this.#log, "utf8").trimEnd().split("\n").slice(-4);
    const error = lastLines.findLast((line) => line.startsWith("error: ")) ?? "";
    this.#options.history.record({ kind: "exit", node: this.name, code, error });
    this.#exits += 1;
    await Bun.sleep(RESTART_MILLIS);
    if (this.#agent !== agent) return;
    this.#agent = null;
    this.start();
  }
}
