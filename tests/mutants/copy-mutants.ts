import type { Edit, Mutant } from "./mutant.ts";

const detectedIn =
  (tests: string) =>
  (id: string, what: string, edit: Edit): Mutant => ({
    id,
    what,
    detectedBy: { tests },
    edits: [edit],
  });

const inStore = detectedIn("engine/blobs/node-blob-store.test.ts");
const inKeeper = detectedIn("engine/blobs/blob-keeper.test.ts");
const inScrub = detectedIn("engine/blobs/scrub.test.ts");
const inLeader = detectedIn("engine/leader/blobs/copy-health.test.ts");

/** Bugs that let a bad copy count, or give up a good one. */
export const COPY_MUTANTS: readonly Mutant[] = [
  inStore("CP1", "a read error deletes the copy", {
    file: "engine/blobs/node-blob-store.ts",
    find: 'if (state === "damaged") this.#options.discard(id);',
    replace: 'if (state !== "intact") this.#options.discard(id);',
  }),
  inStore("CP2", "a reader does not report a bad copy", {
    file: "engine/blobs/open-pack.ts",
    find: "if (read.ok) access.onBadCopy(id, nodeId);",
    replace: "",
  }),
  inKeeper("CP3", "an unreadable copy is reported as lost", {
    file: "engine/blobs/blob-keeper.ts",
    find: "if (this.checker.isUnreadable(id)) return;",
    replace: "",
  }),
  inScrub("CP4", "the scrub starts over after a restart", {
    file: "engine/blobs/scrub.ts",
    find: "const saved = scrubLog.load();",
    replace: "const saved = null;",
  }),
  inLeader("E1", "a drain counts a holder that does not respond", {
    file: "engine/leader/blobs/copy-need.ts",
    find: "!policy.unresponsive.has(holder)",
    replace: "true",
  }),
  inLeader("E3", "a drain does not wait for its copies", {
    file: "engine/leader/blobs/evacuate-nodes.ts",
    find: 'this.#repairs.need(blob) === "evacuate"',
    replace: "false",
  }),
  inLeader("CP5", "a drain does not wait for the other holder", {
    file: "engine/leader/blobs/evacuate-nodes.ts",
    find: "!this.#responses.isSettled(id) ||",
    replace: "",
  }),
  inLeader("CP6", "a leave inherits the result of an earlier drain", {
    file: "engine/state/cluster/leave-node.ts",
    find: "applying.remove(EVACUATION, nodeId);",
    replace: "",
  }),
  inLeader("CP7", "any node can make a drain give up on a copy", {
    file: "engine/leader/blobs/repair-queue.ts",
    find: "this.#copying.get(id) !== holder || ",
    replace: "",
  }),
];
