import type { PeerId } from "../../../engine/model/ids.ts";
import { allMembers, applyConfChange, isJoint } from "../../../engine/raft/conf.ts";
import { encodeConfChange } from "../../../engine/raft/conf-codec.ts";
import type { ConfChange, ConfOp, ConfState } from "../../../engine/raft/types.ts";
import type { Member } from "../checker.ts";
import type { SimCluster } from "../cluster.ts";
import { keepsQuorum, type Quorums } from "../quorums.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { decodeStores, encodeStores, filler } from "./commands.ts";
import type { CoreDriver } from "./core-driver.ts";
import { MEMBERS_MAX, randomChange } from "./core-membership-changes.ts";

const IN_RECOVERY_MILLIS = 150;

export type CoreOperatorOptions = {
  readonly cluster: SimCluster<CoreDriver>;
  readonly quorums: Quorums;
  readonly random: SimRandom;
  /** Null: make only the changes that repairs require. */
  readonly changeMillisMax: number | null;
  /** A machine with an empty disk, running. */
  readonly addMachine: () => Member;
};

/**
 * Adds, promotes, demotes and removes members, usually one at a time and sometimes two at once.
 * Replaces a voter that lost its disk with a new id, and brings removed nodes back, wiped or not.
 */
export class CoreOperator {
  readonly #options: CoreOperatorOptions;
  readonly #cluster: SimCluster<CoreDriver>;
  readonly #random: SimRandom;
  /** Members of the newest configuration under which a later entry is known to have committed. */
  #settled: readonly PeerId[] | null = null;
  /** Peers whose store a change has named. The change may be in flight although no log shows it. */
  readonly #named = new Set<PeerId>();
  #areFaultsStopped = false;

  constructor(options: CoreOperatorOptions) {
    this.#options = options;
    this.#cluster = options.cluster;
    this.#random = options.random;
  }

  start(): void {
    this.#later();
  }

  /** From now on, only leaves joint configurations and removes lost voters. */
  stopFaults(): void {
    this.#areFaultsStopped = true;
  }

  /** In a configuration that is active somewhere, or may become so. */
  isMember(peer: PeerId): boolean {
    return this.#options.quorums.isMember(peer) || this.#named.has(peer);
  }

