import type { Edit, Mutant } from "./mutant.ts";

const order = (id: string, what: string, edit: Edit): Mutant => ({
  id,
  what,
  detectedBy: "node",
  edits: [edit],
});

/**
 * Left to unit tests, because the simulator rarely or never produces the entries that they need.
 */
const inUnits = (...mutant: Parameters<typeof order>): Mutant => ({
  ...order(...mutant),
  detectedBy: { tests: "engine/state/flows/related-jobs.test.ts" },
});

/** Bugs of the rules by which jobs wait for others: flows, arrays, keys and holds. */
export const ORDER_MUTANTS: readonly Mutant[] = [
  order("F1", "a job begins whatever end came to those that it waits for", {
    file: "engine/state/flows/follow-jobs.ts",
    find: "else if (!suits(dependency, end)) return",
    replace: "else if (end === null) return",
  }),
  order("F2", "who waits for a job is not told of its end", {
    file: "engine/state/flows/follow-jobs.ts",
    find: " addNotifications(applying, job, isAlerted);\n  followDependents(applying, job);\n",
    replace: " addNotifications(applying, job, isAlerted);\n",
  }),
  order("F3", "an array makes as many elements as there are", {
    file: "engine/state/arrays/arrays.ts",
    find: "liveOf(elements) - spares < (array.maxParallel || Number.POSITIVE_INFINITY) &&",
    replace: "",
  }),
  order("F4", "an array is over before its last element", {
    file: "engine/state/arrays/arrays.ts",
    find: "liveOf(elementCounts(next)) === 0",
    replace: "liveOf(elementCounts(next)) <= 1",
  }),
  order("FO1", "a fan-out creates an element twice", {
    file: "engine/state/arrays/fan-out.ts",
    find: "spec: withItems }, array);",
    replace: "spec: withItems }, { ...array, only: [0, 0] });",
  }),
  order("FM1", "an array creates elements after max_failures", {
    file: "engine/state/arrays/arrays.ts",
    find: "elementCounts(job).failed >= maxFailures",
    replace: "elementCounts(job).failed > maxFailures",
  }),
  order("FM2", "waiting elements start after max_failures", {
    file: "engine/state/arrays/arrays.ts",
    find: 'element.state === "failed" && hasFailedTooOften(next, array)',
    replace: "false",
  }),
  order("FM3", "a refill keeps the items that were used", {
    file: "engine/state/arrays/feed-items.ts",
    find: "buffer.items.slice(first - buffer.first)",
    replace: "buffer.items",
  }),
  order("FM4", "an element of all_nodes runs on any node", {
    file: "engine/state/arrays/arrays.ts",
    find: "require: [...spec.require, label]",
    replace: "require: spec.require",
  }),
  order("F5", "a key that is taken keeps nobody", {
    file: "engine/state/flows/follow-jobs.ts",
    find: "key !== undefined && state.relations.holderOf(key) !== null",
    replace: "key === null",
  }),
  order("F6", "a key is not passed on", {
    file: "engine/state/flows/follow-jobs.ts",
    find: "    if (job.spec.relates) passKeyOn(applying, job);\n",
    replace: "",
  }),
  order("F7", "what is held is in the queue like every other", {
    file: "engine/state/store/pending-queue.ts",
    find: 'reason === "held" || reason === "blocked"',
    replace: 'reason === "blocked"',
  }),
  order("F20", "a finally step starts when any other step has finished", {
    file: "engine/state/flows/advance-flow.ts",
    find: "position < own && !one.isFinally && !isStepFinished(one)",
    replace: "position < own && !steps.some(isStepFinished)",
  }),
  order("F30", "a release passes a request for approval", {
    file: "engine/state/approvals/request-approval.ts",
    find: 'approval?.decision !== "approved"',
    replace: "approval === undefined",
  }),
  order("F31", "a second decision replaces the first", {
    file: "engine/state/approvals/decide-approval.ts",
    find: "open === undefined || !awaitsApproval(job)",
    replace: 'open === undefined || job.state === "cancelled"',
  }),
  inUnits("F8", "a plan from before a hold starts the job", {
    file: "engine/state/jobs/attempts/assign-attempts.ts",
    find: "  !isParked(job) &&\n",
    replace: "",
  }),
  inUnits("F9", "a loaded node does not know the place of the next job", {
    file: "engine/state/snapshot/state-walk.ts",
    find: "      this.#writeOrdinal(this.#records.nextOrdinal, this.#nextOrdinal);\n",
    replace: "",
  }),
];
