import { addToSet, removeFromSet } from "../../lib/collections/set-map.ts";
import { isFull } from "../../model/limits.ts";
import { TEAM } from "../../state/access/team.ts";
import { USER } from "../../state/access/user.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { Fact } from "../../state/fact.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { PRESENT_TIMES } from "../calendar/moved-times.ts";
import { needsReview, needsStatus } from "../state/needs-status.ts";
import { type BlockedRun, SCHEDULE, type Schedule } from "../state/schedule.ts";
import { substitutesFor } from "../state/substitutes.ts";
import type { NextFiring } from "./next-firing.ts";
import { isSurplusRun } from "./surplus-run.ts";

/** The runs of a schedule that are stuck and reported, as of one revision of it. */
type Settled = { readonly revision: number; readonly runs: WeakSet<BlockedRun> };

/**
 * Finds the waiting runs that a change concerns, so that the work is proportional to the change
 * and not to the number of runs that wait. Lives for one term.
 */
export class WaitingRuns {
  /** The schedules with a blocked run, by each schedule that they need, and the reverse. */
  readonly #dependents = new Map<string, Set<string>>();
  readonly #needs = new Map<string, readonly string[]>();
  /** The schedules with a queued run. */
  readonly #queued = new Set<string>();
  readonly #settled = new Map<string, Settled>();

  get queued(): ReadonlySet<string> {
    return this.#queued;
  }

  /** The names of the schedules whose next firing these facts may have changed. */
  concerned(view: ClusterView, facts: readonly Fact[]): ReadonlySet<string> {
    const names = new Set(
      facts.flatMap((fact) =>
        fact.kind === "record-changed" && fact.recordKind === SCHEDULE.name ? fact.id : [],
      ),
    );
    if (this.#needs.size + this.#queued.size === 0) return names;
    const { linked, hasUnlinkedEnd } = jobChanges(view, facts);
    const dependents = [...names, ...linked].flatMap((one) => [
      ...(this.#dependents.get(one) ?? []),
    ]);
    const own = [...linked].filter((name) => this.#needs.has(name) || this.#queued.has(name));
    const shared = facts.some(changesMembers) ? this.#needs.keys() : [];
    for (const name of [...dependents, ...own, ...shared]) {
      this.#settled.delete(name);
      names.add(name);
    }
    // These facts name no schedule. The next poll of each finds what has changed.
    if (facts.some(({ kind }) => kind === "job-removed" || kind === "feature-level-raised")) {
      this.#settled.clear();
    }
    return hasUnlinkedEnd ? names.union(this.#queued) : names;
  }

  /** The oldest blocked run that must be started, skipped or reported, if any. */
  nextReview(view: ClusterView, schedule: Schedule, now: number): NextFiring | null {
    const { id, revision, blocked = [] } = schedule;
    const known = this.#settled.get(id);
    const runs = known?.revision === revision ? known.runs : new WeakSet<BlockedRun>();
    this.#watch(schedule);
    // A run that is released into a full queue would be skipped.
    if (blocked.length === 0 || schedule.paused || isFull("waitingRuns", schedule.waiting.length))
      return null;
    this.#settled.set(id, { revision, runs });
    for (const run of blocked.filter((one) => !runs.has(one))) {
      const substitutes = substitutesFor(view, { schedule, run, times: PRESENT_TIMES });
      const status = needsStatus(view, schedule, { ...run, substitutes });
      if (needsReview(run, status)) {
        const times = { instant: run.at, nextAt: null, missedAt: null };
        const starts =
          status.kind !== "ready" || !isSurplusRun(view, schedule, { at: run.at, now });
        return { kind: "fire", starts, cause: "needs", needs: substitutes, ...times };
      }
      if (status.kind === "stuck") runs.add(run);
    }
    return null;
  }

  forget(name: string): void {
    for (const needed of this.#needs.get(name) ?? []) removeFromSet(this.#dependents, needed, name);
    this.#needs.delete(name);
    this.#queued.delete(name);
    this.#settled.delete(name);
  }

  #watch({ id, needs = [], blocked, waiting }: Schedule): void {
    this.forget(id);
    if (waiting.length > 0) this.#queued.add(id);
    if (blocked === undefined) return;
    this.#needs.set(id, needs);
    for (const needed of needs) addToSet(this.#dependents, needed, id);
  }
}

/** Such a change can make the need of a colleague's schedule valid or invalid. */
const changesMembers = (fact: Fact): boolean =>
  fact.kind === "record-changed" && [TEAM.name, USER.name].includes(fact.recordKind);

/** The schedules whose jobs have changed. The jobs of the first feature levels have no link to theirs. */
function jobChanges(
  view: ClusterView,
  facts: readonly Fact[],
): { readonly linked: ReadonlySet<string>; readonly hasUnlinkedEnd: boolean } {
  const jobs = facts.flatMap((fact) =>
    fact.kind === "job-changed" ? [view.jobs.get(fact.jobId)] : [],
  );
  return {
    linked: new Set(jobs.flatMap((job) => job?.scheduled?.schedule ?? [])),
    hasUnlinkedEnd: jobs.some((job) => job === undefined || (!job.scheduled && isJobFinished(job))),
  };
}
