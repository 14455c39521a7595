import type { NodeId } from "../../../engine/model/ids.ts";
import { instanceOf } from "../../../engine/model/node/instance.ts";
import type { Attempt, ClusterView } from "../../../engine/state/cluster-state.ts";
import { must } from "../checker.ts";
import type { Fleet } from "../machines/fleet.ts";
import { type SiteNode, siteInstance } from "../machines/site.ts";

export const HOST = "box";
/** Keeps the boots of two machines apart. */
const BOOTS_MAX = 1_000;

/** A worker node, and the machines that have booted from its disk or from a snapshot of it. */
export class ClonedWorker {
  readonly nodeId: NodeId;
  /** Those that have booted, and were not rejected. */
  readonly machines = new Set<SiteNode>();
  /** The attempts that a copy was running as the registered instance when it was rejected. */
  readonly interrupted: Attempt[] = [];
  readonly #fleet: Fleet;
  readonly #hasOwnAddresses: boolean;
  /** The first machine, while nothing may replace it. */
  readonly #favoured: SiteNode | undefined;
  #installed = 0;

  /** Without addresses of their own, all machines call through one router. */
  constructor(fleet: Fleet, hasOwnAddresses: boolean) {
    this.#fleet = fleet;
    this.#hasOwnAddresses = hasOwnAddresses;
    const original = this.#install({});
    if (hasOwnAddresses) this.#favoured = original;
    this.nodeId = original.nodeId;
    this.boot(original);
  }

  /** The copy stays off until `boot`. */
  snapshot(original: SiteNode): SiteNode {
    const copy = this.#install({ copyOf: this.nodeId });
    copy.machine.host.copyJournal(original.machine.host);
    return copy;
  }

  boot(node: SiteNode): void {
    this.machines.add(node);
    this.resume(node);
  }

  /** Starts what has stopped, unless the machine was rejected meanwhile. */
  resume(node: SiteNode): void {
    if (!this.machines.has(node)) return;
    node.site.isLost = false;
    this.#fleet.start(node);
  }

  registered(view: ClusterView): SiteNode | undefined {
    const record = view.nodes.get(this.nodeId);
    const instance = record && instanceOf(record);
    return this.machines.values().find(({ site }) => siteInstance(site, this.nodeId) === instance);
  }

  #install(options: { readonly copyOf?: NodeId }): SiteNode {
    const source = this.#hasOwnAddresses ? `10.0.0.${this.#installed}` : "10.0.1.1";
    const origin = { source, recorded: ["10.0.0.0"] };
    const site = { name: HOST, bootCount: BOOTS_MAX * this.#installed++, isLost: true };
    const onCopy = () => this.#fleet.cluster.time.soon(() => this.#reject(node));
    const parts = { ...options, onCopy, origin, hasLeaseProxy: true };
    const node: SiteNode = this.#fleet.installWorker(site, parts);
    return node;
  }

  #reject(node: SiteNode): void {
    const [oldest] = this.machines;
    if (!this.machines.delete(node)) return;
    const { observer } = this.#fleet.cluster;
    must(this.machines.size > 0, "no false alarm", () => "the last machine is rejected as a copy");
    must(node !== this.#favoured, "the recorded address wins", () => "the original is rejected");
    this.#noteInterrupted(node);
    observer.coverage.rejectedCopies += 1;
    if (node === oldest) observer.coverage.admittedCopies += 1;
    node.worker?.retire();
  }

  #noteInterrupted({ site }: SiteNode): void {
    const leader = this.#fleet.leader();
    const view = leader === null ? undefined : this.#fleet.cluster.driver(leader)?.replica.view;
    const record = view?.nodes.get(this.nodeId);
    if (!view || !record || instanceOf(record) !== siteInstance(site, this.nodeId)) return;
    const started = view.liveAttempts(this.nodeId).filter(({ state }) => state !== "assigned");
    this.interrupted.push(...started);
    this.#fleet.cluster.observer.coverage.interruptedByOriginal += started.length;
  }
}
