import { dirname } from "node:path";
import { hostDirectory, nextHostDirectory } from "../../engine/model/node/host-directories.ts";
import { NO_PERMISSIONS } from "../../engine/model/node/permissions.ts";
import { TaskHosts } from "../../engine/task-host/client/task-hosts.ts";
import type { HostChecks } from "../../engine/task-host/client/watch-host.ts";
import { processDriver } from "../support/requirements.ts";
import { Agent, type TaskHostWorld } from "./task-host.ts";
import { CURRENT_HOST, HostLab } from "./task-host-lab.ts";

/** A node on which an older nl has run: its host still serves the first directory. */
export class UpgradedNode implements TaskHostWorld {
  readonly older = new HostLab(processDriver(), { directoryName: hostDirectory(1) });
  readonly runsOn = this.older.runsOn;
  readonly #directory = dirname(this.older.directory);
  readonly own = new HostLab(processDriver(), {
    parent: this.#directory,
    directoryName: hostDirectory(),
  });
  readonly successor = new HostLab(processDriver(), {
    parent: this.#directory,
    directoryName: nextHostDirectory(hostDirectory()) ?? "",
  });
  readonly #hosts: TaskHosts[] = [];
  /** What agents that connect from now on learn about their host's process. */
  checks: HostChecks = CURRENT_HOST;

  /** The state after the older nl has run, followed by the agent of this version. */
  static async create(): Promise<UpgradedNode> {
    const node = new UpgradedNode();
    await new Agent(node.older).listed();
    return node;
  }

  connect(): TaskHosts {
    const hosts = new TaskHosts({
      directory: this.#directory,
      command: (directory) => this.older.commandFor(directory),
      permissions: NO_PERMISSIONS,
      logger: { log: () => undefined },
      restMillis: 300,
      checks: this.checks,
    });
    this.#hosts.push(hosts);
    return hosts;
  }

  get hosts(): TaskHosts {
    return this.#hosts[0] ?? this.connect();
  }

  exits = (code: number): readonly string[] => this.older.exits(code);
  bootMillis = (): number => this.older.bootMillis();
  until = (holds: () => boolean): Promise<void> => this.older.until(holds);

  async tearDown(): Promise<void> {
    for (const hosts of this.#hosts) hosts.stop();
    await Promise.all([this.own, this.successor, this.older].map((lab) => lab.stopHost()));
    await this.older.tearDown();
  }
}
