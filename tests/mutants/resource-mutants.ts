import type { Edit, Mutant } from "./mutant.ts";

const LEDGER = "engine/state/resources/ledger.ts";
const RELEASE = "if (isFinished(attempt)) this.remove(RESERVATION, attempt.id);";

const mutant = (id: string, what: string, edit: Edit): Mutant => ({
  id,
  what,
  detectedBy: "node",
  edits: [edit],
});

/** The simulator has neither stale plans with claims nor an upgrade to this feature level. */
const inUnits = (...parts: Parameters<typeof mutant>): Mutant => ({
  ...mutant(...parts),
  detectedBy: { tests: "engine/scheduler/counted-units.test.ts" },
});

/** Bugs in counting GPUs and named resources. */
export const RESOURCE_MUTANTS: readonly Mutant[] = [
  mutant("G1", "every attempt gets the node's first GPUs", {
    file: LEDGER,
    find: "this.#freeGpus(node).slice(0, count)",
    replace: "gpusOfNode(node).ids.slice(0, count)",
  }),
  mutant("G2", "named units are numbered without regard to their holders", {
    file: LEDGER,
    find: "for (const id of ids) held.ids.add(id);",
    replace: "",
  }),
  mutant("G3", "units are released when the task starts", {
    file: "engine/state/applying.ts",
    find: RELEASE,
    replace: RELEASE.replace("isFinished(attempt)", 'attempt.state !== "assigned"'),
  }),
  mutant("G4", "a lost attempt keeps its units", {
    file: "engine/state/applying.ts",
    find: RELEASE,
    replace: RELEASE.replace("attempt))", 'attempt) && attempt.state !== "lost")'),
  }),
  mutant("G5", "units are released when a job is cancelled, before its task has ended", {
    file: LEDGER,
    find: "    const node = this.#view.nodes.get(nodeId) ??",
    replace: `    if (this.#view.jobs.get(attemptId.split(".")[0])?.reason === "cancelling") return;
    const node = this.#view.nodes.get(nodeId) ??`,
  }),
  mutant("G6", "nodes on one machine count its GPUs separately", {
    file: "engine/model/node/gpus.ts",
    find: "node.labels[GPU_MACHINE] ?? node.id",
    replace: "node.id",
  }),
  mutant("G7", "a node that registers again is assumed to hold nothing", {
    file: "engine/state/nodes/register-node.ts",
    find: "  return applying.done(known?.registered ?? false);",
    replace: `  const kind = applying.state.kinds.find(({ name }) => name === "reservation");
  for (const { id } of applying.state.liveAttempts(node.nodeId)) applying.remove(kind, id);
  return applying.done(known?.registered ?? false);`,
  }),
  inUnits("G8", "a stale plan is applied although its units are held", {
    file: "engine/state/resources/reserve-units.ts",
    find: "return reservation !== null;",
    replace: "return true;",
  }),
  inUnits("G10", "small requests overtake a large one forever", {
    file: "engine/scheduler/counted-units.ts",
    find: " + (this.#setAside.get(pool.key) ?? 0));",
    replace: ");",
  }),
];
