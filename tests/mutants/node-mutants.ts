import type { Edit, Mutant } from "./mutant.ts";

const node = (id: string, what: string, edit: Edit): Mutant => ({
  id,
  what,
  detectedBy: "node",
  edits: [edit],
});

/** For the executor's unit tests: the simulator rarely reaches these cases. */
const tested = (id: string, what: string, tests: string, edit: Edit): Mutant => ({
  ...node(id, what, edit),
  detectedBy: { tests: `engine/executor/${tests}.test.ts` },
});

/** Bugs in the layers above Raft: leases, reports, reads, acknowledgements and membership. */
export const NODE_MUTANTS: readonly Mutant[] = [
  node("N2", "leases are renewed without a quorum round", {
    file: "engine/leader/heartbeats.ts",
    find: "this.#leadership.options.replica.readBarrier(",
    replace:
      "((done) => this.#leadership.soon(() => done(ok(this.#leadership.options.replica.view.appliedIndex))))(",
  }),
  node("N3", "the lease runs from the answer instead of from the sending", {
    file: "engine/executor/heartbeat-sender.ts",
    find: "(answer) => this.#onAnswer(sentAtMillis, answer)",
    replace: "(answer) => this.#onAnswer(clock.monotonicMillis(), answer)",
  }),
  node("N4", "a node is called lost before its lease has killed", {
    file: "engine/leader/watch-nodes.ts",
    find: ">= lostMillis)",
    replace: ">= lostMillis / 2)",
  }),
  node("N5", "attempts start before the log is applied as far as the lease was granted", {
    file: "engine/executor/lease.ts",
    find: "(grant) => grant.commitIndex <= applied)",
    replace: "(grant) => grant.commitIndex <= applied || true)",
  }),
  node("N6", "an attempt that is over takes another report", {
    file: "engine/state/jobs/attempts/report-attempts.ts",
    find: "return mayBecome(attempt.state, report.phase) ||",
    replace: "return true ||",
  }),
  node("N7", "a submission is acknowledged when it enters the log", {
    file: "engine/replica/propose-batch.ts",
    find: "waiters.add(index, { term, expiresAtMillis, done: proposal.done });",
    replace:
      'proposal.done({ ok: true, value: { index, term, outcomes: [{ kind: "ok", index, existed: false }] } });',
  }),
  node("N8", "an assignment is not checked again at apply", {
    file: "engine/state/jobs/attempts/assign-attempts.ts",
    find: " && holds(job, node, assignment);",
    replace: ";",
  }),
  node("N9", "a job that is being cancelled may still complete", {
    file: "engine/state/jobs/attempts/settle-job.ts",
    find: "isCancelling: run.cancelRequestedAt !== null,",
    replace: "isCancelling: false,",
  }),
  node("N10", "an answered read does not wait for apply", {
    file: "engine/replica/reads.ts",
    find: "filter((round) => round.index <= applied)",
    replace: "filter(() => true)",
  }),
  node("N11", "a former member does not believe that it was removed", {
    file: "engine/replica/expulsion.ts",
    find: "if (this.#claim === null) return null;",
    replace: "if (this.#claim !== undefined) return null;",
  }),
  {
    id: "N12",
    what: "what waits for a node goes on waiting when that node is removed",
    detectedBy: { tests: "engine/state/cluster/member-commands.test.ts" },
    edits: [
      {
        file: "engine/state/cluster/forget-node.ts",
        find: "  endAttempts(applying, node);",
        replace: "",
      },
    ],
  },
  {
    id: "N13",
    what: "a leader stamps with its own clock, whatever the others' show",
    detectedBy: "clocks",
    edits: [
      {
        file: "engine/replica/log-time.ts",
        find: "agree(own, median) ? own : median",
        replace: "own",
      },
    ],
  },
  {
    id: "N14",
    what: "an instant of a schedule is proposed until it is decided, and each proposal starts it",
    detectedBy: { tests: "engine/schedules/state/schedule-commands.test.ts" },
    edits: [
      {
        file: "engine/schedules/leader/fire-schedules.ts",
        find: "else if (!this.#proposed.has(name))",
        replace: "else",
      },
      {
        file: "engine/schedules/state/fire-schedule.ts",
        find: "? instant > schedule.lastAt",
        replace: "? true",
      },
    ],
  },
  {
    id: "B1",
    what: "a time of a backfill is proposed until it is decided, and each proposal starts it",
    detectedBy: "node",
    edits: [
      {
        file: "engine/schedules/leader/run-backfills.ts",
        find: "this.#busy.add(name);",
        replace: "",
      },
      {
        file: "engine/schedules/state/advance-backfill.ts",
        find: " && instant === backfill.nextAt",
        replace: "",
      },
    ],
  },
  node("N15", "a decline is reported before the task host has recorded it", {
    file: "engine/executor/reconcile.ts",
    find: 'input.drain)) return [{ kind: "decline", attempt }];',
    replace: `input.drain)) return attempt.state === "assigned" && !wanted.isCancelling
      ? [report(phaseReport(input.nodeId, attempt, "declined"))]
      : [{ kind: "decline", attempt }];`,
  }),
  node("N16", "an on_lost: fail task outlives the lease", {
    file: "engine/state/tasks/task-spec.ts",
    find: 'spec.onLost === "fail" ?',
    replace: "false ?",
  }),
  tested("N17", "a server leaves a delayed start pending after its lease expires", "late-calls", {
    file: "engine/executor/executor.ts",
    find: "!(isWanted(id) || this.#tasks.has(id))",
    replace: "false",
  }),
  tested(
    "N18",
    "a worker leaves a delayed start pending after its lease expires",
    "remote-executor",
    {
      file: "engine/executor/remote-executor.ts",
      find: "if (!this.isLed) this.#withdrawStarts();",
      replace: "",
    },
  ),
  tested("N19", "a decline is removed while a start is still pending", "late-calls", {
    file: "engine/executor/executor.ts",
    find: "if (this.#pendingStarts.has(attemptId)) return;",
    replace: "",
  }),
  tested("N20", "a worker obeys a delayed order to start what it has given up", "remote-executor", {
    file: "engine/executor/remote-executor.ts",
    find: "sentAtMillis < this.#gaveUpAtMillis ? [] : starts",
    replace: "starts",
  }),
  node("N21", "a voter is removed on the strength of members that have just lost power", {
    file: "engine/leader/reconcile-members.ts",
    find: "this.#plan(this.#probe.index)",
    replace: "this.#plan()",
  }),
  node("N51", "the alerts of a removed schedule never end", {
    file: "engine/schedules/state/alerts/watch-schedule.ts",
    find: "of healthOf(state, name, at).alerts)",
    replace: "of healthOf(state, name, at).alerts.slice(0, 0))",
  }),
];
