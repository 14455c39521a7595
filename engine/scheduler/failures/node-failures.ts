import type { NodeId } from "../../model/ids.ts";
import { redactDetail } from "../../model/jobs/redacted.ts";
import { ABANDONED_ENDS, type AttemptEnd } from "../../model/jobs/run-facts.ts";
import { withoutFileNames } from "../../model/legacy/without-file-names.ts";
import type { FailureReport } from "../../model/node/node-status.ts";
import type { Attempt, ClusterView, Job } from "../../state/cluster-state.ts";
import type { Fact } from "../../state/fact.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { demandOf } from "../capacity.ts";
import { type IdleNodes, idleNodes } from "../unmet-demands.ts";
import type { Avoidance } from "./avoided-nodes.ts";
import { programScope, startScope } from "./failure-scope.ts";
import { FAILURES_KEPT_MILLIS, Streaks, type Verdict } from "./streaks.ts";

type AttemptChanged = Extract<Fact, { readonly kind: "attempt-changed" }>;

/** Beyond this, the scope whose last failure is oldest is forgotten. */
const SCOPES_MAX = 256;
const DETAIL_LENGTH_MAX = 200;

/** An agent fault is not among them: one restart of a task host ends many attempts. */
const START_FAILURES: ReadonlySet<AttemptEnd | null> = new Set<AttemptEnd>([
  "not-started",
  "no-docker",
  "no-image",
  "start-timeout",
]);

/**
 * Finds the nodes that fail jobs which other nodes run (ADR-0072). Every server feeds one with the
 * facts that it applies, so that a new leader knows them too. Only the leader's is read.
 */
export class NodeFailures {
  readonly #scopes = new Map<string, Streaks>();
  /** Read when the first failure among some facts needs it. */
  #idle: IdleNodes | null = null;

  onFacts(facts: readonly Fact[], view: ClusterView): void {
    this.#expire(view.appliedAt);
    for (const fact of facts) {
      if (fact.kind === "node-removed") this.clear(fact.nodeId);
      if (fact.kind !== "attempt-changed") continue;
      if (fact.state === "exited" || this.#scopes.size > 0) this.#onAttempt(fact, view);
    }
    this.#idle = null;
  }

  onTrials(trials: readonly Avoidance[], now: number): void {
    for (const { nodeId, scope } of trials) this.#scopes.get(scope)?.onTrial(nodeId, now);
  }

  clear(nodeId: NodeId): void {
    for (const streaks of this.#scopes.values()) streaks.forget(nodeId);
  }

  avoidances(now: number): readonly Avoidance[] {
    return this.#verdicts(now).map(({ nodeId, scope, isStrict, streak }) => {
      const { trialAt, failedAt } = streak;
      return { nodeId, scope, isStrict, trialAt, endsAt: failedAt + FAILURES_KEPT_MILLIS };
    });
  }

  /** For each node with remarkable failures, the strongest and then the latest evidence. */
  reports(now: number): ReadonlyMap<NodeId, FailureReport> {
    const reports = new Map<NodeId, FailureReport>();
    for (const { nodeId, scope, streak, isStrict, isProven } of this.#verdicts(now)) {
      if (!isStrict) continue;
      const known = reports.get(nodeId);
      const isWeaker = known?.isFailing === true && !isProven;
      reports.set(nodeId, {
        evidence: isWeaker ? known.evidence : `${streak.count} ${streak.evidence}`,
        isFailing: isWeaker || isProven,
        scopes: [...(known?.scopes ?? []), scope],
      });
    }
    return reports;
  }

