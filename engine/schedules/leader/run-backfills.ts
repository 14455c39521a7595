import { wallTime } from "../../calendar/wall-clock.ts";
import type { Leadership } from "../../leader/leadership.ts";
import { mintJobId } from "../../model/ids.ts";
import type { CommandBody } from "../../state/command.ts";
import type { Fact } from "../../state/fact.ts";
import type { FindAwaitedNeed } from "../state/advance-backfill.ts";
import { canAdvance, countFinishedRuns, mayTakeNext } from "../state/advance-backfill.ts";
import { BACKFILL, type Backfill, rerunsSteps } from "../state/backfill.ts";
import type { PlanBackfillRun } from "../state/backfill-steps.ts";
import { SCHEDULE, type Schedule } from "../state/schedule.ts";
import { advanceCursor } from "./backfill-cursor.ts";

/** The rules of the API that a backfill follows. The leader cannot import them. */
export type BackfillPlanning = {
  /** Plans the next run of a backfill that reruns steps. If absent, such a backfill waits. */
  readonly planBackfillRun?: PlanBackfillRun;
  /** If absent, a backfill does not wait for its needs. */
  readonly awaitedNeed?: FindAwaitedNeed;
};

const RETRY_MILLIS = 500;
/** Retry delay after a run was rejected for the time being, for example by a quota. */
const REJECTED_MILLIS = 5_000;

/**
 * Advances each running backfill, with one entry in flight at a time, so that other users' entries
 * never wait behind many of them. Apply decides each time once, whichever leader proposed it.
 */
export class RunBackfills {
  readonly #leadership: Leadership;
  readonly #planning: BackfillPlanning;
  /** The schedules with a proposal in flight, or waiting to retry one. */
  readonly #busy = new Set<string>();
  #hasRunning = false;
  #isCheckPending = false;

  constructor(leadership: Leadership, planning: BackfillPlanning) {
    this.#leadership = leadership;
    this.#planning = planning;
  }

  start(): void {
    this.#check();
  }

  onFacts(facts: readonly Fact[]): void {
    const isChanged = (fact: Fact): boolean =>
      fact.kind === "record-changed" && fact.recordKind === BACKFILL.name;
    if (this.#isCheckPending || !(this.#hasRunning || facts.some(isChanged))) return;
    this.#isCheckPending = true;
    this.#leadership.after(0, () => {
      this.#isCheckPending = false;
      this.#check();
    });
  }

  #check(): void {
    const { view } = this.#leadership.options.replica;
    this.#hasRunning = false;
    for (const backfill of view.records(BACKFILL).values()) {
      if (backfill.state !== "running") continue;
      this.#hasRunning = true;
      const schedule = view.records(SCHEDULE).get(backfill.id);
      if (schedule === undefined || this.#busy.has(backfill.id)) continue;
      const command = canAdvance(view, schedule, backfill) && this.#nextCommand(schedule, backfill);
      if (command) this.#advance(backfill.id, command);
    }
  }

  /** While a needed run is under way, only the finished runs are counted. */
  #nextCommand(schedule: Schedule, backfill: Backfill): CommandBody | null {
    const { replica, random } = this.#leadership.options;
    const need = this.#planning.awaitedNeed?.(replica.view, backfill);
    if (need === undefined) return this.#command(schedule, backfill);
    const { id: name, backfillId, nextAt: instant } = backfill;
    const { running } = countFinishedRuns(replica.view, schedule, backfill);
    const hasFinished = running.length < backfill.running.length;
    // A stopped backfill no longer counts its runs, so they finish first.
    const stops = !need.isComing && running.length === 0;
    if (!hasFinished && !stops) return null;
    const runId = mintJobId((n) => random.below(n));
    const verdict =
      stops && instant !== null
        ? { instant, wallTime: wallTime(instant, backfill.timezone), unmetNeed: need.name }
        : { instant: null };
    return { kind: "advance-backfill", name, backfillId, nextAt: null, runId, ...verdict };
  }

  #command(schedule: Schedule, backfill: Backfill): CommandBody {
    const { replica, random } = this.#leadership.options;
    const { planBackfillRun } = this.#planning;
    const { view } = replica;
    const { id: name, backfillId, nextAt: instant } = backfill;
    const { own, nextAt } = advanceCursor(view, schedule, backfill);
    const runId = mintJobId((n) => random.below(n));
    const cursor = { name, backfillId, nextAt };
    const isRerunDue =
      rerunsSteps(backfill) &&
      mayTakeNext(view, schedule, countFinishedRuns(view, schedule, backfill));
    if (!isRerunDue || instant === null || planBackfillRun === undefined) {
      const { timezone } = backfill;
      const hasWall = own !== null && timezone !== "UTC";
      const wall = hasWall && { wallTime: wallTime(own, timezone) };
      return { kind: "advance-backfill", ...cursor, ...wall, instant, runId };
    }
    const rerun = planBackfillRun(view, schedule, { ...backfill, at: instant, flowId: runId });
    return { kind: "backfill-steps", ...cursor, instant, rerun };
  }

  #advance(name: string, body: CommandBody): void {
    const { replica } = this.#leadership.options;
    this.#busy.add(name);
    this.#leadership.propose(body, (proposed) => {
      const now = replica.view.records(BACKFILL).get(name);
      // With runs in progress, the end of one may be what the rejected run is waiting for.
      const rejectedMillis = now?.running.length === 0 ? REJECTED_MILLIS : RETRY_MILLIS;
      const delayMillis = now?.state === "running" && now.detail !== "" ? rejectedMillis : 0;
      this.#leadership.after(proposed.ok ? delayMillis : RETRY_MILLIS, () => {
        this.#busy.delete(name);
        this.#check();
      });
    });
  }
}
