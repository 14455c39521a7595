import type { Edit, Mutant } from "./mutant.ts";

const PLAN = "engine/leader/plan-members.ts";
const RECONCILE = "engine/leader/reconcile-members.ts";
const LOSSES = "engine/leader/losses/losses-of.ts";

const mutant = (id: string, what: string, ...edits: readonly Edit[]): Mutant => ({
  id,
  what,
  detectedBy: "machines",
  edits,
});

/** The simulator does not demote a voter during an outage that the leader has yet to notice. */
const tested = (...parts: Parameters<typeof mutant>): Mutant => ({
  ...mutant(...parts),
  detectedBy: { tests: "engine/leader/reconcile-members.test.ts" },
});

/** Bugs in the votes, copies and exemption of machines, and in the prediction of their loss. */
export const MACHINE_MUTANTS: readonly Mutant[] = [
  mutant("MA1", "only the machine id groups servers", {
    file: "engine/model/node/group-by-machine.ts",
    find: "hostOf(node.rpcAddress)",
    replace: '""',
  }),
  mutant("MA2", "every server votes", {
    file: PLAN,
    find: "return chooseVoters({",
    replace: "return voters.union(ready) ?? chooseVoters({",
  }),
  tested("MA3", "a demotion needs no probe", {
    file: RECONCILE,
    find: " && !voters.includes(id)",
    replace: "",
  }),
  tested("MA4", "a demotion needs no majority", {
    file: PLAN,
    find: "leavesMajority(now, all) ? all : additions",
    replace: "[...(leavesMajority(now, required) ? required : additions), ...demotions]",
  }),
  mutant("MA5", "a silent voter keeps its vote", {
    file: RECONCILE,
    find: "this.#silentMembers(raft.progress)",
    replace: "new Set()",
  }),
  mutant("MA6", "repair counts nodes", {
    file: "engine/leader/blobs/copy-need.ts",
    find: 'return "spread"',
    replace: "return null",
  }),
  mutant("MA7", "trimming counts nodes", {
    file: "engine/state/blobs/other-copies.ts",
    find: "spansDomains(view, reliable)",
    replace: "reliable.length >= 2",
  }),
  mutant("MA8", "a server elsewhere does not revoke the exemption", {
    file: "engine/state/nodes/lease-exemption.ts",
    find: "if (!required.every(isLocal))",
    replace: "if (false)",
  }),
  mutant("MA9", "the prediction counts one vote for a machine", {
    file: LOSSES,
    find: "!own.includes(one)",
    replace: "one !== own[0]",
  }),
  mutant("MA10", "the prediction counts standbys as lost voters", {
    file: LOSSES,
    find: "count > voters.length",
    replace: "count > servers.length",
  }),
];
