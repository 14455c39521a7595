import type { Index, NodeId, UnixMillis } from "../../../engine/model/ids.ts";
import { machineId, machineIdLabels } from "../../../engine/model/node/machine-id.ts";
import { BLOB } from "../../../engine/state/blobs/blob.ts";
import { UNUSED_OBJECT_STORE } from "../../../engine/state/blobs/object-store.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import { exemptionFor, mayBeExempt } from "../../../engine/state/nodes/lease-exemption.ts";
import { initialMember, USERS } from "./random-cluster-commands.ts";
import type { Generator } from "./random-job-commands.ts";
import { pickOrOmit } from "./random-spec.ts";
import { recordBlobs } from "./random-store-commands.ts";

const HOUR = 3_600_000;
const ONE_MACHINE = machineIdLabels("machine-1", { account: "1000", directory: "/var/lib/nl" });

const temporaryToken = (now: UnixMillis) => ({
  tokenId: `temporary-${Math.floor(now / HOUR)}`,
  secretHash: "cd34",
});

const createTemporaryToken: Generator = (_, { now }) => ({
  kind: "create-join-token",
  ...temporaryToken(now),
  role: "worker",
  lifetimeMillis: HOUR,
  uses: 2,
  temporary: true,
});

const joinTemporaryWorker: Generator = (random, { state, now }) => ({
  kind: "redeem-join-token",
  ...temporaryToken(now),
  node: {
    name: "",
    storeId: `temporary-store-${random.below(1_000)}`,
    rpcAddress: "127.0.0.1:9",
    httpAddress: "",
    seat: "voter",
    featureLevel: state.featureLevel,
    version: "1.0.0",
  },
});

/** The nodes that have not yet confirmed the end of a revoked exemption. */
const unconfirmed = (view: ClusterView): readonly NodeId[] =>
  [...view.nodes.keys()].filter((id) => mayBeExempt(view, id) && !exemptionFor(view, id).isExempt);

/** Once every node has registered in this way, the cluster is exempt from the lease. */
const registerOnOneMachine: Generator = (random, { state }) => {
  const remote = [...state.nodes.values()].find((node) => machineId(node) === "");
  if (remote === undefined || unconfirmed(state).length > 0) return null;
  const labels = {
    ...remote.labels,
    ...ONE_MACHINE,
    ...(random.chance(0.1) && { "nl.store": random.pick(["s3://bucket/nl", "off"]) }),
  };
  const timeLeftMillis = pickOrOmit(random, [HOUR]);
  return { kind: "register-node", node: { ...remote, nodeId: remote.id, labels, timeLeftMillis } };
};

const endExemption: Generator = (random, { state }) => {
  const nodeIds = unconfirmed(state);
  if (nodeIds.length === 0) return null;
  const nodeId = random.pick([initialMember(random), ...nodeIds]);
  const index = (state.appliedIndex - random.pick([0, 0, 100])) as Index;
  return { kind: "end-exemption", nodeId, index };
};

const loseAttempts: Generator = (random, { state }) => {
  const nodeId = initialMember(random);
  const stopped = state.liveAttempts(nodeId).filter(() => random.chance(0.6));
  return { kind: "lose-attempts", nodeId, attemptIds: stopped.map(({ id }) => id) };
};

const trimBlobs: Generator = (random, { state }) => {
  const nodeId = initialMember(random);
  const held = [...state.records(BLOB).values()].filter(({ holders }) => holders.includes(nodeId));
  const some = () => held.slice(-12).flatMap(({ id }) => (random.chance(0.2) ? [id] : []));
  return {
    kind: "trim-blobs",
    nodeId,
    redundant: some(),
    copied: some(),
    trimmed: some(),
    heldCount: state.blobs.heldCount(nodeId) + random.pick([0, 0, 0, 1]),
    replicatedCount: Math.max(0, state.blobs.replicatedCount(nodeId) - random.pick([0, 0, 0, 1])),
    heldBack: random.chance(0.3) ? [`user/${random.pick(USERS)}`] : [],
  };
};

/** A worker node reports data of an attempt that it did not run. */
const sealOnWorker: Generator = (random, { state }) => {
  const worker = [...state.nodes.values()].find(({ roles }) => !roles.includes("server"));
  const blob = [...state.records(BLOB).values()].at(-1);
  if (worker === undefined || !blob?.attemptId || blob.content === "upload") return null;
  const { id, content, attemptId } = blob;
  const blobs = [{ id, content, sizeBytes: random.pick([100, 200]) }];
  return recordBlobs(worker.id, { sealed: [{ attemptId, blobs }] });
};

const reportMissingObjects: Generator = (_, { state }) => {
  const missing = [...state.records(BLOB).keys()].slice(-2);
  return {
    kind: "set-object-store",
    state: {
      ...UNUSED_OBJECT_STORE,
      location: "s3://bucket/nl/two",
      formerLocations: ["s3://bucket/nl/one"],
      settingError: "HTTP 404",
      formerError: "HTTP 403",
      missingCount: missing.length,
      missingIds: missing.join(),
    },
  };
};

const setLossDefaults: Generator = (random) => ({
  kind: "set-job-defaults",
  onLost: pickOrOmit(random, ["", "wait", "fail"]),
  lostAfterMillis: pickOrOmit(random, [0, 60_000, HOUR]),
});

/** What `V1_LEVEL` adds to nodes, job data and settings, each with its weight. */
export const V1_CLUSTER_GENERATORS: readonly (readonly [number, Generator])[] = [
  [1, createTemporaryToken],
  [1, joinTemporaryWorker],
  [15, registerOnOneMachine],
  [30, endExemption],
  [6, loseAttempts],
  [4, trimBlobs],
  [1, sealOnWorker],
  [2, reportMissingObjects],
  [1, setLossDefaults],
];
