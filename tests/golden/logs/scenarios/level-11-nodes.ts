import { assert } from "../../../../engine/lib/assert.ts";
import { packBlob, uploadBlob } from "../../../../engine/model/blobs/blob-id.ts";
import type { NodeId } from "../../../../engine/model/ids.ts";
import { HOST_LABEL } from "../../../../engine/model/jobs/constraints.ts";
import { lesser } from "../../../../engine/model/jobs/restricted.ts";
import { LIMITS } from "../../../../engine/model/limits.ts";
import { machineIdLabels } from "../../../../engine/model/node/machine-id.ts";
import { BLOB } from "../../../../engine/state/blobs/blob.ts";
import type { RegisterNode } from "../../../../engine/state/command.ts";
import { exemptionFor } from "../../../../engine/state/nodes/lease-exemption.ts";
import { AT_DESK } from "../../../../engine/state/testing/personal-worker.ts";
import { node, nodeInfo, specWith } from "../../../../engine/state/testing/test-cluster.ts";
import { recordBlobs } from "../random-store-commands.ts";
import {
  assign,
  DAY,
  HOUR,
  type Recorder,
  resetNodes,
  runAttempt,
  type Scenario,
  submit,
} from "./scenario.ts";

const SERVERS = [1, 2, 3].map(node);

const onMachine = (id: string, keepDays = 7) => ({
  labels: {
    ...machineIdLabels(id, { account: "1000", directory: "/var/lib/nl" }),
    "nl.settings/keep-jobs-millis": `${keepDays * DAY}`,
    "nl.store/backup-keep": `${keepDays}`,
  },
});

/** With an `owner`, the node is her personal worker. Undefined if it is rejected. */
function join(log: Recorder, role: "server" | "worker", owner?: string): NodeId | undefined {
  const { state } = log.cluster;
  const storeId = `joined-${state.appliedIndex}`;
  const token = { tokenId: storeId, secretHash: "ef56" };
  const personal = owner !== undefined && { personal: true, ownerIsAdmin: true };
  const terms = { role, lifetimeMillis: HOUR, uses: 1, ...personal };
  log.send({ kind: "create-join-token", ...token, ...terms }, owner);
  const addresses = { rpcAddress: "192.0.2.2:7171", httpAddress: "" };
  const version = { featureLevel: state.featureLevel, version: "1.4.0" };
  const joining = { name: "", storeId, seat: "voter", ...addresses, ...version } as const;
  log.send({ kind: "redeem-join-token", ...token, node: joining });
  return [...state.nodes.values()].find((one) => one.storeId === storeId)?.id;
}

function register(log: Recorder, id: NodeId | undefined, change: Partial<RegisterNode>): NodeId {
  const known = id && log.cluster.state.nodes.get(id);
  assert(known !== undefined, "the node of a scenario has joined");
  const { id: nodeId, peerId, storeId, roles, rpcAddress, featureLevel } = known;
  const identity = { nodeId, peerId, storeId, roles, rpcAddress, featureLevel };
  log.send({ kind: "register-node", node: nodeInfo(1, { ...identity, ...change }) });
  return nodeId;
}

/** The servers then have the lease exemption. */
export const shareMachine: Scenario = (log) => {
  for (const id of SERVERS) register(log, id, onMachine("first"));
};

const addWorkers: Scenario = (log) => {
  const { state } = log.cluster;
  const isExempt = (): boolean => exemptionFor(state, node(1)).isExempt;
  shareMachine(log);
  register(log, join(log, "worker"), onMachine("second"));
  assert(isExempt(), "a worker on another machine leaves the exemption");
  const moving = register(log, join(log, "worker"), onMachine("first"));
  register(log, moving, onMachine("second"));
  assert(!isExempt(), "an exempt worker that moves revokes the exemption");
  log.send({ kind: "end-exemption", nodeId: moving, index: state.appliedIndex });
  assert(isExempt(), "its confirmation restores the exemption");
};

/** A server on a second machine gets a vote and a copy, and leaves its retention period behind. */
const addStandby: Scenario = (log) => {
  const {
    cluster: { state },
    send,
  } = log;
  const standby = register(log, join(log, "server"), onMachine("second", 365));
  send({ kind: "set-seat", nodeId: standby, seat: "voter", isPromoted: true });
  register(log, standby, onMachine("second", 365));

  const id = uploadBlob("e".repeat(64));
  const holders = [standby, node(1), node(2)];
  for (const holder of holders) send(recordBlobs(holder, { uploads: [{ id, sizeBytes: 100 }] }));
  const rest = { copied: [], trimmed: [], heldBack: [], heldCount: 0, replicatedCount: 0 };
  for (const nodeId of holders) send({ kind: "trim-blobs", nodeId, redundant: [id], ...rest });
  const isKept = state.records(BLOB).get(id)?.holders.includes(standby) === true;
  assert(isKept, "the only copy on a machine is not redundant");

  send({ kind: "leave-node", nodeId: standby, deadlineMillis: 0 });
  send({ kind: "forget-node", nodeId: standby });
  for (const keepDays of [7, 30]) register(log, node(1), onMachine("first", keepDays));
};

const DESK = { drivers: ["plain"], labels: { [HOST_LABEL]: AT_DESK.machine } } as const;

const usePersonalWorker: Scenario = (log) => {
  const { state } = log.cluster;
  const nodeId = register(log, join(log, "worker", "hal"), { ...DESK, featureLevel: 10 });
  const [own, foreign] = [submit(log, AT_DESK, "hal"), submit(log, AT_DESK)];
  for (const job of [foreign, submit(log, {}, "hal")]) {
    assert(!assign(log, job, nodeId), "a personal worker gets only its owner's jobs with here");
  }
  const marked = submit(log, lesser(specWith(AT_DESK)), "hal");
  assert(!assign(log, marked, nodeId), "a personal worker gets no job of a lesser credential");

  const blob = { id: packBlob("f".repeat(64)), content: "output", sizeBytes: 100 } as const;
  for (const [job, holder] of [
    [own, nodeId],
    [foreign, node(1)],
  ] as const) {
    const { id: attemptId } = runAttempt(log, job, { nodeId: holder, stdoutBytes: 100 });
    log.send(recordBlobs(holder, { sealed: [{ attemptId, blobs: [blob] }] }));
  }
  const uploads = [{ id: uploadBlob("f".repeat(64)), sizeBytes: 100 }];
  log.send(recordBlobs(nodeId, { added: [blob.id], uploads }));
  const holders = state.records(BLOB).get(blob.id)?.holders;
  assert(holders?.join() === node(1), "a personal worker cannot claim another node's data");
};

const removePersonalWorkers: Scenario = (log) => {
  for (let i = 0; i < 2; i++) register(log, join(log, "worker", "ida"), DESK);
  for (let i = 0; i < LIMITS.workersPerUser; i++) join(log, "worker", "ida");
  log.send({ kind: "set-user", name: "ida", role: "viewer", disabled: null });
  assert(!join(log, "worker", "ida"), "a viewer cannot add a worker");
  log.send({ kind: "remove-user", name: "hal" });
};

/** Machines, standbys and personal workers. One of those stays for the random commands. */
export const LEVEL_11_NODES: readonly Scenario[] = [
  addWorkers,
  addStandby,
  resetNodes,
  usePersonalWorker,
  removePersonalWorkers,
  resetNodes,
  (log) => register(log, join(log, "worker", "jo"), DESK),
];