  #later(): void {
    const { changeMillisMax } = this.#options;
    const busy = this.#random.between(20, changeMillisMax ?? 1_000);
    this.#cluster.time.after(this.#areFaultsStopped ? IN_RECOVERY_MILLIS : busy, () => {
      this.#act();
      this.#later();
    });
  }

  #act(): void {
    const leader = this.#cluster.leader();
    const status = leader === null ? null : (this.#cluster.driver(leader)?.status() ?? null);
    if (leader === null || status === null) return;
    const { conf } = status;
    if (!this.#areFaultsStopped || this.#isRepairing(conf)) this.#settle(leader, conf);
    const change =
      this.#repairOf(conf) ?? (this.#isQuiet ? null : this.#chooseChange(conf, leader));
    if (change === null) return;
    this.#propose(leader, conf, change);
    // The second must be refused while the first is not committed.
    if (this.#random.chance(0.2)) this.#propose(leader, conf, change);
  }

  /** Else nothing is proposed in the calm: a silent cluster must come right by itself. */
  #isRepairing(conf: ConfState): boolean {
    return isJoint(conf) || this.#cluster.peers.some((peer) => this.#isLost(peer));
  }

  get #isQuiet(): boolean {
    return this.#areFaultsStopped || this.#options.changeMillisMax === null;
  }

  #propose(leader: PeerId, conf: ConfState, change: ConfChange): void {
    const { observer } = this.#cluster;
    const { coverage } = observer;
    this.#cluster.within(leader, (driver) => {
      if (!this.#standsForStores(change)) return;
      const result = driver.proposeConf(change);
      if (result?.ok === false) coverage.rejectedConfs += 1;
      if (!result?.ok) return;
      observer.traceLine(() => `operator: ${describeChange(change)}`);
      this.#countChange(change, conf, leader);
    });
  }

  #countChange(change: ConfChange, conf: ConfState, leader: PeerId): void {
    const { coverage } = this.#cluster.observer;
    coverage.confChanges += 1;
    if (change.transition !== "auto" || change.changes.length > 1) coverage.joints += 1;
    if (change.transition === "explicit") coverage.explicitJoints += 1;
    for (const op of change.changes) this.#count(op, conf, leader);
  }

  /**
   * A frozen leader gets the request when it thaws. By then the new member may have lost its disk.
   */
  #standsForStores({ context }: ConfChange): boolean {
    const { members } = this.#cluster.observer;
    return decodeStores(context).every(([id, store]) => members[id - 1]?.store === store);
  }

  #count({ op, id }: ConfOp, conf: ConfState, leader: PeerId): void {
    const { coverage, members } = this.#cluster.observer;
    const isNew = op !== "remove" && !allMembers(conf).includes(id);
    if (op === "remove") coverage.removals += 1;
    if (op === "remove" && id === leader) coverage.removedLeaders += 1;
    if (op === "voter" && conf.learners.includes(id)) coverage.promotions += 1;
    if (isNew && (members[id - 1]?.life ?? 0) > 1) coverage.readmissions += 1;
  }

  /** Contract 18: a removal is done once a later entry has committed under what remains. */
  #settle(leader: PeerId, conf: ConfState): void {
    this.#cluster.within(leader, (driver) => {
      driver.propose(filler(0, this.#random), (answer) => {
        if (answer.kind !== "done") return;
        this.#settled = allMembers(conf);
        this.#dismiss(conf);
      });
    });
  }

  /**
   * Disposes of nodes that are no longer needed: stops them, leaves them running, or wipes them.
   */
  #dismiss(conf: ConfState): void {
    const { observer } = this.#cluster;
    for (const peer of this.#outside(conf)) {
      const member = observer.members[peer - 1];
      if (member === undefined || !wasMember(member)) continue;
      if (member.isLost || this.#random.chance(0.05)) this.#cluster.retire(peer);
      else if (!this.#areFaultsStopped && this.#random.chance(0.1)) this.#wipe(member);
    }
  }

  #wipe({ peerId }: Member): void {
    this.#cluster.crash(peerId, "machine");
    this.#cluster.observer.wiped(peerId, false);
    this.#cluster.start(peerId);
  }

  /** Nodes in service that are in no configuration to which any node may still revert. */
  #outside(conf: ConfState): readonly PeerId[] {
    const members = new Set([...allMembers(conf), ...(this.#settled ?? allMembers(conf))]);
    for (const known of this.#options.quorums.configurations()) {
      for (const id of allMembers(known)) members.add(id);
    }
    return this.#cluster.peers.filter((peer) => !members.has(peer));
  }

  /** The change that repairs the configuration, or null if none is needed. */
  #repairOf(conf: ConfState): ConfChange | null {
    const { members } = this.#cluster.observer;
    if (isJoint(conf)) {
      const isDue = !conf.autoLeave && (this.#areFaultsStopped || this.#random.chance(0.4));
      return isDue ? LEAVE : null;
    }
    const lost = allMembers(conf).find((id) => members[id - 1]?.isLost);
    if (lost === undefined || !(this.#areFaultsStopped || this.#random.chance(0.3))) return null;
    const remove: ConfOp = { op: "remove", id: lost };
    const spare = this.#spare(conf);
    const isReplaced = conf.voters.length < 3 || this.#random.chance(0.5);
    return this.#legal(conf, [
      remove,
      ...(isReplaced && spare !== null ? [{ op: "voter", id: spare } as const] : []),
    ]);
  }

  #chooseChange(conf: ConfState, leader: PeerId): ConfChange | null {
    if (isJoint(conf)) return null;
    const spare = (): PeerId | null => this.#spare(conf);
    return this.#legal(conf, randomChange({ conf, random: this.#random, leader, spare }));
  }

  /** Null unless each half keeps a quorum of healthy nodes. */
  #legal(conf: ConfState, changes: readonly ConfOp[]): ConfChange | null {
    const { members } = this.#cluster.observer;
    const transition = this.#random.pick(TRANSITIONS);
    const added = changes.flatMap(({ op, id }) => (op === "remove" ? [] : [id]));
    const stores = added.map((id) => [id, members[id - 1]?.store ?? 1] as const);
    const change = { changes, transition, context: encodeStores(stores) };
    const next = applyConfChange(conf, change);
    if (changes.length === 0 || next === null) return null;
    if (!keepsQuorum(next, members)) return null;
    for (const id of added) this.#named.add(id);
    return change;
  }

  #spare(conf: ConfState): PeerId | null {
    const known = this.#outside(conf).filter((id) => !this.#isLost(id));
    if (known.length > 0 && this.#random.chance(0.8)) return this.#random.pick(known);
    return this.#mayAddMachine() ? this.#options.addMachine().peerId : null;
  }

  #isLost(id: PeerId): boolean {
    return this.#cluster.observer.members[id - 1]?.isLost ?? false;
  }

  #mayAddMachine(): boolean {
    return this.#cluster.peers.length < MEMBERS_MAX + 1;
  }
}

const TRANSITIONS = ["auto", "auto", "implicit", "explicit"] as const;
const LEAVE: ConfChange = { changes: [], transition: "auto", context: new Uint8Array(0) };

const wasMember = ({ disk }: Member): boolean => disk.durable.snapshot !== null;

function describeChange(change: ConfChange): string {
  if (encodeConfChange(change).length === 0) return "leave";
  return `${change.changes.map(({ op, id }) => `${op} ${id}`).join(", ")} (${change.transition})`;
}
