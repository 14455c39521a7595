import { closeSync, copyFileSync, openSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { DriverStatus } from "../../engine/platform/task-host.ts";
import { runningExecutable, runsAnotherExecutable } from "../../engine/task-host/executable.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { selfCommand } from "../cli/process/self-command.ts";
import type { RollingHost } from "../cluster/rolling/ports.ts";
import { testBinary } from "../cluster/rolling/test-binary.ts";
import { type LocalNode, nodeDirectory } from "../data-root/cluster-file.ts";
import { agentPid, startAgent, stopAgent } from "../data-root/node-process.ts";
import { rejectBusyOldHosts } from "../data-root/old-task-hosts.ts";
import { ownDrivers } from "../data-root/own-drivers.ts";
import { releasePorts } from "../data-root/ports.ts";
import { rejectRestartFromJob } from "../data-root/restart-from-job.ts";
import type { Steps } from "../print/steps.ts";
import { readBootFile, writeBootFile } from "./at-boot/boot-file.ts";
import { installedService } from "./at-boot/boot-state.ts";
import { setCronLine } from "./at-boot/cron-line.ts";
import { isManaged, stopUnits } from "./at-boot/managed-nodes.ts";
import { NodeUnits } from "./at-boot/node-units.ts";
import { type BringUp, bringUp } from "./bring-up.ts";
import { agentOptions, startMissing } from "./start-nodes.ts";

/** A node of `nl up`, which restarts with the binary of this command. */
export class LocalHost implements RollingHost {
  readonly name = "local";
  readonly nodeId: string;
  readonly isCurrent: boolean;
  readonly #node: LocalNode;
  readonly #options: BringUp;
  readonly #copy: string;
  /** The agent's binary stays open, because an upgrade has usually deleted its file. */
  #previous: { readonly file: number; readonly words: readonly string[] } | null = null;

  constructor(node: LocalNode, options: BringUp, isUpgrade: boolean) {
    const pid = agentPid(options.root, node.id);
    this.nodeId = node.id;
    this.isCurrent = isUpgrade && pid !== null && !runsAnotherExecutable(pid);
    this.#node = node;
    // An interrupt would leave the node stopped.
    const world = { ...options.world, interrupted: new AbortController().signal };
    this.#options = { ...options, world, only: node.id, requiresHost: true };
    this.#copy = join(nodeDirectory(options.root, node.id), "nl.previous");
  }

  async prepare(): Promise<void> {
    const { root, cluster, world } = this.#options;
    const units = new NodeUnits(root, world.env);
    const path = installedService(units, this.nodeId);
    if (path !== null) {
      const hint = "replace the binary that this unit starts, then restart it with systemctl";
      throw nlFailure("wrong_state", `${this.nodeId} is run by the service ${path}`, hint);
    }
    const pid = agentPid(root, this.nodeId);
    if (!isManaged(units, this.nodeId)) rejectRestartFromJob(pid);
    if (pid === null || !runsAnotherExecutable(pid)) return;
    await rejectBusyOldHosts(nodeDirectory(root, this.nodeId));
    const pids = cluster.nodes.flatMap(({ id }) => agentPid(root, id) ?? []);
    // One test serves all nodes of this machine.
    if (pids.every(runsAnotherExecutable)) await testBinary(root, this.nodeId);
    // From source, the runtime's arguments precede the command.
    const argv = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0");
    const words = argv.slice(1, Math.max(1, argv.indexOf("agent")));
    this.#previous = { file: openSync(runningExecutable(pid), "r"), words };
  }

  async restart(): Promise<void> {
    this.#options.change?.begin(this.nodeId);
    await this.#stop();
    await bringUp(this.#options);
  }

  readDrivers(): Promise<readonly DriverStatus[]> {
    return ownDrivers(this.#options.root, this.nodeId);
  }

  /** Otherwise cron would start the old build at the next boot. Units are rewritten as they start. */
  async keep(): Promise<void> {
    const { root, steps, world, change } = this.#options;
    change?.finish(this.nodeId);
    rmSync(this.#copy, { force: true });
    const file = readBootFile(root);
    const [program = ""] = selfCommand();
    if (file?.method !== "cron" || file.program === program) return;
    const changed = setCronLine(root, true, world.env);
    if (changed.ok) writeBootFile(root, { ...file, program });
    else steps.warn(`your crontab still starts ${file.program} at boot: ${changed.error}`);
  }

  async restore(): Promise<void> {
    const { change } = this.#options;
    change?.revert();
    await this.#startAgain({ ...this.#options, cluster: change?.cluster ?? this.#options.cluster });
    if (change?.isReverted) change.finish(this.nodeId);
  }

  async #startAgain(options: BringUp): Promise<void> {
    const { root, steps, world, change } = options;
    const { nodeId } = this;
    if (this.#previous === null) {
      if (change?.isReverted) await this.#stop();
      if (agentPid(root, nodeId) === null) await startMissing(options).finally(releasePorts);
      return;
    }
    rmSync(this.#copy, { force: true });
    copyFileSync(`/proc/self/fd/${this.#previous.file}`, this.#copy);
    stopUnits(new NodeUnits(root, world.env), [nodeId]);
    await this.#stop();
    const nl = [this.#copy, ...this.#previous.words];
    startAgent(root, nodeId, { ...agentOptions(options, this.#node), nl });
    steps.warn(`${nodeId} runs ${this.#copy} until its next start`);
  }

  async close(): Promise<void> {
    if (this.#previous !== null) closeSync(this.#previous.file);
    this.#previous = null;
  }

  #stop(): Promise<void> {
    return stopLocalAgent(this.#options.root, this.nodeId, this.#options.steps);
  }
}

export async function stopLocalAgent(root: string, id: string, steps: Steps): Promise<void> {
  const pid = agentPid(root, id);
  if (pid === null) return;
  const agent = `the agent of ${id}`;
  const stop = async (): Promise<void> => {
    if (await stopAgent(pid)) return;
    throw nlFailure("refused", `${agent} (pid ${pid}) did not exit`, "see: nl status");
  };
  await steps.step(`stopping ${agent}`, stop, () => `stopped ${agent}; its jobs keep running`);
}
