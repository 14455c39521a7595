import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { Result } from "../../../engine/lib/result.ts";
import { tryReadFile } from "../../../engine/storage/small-files/try-read-file.ts";
import { type Manager, serviceUnit, unitDirectory } from "../../agent/service-unit.ts";
import { runTool } from "../../cli/process/run-tool.ts";
import { selfCommand } from "../../cli/process/self-command.ts";
import type { World } from "../../cli/world.ts";
import { nodeDirectory, nodeLog } from "../../data-root/cluster-file.ts";
import { bootFilePath } from "./boot-file.ts";

const ownManager = (): Manager => (process.getuid?.() === 0 ? "system" : "user");

/** The systemd units of a local cluster: one for each node, so that each is restarted on its own. */
export class NodeUnits {
  readonly root: string;
  readonly env: World["env"];
  readonly manager: Manager;
  readonly #prefix: string;

  constructor(root: string, env: World["env"], manager = ownManager()) {
    this.root = root;
    this.env = env;
    this.manager = manager;
    const name = basename(root).replace(/\W/g, "").slice(0, 40);
    this.#prefix = `nl-${name}-${Bun.hash.crc32(root).toString(16).padStart(8, "0")}-`;
  }

  /** Not cached, because it depends on a manager that may start later. */
  get directory(): string {
    return unitDirectory(this.manager, this.env);
  }

  /** A command that shows all units. */
  get statusCommand(): string {
    return `${this.#systemctl().join(" ")} status '${this.#prefix}*'`;
  }

  /** The nodes that have a unit. */
  get ids(): readonly string[] {
    const names = existsSync(this.directory) ? readdirSync(this.directory) : [];
    return names
      .filter((name) => name.startsWith(this.#prefix) && name.endsWith(".service"))
      .map((name) => name.slice(this.#prefix.length, -".service".length));
  }

  /** Runs `systemctl` with these words and the units of these nodes. */
  run(words: readonly string[], ids: readonly string[] = []): Result<string, string> {
    return runTool([...this.#systemctl(), ...words, ...ids.map((id) => this.#name(id))], this.env);
  }

  /** Makes the units start this program. Returns whether any changed. */
  write(ids: readonly string[]): boolean {
    const outdated = ids.filter((id) => tryReadFile(this.#path(id)) !== this.#text(id));
    if (outdated.length === 0) return false;
    mkdirSync(this.directory, { recursive: true });
    for (const id of outdated) writeFileSync(this.#path(id), this.#text(id), { mode: 0o644 });
    this.run(["daemon-reload"]);
    return true;
  }

  /** Also stops the agents. Works without a running manager, which has nothing to stop. */
  remove(ids: readonly string[]): void {
    if (ids.length === 0) return;
    this.run(["disable", "--now"], ids);
    this.run(["reset-failed"], ids);
    for (const id of ids) rmSync(this.#path(id));
    this.run(["daemon-reload"]);
  }

  /** The pid of a node's agent, or null if its unit runs none. */
  mainPid(id: string): number | null {
    const output = this.run(["show", "--property=MainPID", "--value"], [id]);
    return (output.ok && Number(output.value)) || null;
  }

  #systemctl(): readonly string[] {
    return this.manager === "user" ? ["systemctl", "--user"] : ["systemctl"];
  }

  #name(id: string): string {
    return `${this.#prefix}${id}.service`;
  }

  #path(id: string): string {
    return join(this.directory, this.#name(id));
  }

  #text(id: string): string {
    const { root, manager } = this;
    const unit = serviceUnit({
      manager,
      command: selfCommand("node", "run", id, "--data", root),
      // Only a unit that names its user gets HOME.
      user: manager === "system" ? "root" : null,
      log: nodeLog(root, id),
      description: `nl, node ${id} of the cluster in ${root}/`,
      requiredPaths: [bootFilePath(root), nodeDirectory(root, id)],
    });
    return `# Written by nl up --at-boot, and removed by nl up --no-at-boot.\n${unit}`;
  }
}
