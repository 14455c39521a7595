import { expect, test } from "bun:test";
import { planWorker, type WorkerFacts, type WorkerPlan } from "./plan-worker.ts";

const owner = "user/bea";
const local = {
  clusterId: "c1",
  nodeId: "w1",
  storeId: "s1",
  owner,
  isRunning: true,
  isCopy: false,
};
const stopped = { ...local, isRunning: false };
const copy = { ...stopped, isCopy: true };
const member = { nodeId: "w1", storeId: "s1", owner, seat: "none" };
const facts: WorkerFacts = { local, clusterId: "c1", owner, members: [member], onThisHost: [] };

test.each<[string, WorkerPlan["kind"], Partial<WorkerFacts>]>([
  ["an empty directory", "join", { local: null }],
  ["a member", "restart", { onThisHost: ["w1"] }],
  ["a member that has never started", "restart", { members: [{ ...member, storeId: "" }] }],
  ["a member that is leaving", "leaving", { members: [{ ...member, seat: "leaving" }] }],
  ["a removed worker", "join", { members: [{ ...member, nodeId: "w2", storeId: "" }] }],
  ["a name that her other machine has now", "join", { members: [{ ...member, storeId: "s2" }] }],
  [
    "a name that another user has now",
    "join",
    { members: [{ ...member, storeId: "", owner: "user/cy" }] },
  ],
  ["a running worker of another cluster", "serves-other", { clusterId: "c2" }],
  ["a running worker of another user", "serves-other", { owner: "user/cy" }],
  ["a stopped worker of another cluster", "join", { clusterId: "c2", local: stopped }],
  ["a second directory on one machine", "duplicate", { local: null, onThisHost: ["w1"] }],
  ["a copy on a machine with its own name", "join", { local: copy }],
  ["a copy with the name of the original", "copy", { local: copy, onThisHost: ["w1"] }],
])("the plan for %s is %s", (_, kind, change) => {
  expect(planWorker({ ...facts, ...change }).kind).toBe(kind);
});
