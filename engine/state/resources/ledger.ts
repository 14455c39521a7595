import type { AttemptId } from "../../model/ids.ts";
import { gpusOfNode, isGpuIndex } from "../../model/node/gpus.ts";
import type { ClusterView, NodeRecord } from "../cluster-state.ts";
import { type Claim, GPU } from "./claims.ts";
import { RESERVATION, type Reservation, type Units } from "./reservation.ts";
import { EACH_NODE, RESOURCE, WHOLE_CLUSTER } from "./resource.ts";

export type Holder = { readonly attemptId: AttemptId; readonly ids: readonly string[] };

/** One limit on a resource: the cluster's amount, or a node's. */
export type Pool = {
  /** Equal for nodes that draw on the same units. */
  readonly key: string;
  readonly isOfCluster: boolean;
  readonly amount: number;
  /** Negative if the amount was lowered below what attempts hold. */
  readonly free: number;
  readonly holders: readonly Holder[];
};

type Held = { readonly holders: Holder[]; readonly ids: Set<string>; count: number };

const NOTHING: Held = { holders: [], ids: new Set(), count: 0 };

/** The number of units that a claim takes from a pool. */
export const amountOf = ({ amount }: Claim, pool: Pool): number =>
  amount === "all" ? pool.amount : amount;

/**
 * Which attempt holds which GPUs and named units: a mutable index of the reservations, private to
 * one plan, log entry or request. The scheduler and `apply` both count with it, so they agree.
 */
export class Ledger {
  readonly #view: ClusterView;
  readonly #held = new Map<string, Held>();

  constructor(view: ClusterView) {
    this.#view = view;
    for (const reservation of view.records(RESERVATION).values()) this.#add(reservation);
  }

  /** The pools that all limit a claim on this node, widest first. Empty if the node has none. */
  poolsOf(node: NodeRecord, { name, amount }: Claim): readonly Pool[] {
    if (name === GPU) return [this.#gpuPool(node, amount)];
    const amounts = this.#view.records(RESOURCE).get(name)?.amounts ?? [];
    const amountFor = (scope: string) => amounts.find((one) => one.node === scope)?.amount;
    const clusterAmount = amountFor(WHOLE_CLUSTER);
    const nodeAmount = amountFor(node.id) ?? amountFor(EACH_NODE);
    return [
      ...(clusterAmount === undefined ? [] : [this.namedPool(name, WHOLE_CLUSTER, clusterAmount)]),
      ...(nodeAmount === undefined ? [] : [this.namedPool(name, node.id, nodeAmount)]),
    ];
  }

  namedPool(name: string, scope: string, amount: number): Pool {
    const key = ledgerKey(name, scope);
    const { holders, count } = this.#held.get(key) ?? NOTHING;
    return { key, isOfCluster: scope === WHOLE_CLUSTER, amount, free: amount - count, holders };
  }

  /** Gives the attempt the first free units of each claim. Null if any claim does not fit. */
  reserve(id: AttemptId, node: NodeRecord, claims: readonly Claim[]): Reservation | null {
    const units: Units[] = [];
    for (const claim of claims) {
      const pools = this.poolsOf(node, claim);
      const [widest] = pools;
      if (widest === undefined) return null;
      if (pools.some((pool) => pool.free < amountOf(claim, pool))) return null;
      const count = amountOf(claim, widest);
      const ids =
        claim.name === GPU ? this.#freeGpus(node).slice(0, count) : this.#freeUnits(widest, count);
      units.push({ name: claim.name, ids });
    }
    const reservation = { id, nodeId: node.id, units };
    this.#add(reservation);
    return reservation;
  }

  /** A node that allows GPUs but lists none accepts any request, from one attempt at a time. */
  #gpuPool(node: NodeRecord, requested: Claim["amount"]): Pool {
    const { ids, machine } = gpusOfNode(node);
    const all = this.#held.get(ledgerKey(GPU, machine))?.holders ?? [];
    const pool = { key: `${ledgerKey(GPU, machine)} ${ids}`, isOfCluster: false };
    if (ids.length === 0) {
      const amount = requested === "all" ? 1 : requested;
      return { ...pool, amount, free: all.length === 0 ? amount : 0, holders: all };
    }
    const holders = all.filter((holder) => ids.some((id) => mayUse(holder, id)));
    return { ...pool, amount: ids.length, free: this.#freeGpus(node).length, holders };
  }

  #freeGpus(node: NodeRecord): readonly string[] {
    const { ids, machine } = gpusOfNode(node);
    const { holders } = this.#held.get(ledgerKey(GPU, machine)) ?? NOTHING;
    return ids.filter((id) => !holders.some((holder) => mayUse(holder, id)));
  }

  #freeUnits({ key }: Pool, count: number): readonly string[] {
    const held = (this.#held.get(key) ?? NOTHING).ids;
    const free: string[] = [];
    for (let unit = 0; free.length < count; unit++) {
      if (!held.has(`${unit}`)) free.push(`${unit}`);
    }
    return free;
  }

  #add({ id: attemptId, nodeId, units }: Reservation): void {
    const node = this.#view.nodes.get(nodeId) ?? { id: nodeId, labels: {} };
    for (const { name, ids } of units) {
      // Both scopes are counted, because either amount can be set while the attempt runs.
      const scopes = name === GPU ? [gpusOfNode(node).machine] : [WHOLE_CLUSTER, nodeId];
      for (const key of scopes.map((scope) => ledgerKey(name, scope))) {
        const held = this.#held.get(key) ?? { holders: [], ids: new Set(), count: 0 };
        held.holders.push({ attemptId, ids });
        for (const id of ids) held.ids.add(id);
        held.count += ids.length;
        this.#held.set(key, held);
      }
    }
  }
}

const ledgerKey = (name: string, scope: string): string => `${name}@${scope}`;

/** An index and a UUID may name the same GPU, so a holder of one form excludes the other form. */
const mayUse = ({ ids }: Holder, gpu: string): boolean =>
  ids.length === 0 || ids.some((id) => id === gpu || isGpuIndex(id) !== isGpuIndex(gpu));
