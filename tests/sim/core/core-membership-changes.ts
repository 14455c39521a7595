import type { PeerId } from "../../../engine/model/ids.ts";
import { allMembers } from "../../../engine/raft/conf.ts";
import type { ConfOp, ConfState } from "../../../engine/raft/types.ts";
import type { SimRandom } from "../world/sim-random.ts";

/** Voters at most, outside of joint configurations. */
const VOTERS_MAX = 5;
export const MEMBERS_MAX = 7;

export type ChangeContext = {
  readonly conf: ConfState;
  readonly random: SimRandom;
  readonly leader: PeerId;
  /** A node that is no member and could become one; null = there is none. */
  readonly spare: () => PeerId | null;
};

type Change = (context: ChangeContext) => readonly ConfOp[];

/** Adds a node that cannot vote yet. */
const addLearner: Change = ({ conf, spare }) => {
  const id = allMembers(conf).length < MEMBERS_MAX ? spare() : null;
  return id === null ? [] : [{ op: "learner", id }];
};

/** Adds a voter with an empty log. */
const addVoter: Change = ({ conf, spare }) => {
  const id = hasRaftRole(conf) ? spare() : null;
  return id === null ? [] : [{ op: "voter", id }];
};

const promote: Change = ({ conf, random }) =>
  hasRaftRole(conf) && conf.learners.length > 0
    ? [{ op: "voter", id: random.pick(conf.learners) }]
    : [];

const demote: Change = ({ conf, random }) => [{ op: "learner", id: random.pick(conf.voters) }];

const remove: Change = ({ conf, random }) => [{ op: "remove", id: random.pick(allMembers(conf)) }];

const removeLeader: Change = ({ leader }) => [{ op: "remove", id: leader }];

const replace: Change = ({ conf, random, spare }) => {
  const voter = random.pick(conf.voters);
  const id = conf.learners.length > 0 ? random.pick(conf.learners) : spare();
  return id === null
    ? []
    : [
        { op: "remove", id: voter },
        { op: "voter", id },
      ];
};

/** 1 → 3 → 5 → 3, in one joint step. */
const resize: Change = ({ conf: { voters, learners }, random, spare }) => {
  const wanted = random.pick(SIZES[voters.length] ?? [3]);
  if (wanted < voters.length) {
    const first = random.below(voters.length);
    const turned = [...voters.slice(first), ...voters.slice(0, first)];
    return turned.slice(wanted).map((id) => ({ op: "remove", id }));
  }
  const added = new Set(learners);
  while (added.size < wanted - voters.length) {
    const id = spare();
    if (id === null || added.has(id)) break;
    added.add(id);
  }
  return [...added].slice(0, wanted - voters.length).map((id) => ({ op: "voter", id }));
};

const SIZES: Readonly<Record<number, readonly number[]>> = { 1: [3], 3: [5, 1], 5: [3] };

const hasRaftRole = ({ voters }: ConfState): boolean => voters.length < VOTERS_MAX;

const DESIRED_CHANGES: readonly Change[] = [
  ...[addLearner, addLearner, addVoter, promote, promote, promote, demote],
  ...[remove, removeLeader, replace, resize, resize],
];

/** Some change of membership; empty where the one that came to mind is not possible now. */
export const randomChange: Change = (context) => context.random.pick(DESIRED_CHANGES)(context);
