import type { Edit, Mutant } from "./mutant.ts";

const RULES = "engine/state/jobs/attempts/assigned-ahead.ts";
const PLAN = "engine/scheduler/ahead/plan-ahead.ts";
const RECONCILE = "engine/executor/reconcile.ts";
const PLAN_TESTS = "engine/scheduler/ahead/plan-ahead.test.ts";
const WAITING = "engine/task-host/tasks/waiting-starts.ts";
const WAITING_TESTS = "engine/task-host/tasks/waiting-starts.test.ts";
const NODE_TESTS = "engine/executor/assigned-ahead.test.ts";

const node = (id: string, what: string, ...edits: Edit[]): Mutant => ({
  id,
  what,
  detectedBy: "node",
  edits,
});

const tested = (tests: string, ...mutant: Parameters<typeof node>): Mutant => ({
  ...node(...mutant),
  detectedBy: { tests },
});

/** Bugs of the rules for attempts that are assigned ahead of free slots. */
export const AHEAD_MUTANTS: readonly Mutant[] = [
  node("A0", "a node starts a queued attempt before its turn", {
    file: RECONCILE,
    find: " && !input.waiting.has(attempt.id)",
    replace: "",
  }),
  node("A1", "a node starts more queued attempts than tasks have ended", {
    file: "engine/executor/slot-turns.ts",
    find: "freeSlots -= 1;",
    replace: "freeSlots -= 0;",
  }),
  node("A2", "a slot becomes free although an attempt is queued for it", {
    file: "engine/state/jobs/attempts/report-attempts.ts",
    find: "    passSlotOn(applying, attempt);",
    replace: "    void passSlotOn;",
  }),
  node(
    "A3",
    "a recall releases the attempt before its node has confirmed it",
    {
      file: "engine/state/jobs/attempts/recall-attempts.ts",
      find: "else applying.recallAttempt(attempt);",
      replace: `else if (attempt.ahead === "queued") {
      applying.putAttempt({ ...attempt, state: "declined" });
      settleJob(applying, attempt, { kind: "declined", declinesInARow: 1 });
    }`,
    },
    {
      file: "engine/state/jobs/attempts/recall-attempts.ts",
      find: "type RecallAttempts =",
      replace: 'import { settleJob } from "./settle-job.ts";\ntype RecallAttempts =',
    },
  ),
  node("A4", "an element takes over the slot of another array", {
    file: RULES,
    find: 'job.links?.array ?? ""',
    replace: '""',
  }),
  node("A5", "a job takes over the slot of a smaller one", {
    file: RULES,
    find: "const { cpuMillis, memoryBytes } = job.spec.demandOf(job.principal);",
    replace: "const [cpuMillis, memoryBytes] = [0, 0];",
  }),
  node("A6", "a job takes over the slot of another project", {
    file: RULES,
    find: "job.spec.project",
    replace: '""',
  }),
  node("A7", "spare elements get slots beyond max_parallel", {
    file: "engine/state/arrays/max-parallel.ts",
    find: "limit - view.owners.runningElements(links.array)",
    replace: "limit",
  }),
  node("A8", "a queue is filled although an earlier job waits for its slots", {
    file: PLAN,
    find: "of this.#inTheWay(job, demand, queues))",
    replace: "of this.#inTheWay(job, demand, queues.slice(0, 0)))",
  }),
  node("A9", "a once job is assigned ahead", { file: RULES, find: "!spec.once &&", replace: "" }),
  node("A10", "queued attempts stay in the way of a higher priority", {
    file: PLAN,
    find: "isBefore(job, member.job)",
    replace: "isBefore(member.job, member.job)",
  }),
  tested(PLAN_TESTS, "A11", "queued attempts stay behind long jobs", {
    file: PLAN,
    find: "queued.slice(EXCESS * turnover)",
    replace: "queued.slice(EXCESS * QUEUED_PER_NODE_MAX)",
  }),
  tested(PLAN_TESTS, "A32", "an attempt waits behind a long job beside free slots", {
    file: PLAN,
    find: "if (isStuck) this.#recall(queue, queued);",
    replace: "",
  }),
  tested(NODE_TESTS, "A12", "a worker node keeps its queued starts after its lease has expired", {
    file: "engine/executor/remote-executor.ts",
    find: "this.#queued.clear();",
    replace: "",
  }),
  tested("engine/leader/assign-jobs.test.ts", "A16", "two plans fill the same slot", {
    file: "engine/leader/assign-jobs.ts",
    find: "replica.view.appliedIndex < this.#uncertainIndex",
    replace: "this.#uncertainIndex < 0",
  }),
  tested(PLAN_TESTS, "A13", "a later job takes the free slot that a queued attempt could use", {
    file: "engine/scheduler/plan.ts",
    find: "(earlier) => reserve(draft, earlier)",
    replace: "() => !reserve",
  }),
  tested(PLAN_TESTS, "A14", "a queue keeps its slots above a lowered quota", {
    file: PLAN,
    find: " || shares.isAboveQuota(job)",
    replace: "",
  }),
  tested(PLAN_TESTS, "A15", "a queue keeps its slots above a fair share", {
    file: PLAN,
    find: " || shares.isAboveShare(job)",
    replace: "",
  }),
  node("A17", "a job that must not rerun is assigned ahead", {
    file: RULES,
    find: 'spec.onLost === "rerun" &&',
    replace: "",
  }),
  node("A18", "a job with a concurrency key is assigned ahead", {
    file: RULES,
    find: "spec.concurrency === null &&",
    replace: "",
  }),
  node("A19", "a job with named resources is assigned ahead", {
    file: RULES,
    find: "spec.reserve.length === 0 &&",
    replace: "",
  }),
  node("A20", "a server starts a recalled attempt", {
    file: RECONCILE,
    find: "attempt.isRecalled || drain !== null",
    replace: "drain !== null",
  }),
  node(
    "A21",
    "a draining node starts its queued attempts",
    {
      file: RECONCILE,
      find: "attempt.isRecalled || drain !== null",
      replace: 'attempt.isRecalled || (drain !== null && attempt.ahead === "")',
    },
    {
      file: "engine/leader/decide-for-host.ts",
      find: "takesWork && attempt.state",
      replace: '(takesWork || (agent !== null && attempt.ahead !== "")) && attempt.state',
    },
  ),
  node("A22", "a server starts a queued attempt of a cancelled job", {
    file: RECONCILE,
    find: "!wanted.isCancelling && !isLeaving",
    replace: '!(wanted.isCancelling && attempt.ahead === "") && !isLeaving',
  }),
  node("A23", "a worker node is not ordered to decline a recalled attempt", {
    file: "engine/leader/decide-for-host.ts",
    find: " && !attempt.isRecalled",
    replace: "",
  }),
  node("A24", "a worker node starts a queued attempt before its turn", {
    file: "engine/executor/queued-starts.ts",
    find: "if (turns.waiting.has(attemptId)) continue;",
    replace: "",
  }),
  node("A25", "a queued attempt that ends passes on a slot that it does not have", {
    file: "engine/state/jobs/attempts/report-attempts.ts",
    find: " && !isQueued(before))",
    replace: ")",
  }),
  tested(PLAN_TESTS, "A26", "a lower priority keeps its queue while a higher one is queued", {
    file: PLAN,
    find: "this.#outrank(queue.job);",
    replace: "",
  }),
  tested(PLAN_TESTS, "A27", "a lower priority is queued in the plan that queues a higher one", {
    file: PLAN,
    find: "this.#outrank(job);",
    replace: "",
  }),
  node("A28", "a task host starts a waiting attempt one turn early", {
    file: WAITING,
    find: "let freeSlots = slots;",
    replace: "let freeSlots = slots + 1;",
  }),
  node("A29", "an early start does not name the queued attempts ahead of it", {
    file: "engine/executor/early-starts.ts",
    find: "unfinished.slice(0, slots + at)",
    replace: "unfinished.slice(0, slots)",
  }),
  node("A30", "a server sends an early start for an attempt that is withdrawn", {
    file: "engine/executor/executor.ts",
    find: "wanted && mayStart(wanted, drain) &&",
    replace: "wanted &&",
  }),
  tested(WAITING_TESTS, "A31", "a waiting start outlives a suspend", {
    file: WAITING,
    find: "finish(this.#options.nowMillis() <= untilMillis)",
    replace: "finish(true)",
  }),
];
