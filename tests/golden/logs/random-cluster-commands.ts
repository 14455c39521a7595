import type { UnixMillis } from "../../../engine/model/ids.ts";
import { node, nodeInfo } from "../../../engine/state/testing/test-cluster.ts";
import type { SimRandom } from "../../sim/world/sim-random.ts";
import type { Generator } from "./random-job-commands.ts";
import { SECRET_NAMES } from "./random-spec.ts";

export const USERS = ["alice", "bob", "carol"];
const ROLES = ["admin", "operator", "submitter", "viewer"] as const;

/** Nodes 1 to 3 run the jobs and stay; the others join and leave. */
export const initialMember = (random: SimRandom) => node(1 + random.below(3));
const newcomer = (random: SimRandom) => node(4 + random.below(30));
const joined: (...args: Parameters<Generator>) => ReturnType<typeof node> = (random, { state }) =>
  random.pick([newcomer(random), ...[...state.nodes.keys()].slice(3)]);
/** New ids each hour, because an id is used once and its token expires. */
const tokenId = (random: SimRandom, now: UnixMillis) =>
  `token-${Math.floor(now / 3_600_000)}-${random.below(2)}`;
const credentialId = (random: SimRandom) => `credential-${random.below(20)}`;
const expiry = (random: SimRandom, now: UnixMillis) =>
  (now + random.pick([1_000, 3_600_000, 86_400_000])) as UnixMillis;
const sealed = (random: SimRandom) => `sealed-${random.below(2)}`;
const templateName = (random: SimRandom) => `template-${random.below(3)}`;

/** Each with its weight. */
export const CLUSTER_GENERATORS: readonly (readonly [number, Generator])[] = [
  [
    1,
    (random, { state }) => ({
      kind: "register-node",
      node: nodeInfo(1 + random.below(3), {
        featureLevel: state.featureLevel,
        slots: 1 + random.below(8),
        labels: random.chance(0.7) ? { "nl.gpus/ids": "0,1,2" } : {},
      }),
    }),
  ],
  [2, (random) => ({ kind: "mark-node", nodeId: initialMember(random), liveness: "lost" })],
  [8, (random) => ({ kind: "mark-node", nodeId: initialMember(random), liveness: "alive" })],
  [
    3,
    (random) => ({
      kind: "drain-node",
      nodeId: initialMember(random),
      deadlineMillis: random.pick([0, 60_000]),
      message: "new disk",
    }),
  ],
  [8, (random) => ({ kind: "undrain-node", nodeId: initialMember(random) })],
  [1, (_, { state }) => ({ kind: "raise-feature-level", featureLevel: state.featureLevel })],
  [
    2,
    (random, { now }) => ({
      kind: "create-join-token",
      tokenId: tokenId(random, now),
      secretHash: "ab12",
      role: random.pick(["server", "worker"] as const),
      lifetimeMillis: 3_600_000,
      uses: 1 + random.below(3),
    }),
  ],
  [1, (random, { now }) => ({ kind: "revoke-join-token", tokenId: tokenId(random, now) })],
  [
    2,
    (random, { state, now }) => ({
      kind: "redeem-join-token",
      tokenId: tokenId(random, now),
      secretHash: "ab12",
      node: {
        name: newcomer(random),
        storeId: `store-${10 + random.below(1_000)}`,
        rpcAddress: "127.0.0.1:9",
        httpAddress: "127.0.0.1:90",
        seat: "learner",
        featureLevel: state.featureLevel,
        version: "0.1.0",
      },
    }),
  ],
  [
    3,
    (random, cluster) => ({
      kind: "set-seat",
      nodeId: joined(random, cluster),
      seat: random.pick(["voter", "learner"] as const),
    }),
  ],
  [
    1,
    (random, cluster) => ({
      kind: "leave-node",
      nodeId: joined(random, cluster),
      deadlineMillis: 1_000,
    }),
  ],
  [1, (random, cluster) => ({ kind: "forget-node", nodeId: joined(random, cluster) })],
  [1, () => ({ kind: "note-members", voters: [], learners: [] })],
  [
    2,
    (random) => ({
      kind: "set-user",
      name: random.pick(USERS),
      role: random.pick([...ROLES, "admin", ""] as const),
      disabled: random.pick([null, false, false, true]),
    }),
  ],
  [2, (random) => ({ kind: "remove-user", name: random.pick(USERS) })],
  [
    2,
    (random, { now }) => ({
      kind: "add-credential",
      credentialId: credentialId(random),
      user: random.pick(USERS),
      role: random.pick(ROLES),
      note: "laptop",
      expiresAt: expiry(random, now),
    }),
  ],
  [
    1,
    (random, { now }) => ({
      kind: "revoke-credential",
      credentialId: credentialId(random),
      expiresAt: expiry(random, now),
    }),
  ],
  [
    1,
    (random) => ({
      kind: "set-quota",
      user: random.pick(USERS),
      running: random.pick([0, 2]),
      jobs: random.pick([0, 0, 10]),
      share: random.pick([0, 3]),
    }),
  ],
  [
    3,
    (random) => ({
      kind: "set-secret",
      name: random.pick(SECRET_NAMES),
      sealed: sealed(random),
      sealedBy: "key-1",
      users: random.pick([[], [], USERS]),
      mayChangeAny: random.chance(0.3),
    }),
  ],
  [
    1,
    (random) => ({
      kind: "remove-secret",
      name: random.pick(SECRET_NAMES),
      mayChangeAny: random.chance(0.3),
    }),
  ],
  [
    1,
    (random) => ({
      kind: "reseal-secret",
      name: random.pick(SECRET_NAMES),
      sealed: sealed(random),
      sealedBy: "key-2",
      was: sealed(random),
    }),
  ],
  [
    1,
    (random) => ({
      kind: "put-template",
      name: templateName(random),
      definition: `run: echo ${random.below(3)}`,
    }),
  ],
  [1, (random) => ({ kind: "remove-template", name: templateName(random) })],
];
