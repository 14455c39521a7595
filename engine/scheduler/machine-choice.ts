import { machineName } from "../model/jobs/here.ts";
import type { ClusterView } from "../state/cluster-state.ts";
import type { MachineList, NodeRequirements } from "../state/store/demand.ts";
import type { Capacity } from "./capacity.ts";
import { permanentObstacle } from "./feasibility.ts";
import { MissingUnits } from "./missing-units.ts";

/** Conditions that pass, and so move no job. Without `machines`, the choice does not consult itself. */
const UNDISTURBED = {
  isSuspect: false,
  isLowOnDisk: false,
  awaitsExemptionEnd: false,
  machines: null,
};

/**
 * Chooses the machine for jobs that list several. Valid until the state changes.
 *
 * Invariants: it is the first listed machine with a node that could run the job when idle, and that
 * is neither lost nor drained. Load never changes the choice, so two copies of a directory are not
 * used in turns. Only new attempts follow it: a running job stays where it is. After a failed start,
 * the job's own list has that machine last (`demandOfJob`).
 *
 * Example: a job lists desk and spare. While desk is full, or silent for a few seconds, the job
 * waits. Once desk is marked as lost, it starts on spare. After desk returns, the next job starts there.
 */
export class MachineChoice {
  readonly #view: ClusterView;
  readonly #capacities: () => readonly Capacity[];
  readonly #chosen = new Map<NodeRequirements, string | undefined>();

  constructor(view: ClusterView, capacities: () => readonly Capacity[]) {
    this.#view = view;
    this.#capacities = capacities;
  }

  /** The chosen machine, unless this node is on it or no listed machine is available. */
  preferredTo({ node }: Capacity, requirements: NodeRequirements): string | undefined {
    const { machines } = requirements;
    if (machines === undefined) return undefined;
    const chosen = this.#chosen.getOrInsertComputed(requirements, () =>
      this.#choose(machines, requirements),
    );
    return chosen === machineName(node.labels) ? undefined : chosen;
  }

  #choose({ names, ...size }: MachineList, requirements: NodeRequirements): string | undefined {
    const units = new MissingUnits(this.#view);
    const demand = { key: "", ...size, requirements };
    const suits = (capacity: Capacity): boolean =>
      permanentObstacle({ ...capacity, ...UNDISTURBED }, demand) === null &&
      units.on(capacity.node, requirements.claims)?.kind !== "too-few-units";
    return names.find((name) =>
      this.#capacities().some((one) => machineName(one.node.labels) === name && suits(one)),
    );
  }
}
