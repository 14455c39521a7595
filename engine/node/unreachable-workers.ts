import { isWorker } from "../api/nodes/renew-worker.ts";
import { V1_LEVEL } from "../model/feature-level.ts";
import type { NodeId } from "../model/ids.ts";
import type { Timers } from "../platform/timers.ts";
import type { NodeRecord } from "../state/cluster-state.ts";

const PROBE_EVERY_MILLIS = 5_000;
/** One failure may be a restart. */
const FAILURES_MIN = 2;

type Options = {
  readonly nodeId: NodeId;
  readonly timers: Pick<Timers, "after">;
  readonly nodes: () => Iterable<NodeRecord>;
  /** Costs nothing for a node that is connected. False for a node that is only slow. */
  readonly isUnreachable: (node: NodeRecord) => Promise<boolean>;
};

/** Finds the worker nodes that take jobs although this server has no connection to them. */
export class UnreachableWorkers {
  readonly #options: Options;
  /** Consecutive failed probes. */
  #failures: ReadonlyMap<NodeId, number> = new Map();
  #cancel: (() => void) | null;

  constructor(options: Options) {
    this.#options = options;
    this.#cancel = this.#schedule();
  }

  /** The problem and its remedy in one sentence, or undefined. */
  describe({ id, featureLevel, rpcAddress }: NodeRecord): string | undefined {
    if ((this.#failures.get(id) ?? 0) < FAILURES_MIN) return undefined;
    const server = this.#options.nodeId;
    const remedy =
      featureLevel < V1_LEVEL
        ? `upgrade nl on ${id}, which then needs only outbound connections, or open that port`
        : `allow connections from ${id} to the gRPC port of every server`;
    return `${server} cannot reach ${id} at ${rpcAddress}, so the output of its jobs is unreadable: ${remedy}`;
  }

  close(): void {
    this.#cancel?.();
    this.#cancel = null;
  }

  #schedule(): () => void {
    return this.#options.timers.after(PROBE_EVERY_MILLIS, () => void this.#probe());
  }

  async #probe(): Promise<void> {
    const { nodes, isUnreachable } = this.#options;
    const workers = [...nodes()].filter((node) => isWorker(node) && node.liveness === "alive");
    const results = await Promise.all(workers.map(isUnreachable));
    const failed = workers.filter((_, at) => results[at]);
    this.#failures = new Map(failed.map(({ id }) => [id, (this.#failures.get(id) ?? 0) + 1]));
    if (this.#cancel !== null) this.#cancel = this.#schedule();
  }
}
