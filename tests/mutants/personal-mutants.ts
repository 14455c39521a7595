import type { Edit, Mutant } from "./mutant.ts";

const mutant = (id: string, what: string, edit: Edit): Mutant => ({
  id,
  what,
  detectedBy: "personal",
  edits: [edit],
});

/** Bugs that make the servers trust a personal worker. */
export const PERSONAL_MUTANTS: readonly Mutant[] = [
  mutant("PW1", "the log accepts any assignment to a personal worker", {
    file: "engine/state/jobs/attempts/assign-attempts.ts",
    find: "mayReceive(node, job.spec.demandOf(job.principal).requirements)",
    replace: "true",
  }),
  mutant("PW2", "labels decide whose jobs it gets", {
    file: "engine/state/nodes/personal-workers.ts",
    find: "requirements.principal === owner &&",
    replace: "",
  }),
  mutant("PW3", "a registration erases the owner", {
    file: "engine/state/nodes/register-node.ts",
    find: "known?.owner !== undefined && personalFields",
    replace: "false && personalFields",
  }),
  mutant("PW4", "a certificate fits the worker of any owner", {
    file: "engine/security/personal-binding.ts",
    find: "presented?.owner === recorded?.owner && ",
    replace: "",
  }),
  mutant("PW5", "it can be exempt from the lease", {
    file: "engine/state/nodes/lease-exemption.ts",
    find: "view.commonNodes",
    replace: "view.nodes",
  }),
  mutant("PW6", "its copy counts", {
    file: "engine/leader/blobs/copy-need.ts",
    find: '"leaving" &&',
    replace: '"leaving" ||',
  }),
  mutant("PW7", "it learns the hashes of other users' data", {
    file: "engine/leader/personal/known-blobs.ts",
    find: "(id) => known.has(id)",
    replace: "() => true",
  }),
  mutant("PW8", "its reports are not bounded", {
    file: "engine/leader/personal/bounded-reports.ts",
    find: "if (!isPersonalWorker(view, nodeId)) return beat;",
    replace: "return beat;",
  }),
  mutant("PW9", "it can ignore its removal", {
    file: "engine/api/pipeline/caller.ts",
    find: 'node.seat === "leaving"',
    replace: "false",
  }),
  mutant("PW10", "it gets jobs above its level", {
    file: "engine/scheduler/feasibility.ts",
    find: "node.featureLevel < hereLevel",
    replace: "false",
  }),
];
