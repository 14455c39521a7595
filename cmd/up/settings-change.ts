import {
  type Choices,
  type LocalCluster,
  type Restart,
  rememberChoices,
} from "../data-root/cluster-file.ts";
import { agentPid } from "../data-root/node-process.ts";
import { changedSettings, savedChoices } from "./saved-settings.ts";

/**
 * Saves the options of `nl up`, and tracks the agents that do not run with them yet. Every step is
 * in the cluster file before it is taken, so that the next `nl up` can finish the change.
 */
export class SettingsChange {
  readonly #root: string;
  #cluster: LocalCluster;
  /** The agents that are known to run with the settings that `revert` brings back. */
  readonly #untouched: Set<string>;
  #isReverted = false;

  constructor(root: string, before: LocalCluster, choices: Choices) {
    this.#root = root;
    this.#cluster = before;
    const after = { ...before, ...choices };
    const isChanged = changedSettings(savedChoices(after), savedChoices(before)).length > 0;
    const running = isChanged ? this.#running() : [];
    this.#untouched = new Set(before.restart === undefined ? running : []);
    if (running.length === 0) {
      this.#save(choices);
      return;
    }
    const { driver, allow, settings, variables } = before;
    const previous = before.restart?.previous ?? { driver, allow, settings, variables };
    const nodes = [...new Set([...this.pending, ...running])];
    this.#save({ ...choices, restart: { ...before.restart, nodes, previous } });
  }

  get cluster(): LocalCluster {
    return this.#cluster;
  }

  /** The nodes whose agents must still restart. */
  get pending(): readonly string[] {
    const { nodes, restart } = this.#cluster;
    return nodes.map(({ id }) => id).filter((id) => restart?.nodes.includes(id));
  }

  get isReverted(): boolean {
    return this.#isReverted;
  }

  /** Records a change of the cluster file that someone else has saved. */
  follow(cluster: LocalCluster): void {
    this.#cluster = cluster;
  }

  /** Call it before the agent is stopped. */
  begin(id: string): void {
    this.#untouched.delete(id);
    if (this.pending.includes(id)) this.#saveRestart({ current: id });
  }

  /** The agent works with the saved settings. */
  finish(id: string): void {
    this.#untouched.delete(id);
    this.#saveRestart({ nodes: this.pending.filter((one) => one !== id), current: undefined });
  }

  /** Saves the previous settings again, if there are any to return to. */
  revert(): void {
    const { restart, nodes } = this.#cluster;
    if (restart?.previous === undefined) return;
    const { driver, allow, settings, variables } = restart.previous;
    const living = [...this.#running(), ...restart.nodes];
    const isUntouched = (id: string): boolean =>
      this.#untouched.has(id) && agentPid(this.#root, id) !== null;
    const ids = nodes.map(({ id }) => id).filter((id) => living.includes(id) && !isUntouched(id));
    const remaining = ids.length === 0 ? undefined : { nodes: ids, current: restart.current };
    this.#save({ driver, allow, settings, variables, restart: remaining });
    this.#isReverted = true;
  }

  #running(): readonly string[] {
    return this.#cluster.nodes
      .map(({ id }) => id)
      .filter((id) => agentPid(this.#root, id) !== null);
  }

  #saveRestart(change: Partial<Restart>): void {
    if (this.#cluster.restart === undefined) return;
    const restart = { ...this.#cluster.restart, ...change };
    this.#save({ restart: restart.nodes.length === 0 ? undefined : restart });
  }

  #save(change: Partial<LocalCluster>): void {
    this.#cluster = rememberChoices(this.#root, this.#cluster, change);
  }
}
