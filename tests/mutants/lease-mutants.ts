import type { Edit, Mutant } from "./mutant.ts";

const MARK = "engine/state/nodes/mark-node.ts";
const EXEMPTION = "engine/state/nodes/lease-exemption.ts";
const STOPPED = "engine/leader/leases/stopped-attempts.ts";
const WATCH = "engine/task-host/lease/lease-watch.ts";
const INSTANCES = "engine/leader/leases/node-instances.ts";
const INSTANCE_TESTS = "engine/leader/leases/node-instances.test.ts";
const LEADER_TESTS = "engine/leader/leases/stopped-attempts.test.ts";
const STATE_TESTS = "engine/state/nodes/lease-exemption.test.ts";
const HOST_TESTS = "engine/task-host/lease/lease-watch.test.ts";

const lease = (id: string, what: string, edit: Edit): Mutant => ({
  id,
  what,
  detectedBy: "lease",
  edits: [edit],
});

const tested = (tests: string, ...mutant: Parameters<typeof lease>): Mutant => ({
  ...lease(...mutant),
  detectedBy: { tests },
});

/** Bugs of `lost_after`, of the exemption from the lease, and of a worker's instances. */
export const LEASE_MUTANTS: readonly Mutant[] = [
  lease("LE1", "an attempt with lost_after is lost with its node", {
    file: MARK,
    find: " || lostAfterMillis > 0",
    replace: "",
  }),
  lease("LE2", "the leader does not wait for lost_after", {
    file: STOPPED,
    find: "DRIFT_MARGIN = 1.1",
    replace: "DRIFT_MARGIN = 0",
  }),
  tested(HOST_TESTS, "LE3", "a task outlives its lost_after", {
    file: WATCH,
    find: "Math.max(termAfterMillis, lostAfterMillis)",
    replace: "Math.max(termAfterMillis, 2 * lostAfterMillis)",
  }),
  lease("LE4", "the attempts of an exempt node are lost with it", {
    file: MARK,
    find: " || mayBeExempt(view, attempt.nodeId)",
    replace: "",
  }),
  lease("LE5", "attempts are lost although their tasks could not be stopped", {
    file: STOPPED,
    find: "done(hasStopped ? ids : [])",
    replace: "done(ids)",
  }),
  lease("LE6", "a task host ignores its exemption", {
    file: WATCH,
    find: 'if (this.isExempt) return { kind: "holds"',
    replace: 'if (false) return { kind: "holds"',
  }),
  lease("LE7", "the exemption ends without a confirmation", {
    file: EXEMPTION,
    find: 'state.nodes.get(id)?.liveness !== "alive" && state.liveAttempts(id).length === 0',
    replace: "id !== null",
  }),
  lease("LE8", "a node elsewhere does not wait for the end of the exemption", {
    file: EXEMPTION,
    find: "current(view)?.local.includes(nodeId) === false",
    replace: "false",
  }),
  lease("LE9", "nodes on several machines are exempt", {
    file: "engine/model/node/machine-id.ts",
    find: "  machineId(one) === machineId(other) &&\n",
    replace: "",
  }),
  tested(STATE_TESTS, "LE10", "a lease from before the revocation confirms it", {
    file: EXEMPTION,
    find: " && index >= revokedIndex",
    replace: "",
  }),
  tested(HOST_TESTS, "LE11", "a late exemption replaces its end", {
    file: "engine/model/node/exemption-watch.ts",
    find: "exemption.index > this.#boundIndex",
    replace: "true",
  }),
  tested(LEADER_TESTS, "LE12", "a node that returns while its tasks are stopped is lost", {
    file: "engine/leader/watch-nodes.ts",
    find: "if (this.#heard.get(nodeId) !== heard) return;",
    replace: "",
  }),
  tested(INSTANCE_TESTS, "LE13", "a late call proves a copy", {
    file: INSTANCES,
    find: "contest.challenge === agent?.challenge",
    replace: "agent !== null",
  }),
  tested(INSTANCE_TESTS, "LE14", "a new instance does not wait for live attempts", {
    file: INSTANCES,
    find: " && this.#receivedAttempts(nodeId).length === 0",
    replace: "",
  }),
  tested(INSTANCE_TESTS, "LE15", "a replaced instance gets the orders of its open poll", {
    file: INSTANCES,
    find: "if (late !== null) return done(err(late));",
    replace: "",
  }),
  tested(INSTANCE_TESTS, "LE16", "a new instance starts what the previous one received", {
    file: INSTANCES,
    find: "[...starts, command]",
    replace: "[command]",
  }),
];
