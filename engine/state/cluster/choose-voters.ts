import type { PeerId } from "../../model/ids.ts";
import { groupByMachine, SPREAD_MACHINES_MIN } from "../../model/node/group-by-machine.ts";
import type { NodeRecord } from "../cluster-state.ts";

export type VoterChoice = {
  readonly servers: readonly NodeRecord[];
  readonly leader: PeerId;
  readonly voters: ReadonlySet<PeerId>;
  /** The members that have caught up, and could take a vote now. */
  readonly ready: ReadonlySet<PeerId>;
  /** The members that have not responded for as long as a node takes to be lost. */
  readonly silent: ReadonlySet<PeerId>;
};

type Machine = {
  /** Its servers that stay, and that vote or are ready to. */
  readonly candidates: readonly NodeRecord[];
  /** Includes those that are leaving. */
  readonly voters: readonly NodeRecord[];
};

/**
 * The servers that should vote (ADR-0123). Any other server that may vote is a standby. With three
 * or more machines, each has one voter. With fewer, all servers of a machine with a vote get one.
 * When the third machine leaves, only the leader's machine and those with a promotion keep theirs.
 *
 * Invariants:
 * - The leader keeps its vote. A machine that has a vote keeps one, unless another is leaving. A
 *   failure therefore never changes the number of machines with votes.
 * - Only a ready learner gains a vote.
 * - A server that a user has promoted votes, unless it is silent and its machine has a replacement.
 * - The result, taken as the voters, is chosen again, so votes come to rest.
 *
 * Example: n1, n2 and n3 vote on one machine, and n2 leads. n4 joins on a second machine and stays
 * a standby. When n5 is ready on a third, the voters are n2, n4 and n5. If the agent of n2 then
 * stops, n1 takes its vote after 30 s, and keeps it when n2 returns.
 */
export function chooseVoters(choice: VoterChoice): ReadonlySet<PeerId> {
  const votes = ({ peerId }: NodeRecord): boolean => choice.voters.has(peerId);
  // A recovery also gives a vote to a server that joined as a learner.
  const isCandidate = (node: NodeRecord): boolean =>
    votes(node) ? node.seat !== "leaving" : node.seat === "voter" && choice.ready.has(node.peerId);
  const all = groupByMachine(choice.servers).map((nodes) => ({
    candidates: nodes.filter(isCandidate),
    voters: nodes.filter(votes),
  }));
  const machines = all.filter(({ candidates }) => candidates.length > 0);
  if (machines.length < SPREAD_MACHINES_MIN) {
    const isShrinking = all.some(
      ({ candidates, voters }) => voters.length > 0 && candidates.length === 0,
    );
    const yielding = isShrinking ? yieldingMachines(machines, choice.leader) : [];
    const voting = votingMachines(machines).flatMap(({ candidates }) => candidates);
    const standbys = yielding.flatMap(({ candidates }) => candidates);
    return choice.voters.union(peerIds(voting)).difference(peerIds(standbys));
  }
  const replaceable = peerIds(machines.flatMap(({ voters }) => voters));
  const chosen = peerIds(machines.flatMap((machine) => votersOn(machine, choice)));
  return choice.voters.difference(replaceable).union(chosen).add(choice.leader);
}

/**
 * Votes on both of two machines make the loss of either fatal. If the leader's own machine leaves,
 * its successor decides.
 */
function yieldingMachines(machines: readonly Machine[], leader: PeerId): readonly Machine[] {
  const leads = ({ voters }: Machine): boolean => peerIds(voters).has(leader);
  if (!machines.some(leads)) return [];
  return machines.filter((machine) => !leads(machine) && !hasPromotion(machine));
}

const hasPromotion = ({ candidates }: Machine): boolean =>
  candidates.some(({ isPromoted }) => isPromoted);

/** When the last voter leaves, the machine with the most servers takes over. */
function votingMachines(machines: readonly Machine[]): readonly Machine[] {
  const voting = machines.filter((machine) => machine.voters.length > 0 || hasPromotion(machine));
  if (voting.length > 0) return voting;
  return machines.toSorted((a, b) => b.candidates.length - a.candidates.length).slice(0, 1);
}

function votersOn({ candidates }: Machine, choice: VoterChoice): readonly NodeRecord[] {
  const { leader, voters, silent } = choice;
  const responding = candidates.filter(({ peerId }) => !silent.has(peerId));
  const eligible = responding.length > 0 ? responding : candidates;
  const isFixed = ({ peerId, isPromoted = false }: NodeRecord) => isPromoted || peerId === leader;
  if (eligible.some(isFixed)) return candidates.filter(isFixed);
  const rank = ({ peerId }: NodeRecord): number =>
    (voters.has(peerId) ? 0 : 2) + (choice.ready.has(peerId) ? 0 : 1);
  return eligible.toSorted((a, b) => rank(a) - rank(b) || a.peerId - b.peerId).slice(0, 1);
}

const peerIds = (nodes: readonly NodeRecord[]): ReadonlySet<PeerId> =>
  new Set(nodes.map(({ peerId }) => peerId));
