import { hostOf } from "../../lib/network/host-of.ts";
import { OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import type { NodeId } from "../../model/ids.ts";
import { groupByMachine } from "../../model/node/group-by-machine.ts";
import type { Impairments } from "../../model/node/losses.ts";
import { machineId } from "../../model/node/machine-id.ts";
import { hostNameOf } from "../../model/node/node-labels.ts";
import { isReachable } from "../../scheduler/inputs/blob-holders.ts";
import { publishedSettings } from "../../state/blobs/store-settings.ts";
import type { ClusterView, NodeRecord } from "../../state/cluster-state.ts";

export type Machine = { readonly name: string; readonly nodes: readonly NodeRecord[] };

/** The machines of a cluster, and which of them still work. Valid until the state changes. */
export class Machines {
  /** Without temporary and personal workers, which may be gone at any time. */
  readonly all: readonly Machine[];
  readonly #byNode = new Map<NodeId, Machine>();
  readonly #byId = new Map<string, Machine>();
  /** The servers that can read object storage. An added server does not inherit that setting. */
  readonly storeReaders: readonly NodeId[];
  readonly #view: ClusterView;
  readonly impairments: Impairments;

  constructor(view: ClusterView, impairments: Impairments) {
    this.#view = view;
    this.impairments = impairments;
    const readers = publishedSettings(view).filter(({ store }) => store !== "" && store !== "off");
    this.storeReaders = isReachable(view, OBJECT_STORE) ? readers.map(({ node }) => node.id) : [];
    const groups = groupByMachine(
      view.commonNodes.values().filter(({ isTemporary }) => !isTemporary),
    );
    const namesakes = Map.groupBy(groups, hostName);
    this.all = groups.map((nodes) => {
      const host = hostName(nodes);
      const isUnique = namesakes.get(host)?.length === 1;
      return { name: isUnique ? host : `${host} (${nodes[0]?.id})`, nodes };
    });
    for (const machine of this.all) {
      for (const node of machine.nodes) {
        this.#byNode.set(node.id, machine);
        if (machineId(node) !== "") this.#byId.set(machineId(node), machine);
      }
    }
  }

  isUp(id: NodeId): boolean {
    return this.#view.nodes.get(id)?.liveness === "alive" && !this.impairments.down.has(id);
  }

  hasSpace(id: NodeId): boolean {
    return !this.impairments.lowOnDisk?.has(id);
  }

  /** The machine of a permanent node that is up. A personal worker has one only if it shares it. */
  of(id: NodeId): Machine | undefined {
    const node = this.isUp(id) ? this.#view.nodes.get(id) : undefined;
    if (node === undefined) return undefined;
    return node.owner === undefined ? this.#byNode.get(id) : this.#byId.get(machineId(node));
  }

  /** The machine whose loss leaves none of these nodes, if there is one. */
  onlyOneWith(ids: Iterable<NodeId>): Machine | undefined {
    let only: Machine | undefined;
    for (const id of ids) {
      const machine = this.of(id);
      only ??= machine;
      if (machine !== undefined && machine !== only) return undefined;
    }
    return only;
  }
}

/** A node publishes its host name when it first starts. */
const hostName = (nodes: readonly NodeRecord[]): string =>
  nodes.map(hostNameOf).find((name) => name !== "") ?? hostOf(nodes[0]?.rpcAddress ?? "");
