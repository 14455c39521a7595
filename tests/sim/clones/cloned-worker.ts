import type { NodeId } from "../../../engine/model/ids.ts";
import { instanceOf } from "../../../engine/model/node/instance.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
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
  readonly #fleet: Fleet;
  #installed = 0;

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
    const original = this.#install({});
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
    const site = { name: HOST, bootCount: BOOTS_MAX * this.#installed++, isLost: true };
    const onCopy = () => this.#fleet.cluster.time.soon(() => this.#reject(node));
    const node: SiteNode = this.#fleet.installWorker(site, { ...options, onCopy });
    return node;
  }

  #reject(node: SiteNode): void {
    const [oldest] = this.machines;
    if (!this.machines.delete(node)) return;
    const { observer } = this.#fleet.cluster;
    must(this.machines.size > 0, "no false alarm", () => "the last machine is rejected as a copy");
    observer.coverage.rejectedCopies += 1;
    if (node === oldest) observer.coverage.admittedCopies += 1;
    node.worker?.retire();
  }
}