  #verdicts(now: number): readonly (Verdict & { readonly scope: string })[] {
    this.#expire(now);
    return [...this.#scopes].flatMap(([scope, streaks]) =>
      streaks.verdicts().map((verdict) => ({ ...verdict, scope })),
    );
  }

  #onAttempt({ attemptId, state }: AttemptChanged, view: ClusterView): void {
    const attempt = view.attempt(attemptId);
    const job = attempt && view.jobs.get(attempt.jobId);
    if (attempt === undefined || job === undefined) return;
    if (state === "exited") this.#onExit(attempt, job, view);
    if (state === "running") this.#onStart(attempt, job);
    if (state === "assigned") this.#scopes.get(programScope(job))?.onUnderWay(attempt.nodeId);
  }

  #onStart({ nodeId, fence }: Attempt, job: Job): void {
    if (this.#scopes.size > 0) this.#scopes.get(startScope(job))?.onSuccess(nodeId, fence);
  }

  #onExit(attempt: Attempt, job: Job, view: ClusterView): void {
    const { nodeId, end, startedAt, fence: firstFence } = attempt;
    const failure = { firstFence, failedAt: view.appliedAt };
    if (startedAt === null && START_FAILURES.has(end)) {
      if (!this.#hadChoice(job, nodeId, view)) return;
      const owner = job.principal.replace(/^user\//, "");
      const evidence = `attempts of ${owner} did not start: ${startDetail(attempt)}`;
      // A missing image is more often misspelled than absent from one node.
      const isOfNode = end !== "no-image";
      this.#open(job, startScope, view).onFailure(nodeId, { ...failure, evidence, isOfNode });
      return;
    }
    if (end === null || ABANDONED_ENDS.has(end)) return;
    // A short task's first report is its exit.
    this.#onStart(attempt, job);
    if (programScope(job) !== "") this.#onElementExit(attempt, job, view);
  }

  #onElementExit(attempt: Attempt, job: Job, view: ClusterView): void {
    const { nodeId, end, exitCode, fence: firstFence } = attempt;
    if (end === "exited" && exitCode === 0) this.#scopes.get(programScope(job))?.onSuccess(nodeId);
    else if (this.#hadChoice(job, nodeId, view)) {
      const array = specOf(job.spec).name || programScope(job);
      const how = end === "exited" ? `exit ${exitCode}` : attempt.signal || end;
      const evidence = `elements of ${array} failed in a row (${job.id}: ${how})`;
      const failure = { firstFence, failedAt: view.appliedAt, evidence, isOfNode: false };
      this.#open(job, programScope, view).onFailure(nodeId, failure);
    }
  }

  /** A job that only one node suits would fail there whether or not the node is at fault. */
  #hadChoice(job: Job, nodeId: NodeId, view: ClusterView): boolean {
    this.#idle ??= idleNodes(view);
    return this.#idle.suitableFor(demandOf(job)).some(({ id }) => id !== nodeId);
  }

  /** Scopes cost nothing until a job fails. A new one learns from the attempts that are under way. */
  #open(job: Job, scopeOf: (job: Job) => string, view: ClusterView): Streaks {
    const scope = scopeOf(job);
    const known = this.#scopes.get(scope);
    const streaks = known ?? new Streaks();
    this.#scopes.delete(scope);
    this.#scopes.set(scope, streaks);
    if (known !== undefined) return known;
    const [oldest = ""] = this.#scopes.keys();
    if (this.#scopes.size > SCOPES_MAX) this.#scopes.delete(oldest);
    for (const { nodeId, jobId, state } of view.nodes
      .keys()
      .flatMap((id) => view.liveAttempts(id))) {
      const other = view.jobs.get(jobId);
      if (other?.principal !== job.principal || scopeOf(other) !== scope) continue;
      if (scopeOf === programScope) streaks.onUnderWay(nodeId);
      else if (state === "running") streaks.onSuccess(nodeId);
    }
    return streaks;
  }

  #expire(now: number): void {
    for (const [scope, streaks] of this.#scopes)
      if (streaks.expire(now)) this.#scopes.delete(scope);
  }
}

/** Every user can read a node's status, so it has no more than they can read of the job. */
const startDetail = ({ detail, end }: Attempt): string =>
  withoutFileNames(redactDetail(detail)).slice(0, DETAIL_LENGTH_MAX).toWellFormed() || String(end);
