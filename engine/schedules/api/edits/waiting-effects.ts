import type { RunEffect } from "../../../../proto/gen/nl/v1/schedules.ts";
import { localDate } from "../../../lib/time/local-time.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { latestTime } from "../../calendar/moved-times.ts";
import { isAway } from "../../state/absence.ts";
import { surplusTimes } from "../../state/deferred-times.ts";
import { dependents } from "../../state/needs-graph.ts";
import { isIdle } from "../../state/overlap.ts";
import { followedTime, runAt } from "../../state/runs/read-runs.ts";
import { type BlockedRun, SCHEDULE, type Schedule } from "../../state/schedule.ts";
import { presentStatus } from "../waiting-run.ts";
import { type Edit, effectOn } from "./run-effect.ts";

/** What becomes of the runs that wait, by the rule that the leader applies to them. */
export function waitingEffects(edit: Edit): readonly RunEffect[] {
  const { view, before, after } = edit;
  const [added, removed] = [needsOnlyOf(after, before), needsOnlyOf(before, after)];
  const hasWaiting = before.waiting.length > 0 || (before.blocked ?? []).length > 0;
  if (!hasWaiting) return added.flatMap((name) => skippedUntilFirstRun(edit, name));
  const isResumed = before.paused && !after.paused;
  const reviewed = added.length + removed.length > 0 || isResumed ? (before.blocked ?? []) : [];
  const byKind = Object.groupBy(reviewed, (run) => presentStatus(view, after, run).kind);
  const runs = (...kinds: readonly (keyof typeof byKind)[]) => ({
    of: before,
    instants: kinds.flatMap((kind) => byKind[kind] ?? []).map(({ at }) => at),
  });
  const without = removed.length > 0 ? ` without ${removed.join(", ")}` : "";
  const start = `will stop waiting, and start${without}${after.paused ? " after the pause" : ""}`;
  const wait = `will keep waiting, now for ${after.needs?.join(", ")}; see nl explain ${after.id}`;
  const mayDequeue = (one: Schedule): boolean => !one.paused && !isAway(one) && isIdle(view, one);
  const missed = surplusTimes(view, after, edit.now);
  const kept = before.waiting.filter((at) => !missed.includes(at));
  const dequeued = mayDequeue(after) && !mayDequeue(before) ? kept : [];
  return [
    ...effectOn(runs("ready"), "released", start),
    ...effectOn({ of: before, instants: dequeued }, "released", "will leave the queue, and start"),
    ...effectOn({ of: before, instants: missed }, "dropped", "will stop waiting, and be missed"),
    ...effectOn(runs("skipped"), "dropped", "will stop waiting, and be skipped"),
    ...(added.length > 0 ? effectOn(runs("stuck", "waiting"), "held", wait) : []),
    ...added.flatMap((name) => skippedUntilFirstRun(edit, name)),
  ];
}

const needsOnlyOf = ({ needs = [] }: Schedule, other: Schedule): readonly string[] =>
  needs.filter((name) => !other.needs?.includes(name));

function skippedUntilFirstRun({ view, after, now }: Edit, name: string): readonly RunEffect[] {
  const needed = view.records(SCHEDULE).get(name);
  const isInStep = after.inheritsTimes && after.needs?.[0] === name;
  if (isInStep || (needed && followedTime(view, needed, now))) return [];
  const message = `any run of ${after.id} before the first run of ${name} will be skipped; to prevent that, backfill the latest time of ${name}`;
  return [{ kind: "dropped", schedule: after.id, instants: [], message }];
}

/** The runs that wait for the dates of a backfill, but that its success will not release. */
export function unreleasedRuns(
  view: ClusterView,
  schedule: Schedule,
  times: readonly UnixMillis[],
): RunEffect[] {
  const { id, timezone } = schedule;
  const dateOf = (at = 0): string => localDate(at, timezone);
  const [first, last, planned] = [dateOf(times[0]), dateOf(times.at(-1)), new Set(times)];
  const isFormerTime = (at: UnixMillis): boolean =>
    dateOf(at) >= first && dateOf(at) <= last && latestTime(schedule, at) !== at;
  const reasonFor = (of: Schedule, at: UnixMillis | null): string => {
    if (at === null) return "";
    if (planned.has(at)) return of !== schedule && of.paused ? `${of.id} is paused` : "";
    return isFormerTime(at) ? `the backfill runs only the present times of ${id}` : "";
  };
  return [schedule, ...dependents(view, schedule)].flatMap((of) => {
    const reasons = Map.groupBy(of.blocked ?? [], (run) =>
      reasonFor(of, of === schedule ? run.at : awaitedTime(view, { of, run }, id)),
    );
    reasons.delete("");
    return [...reasons].flatMap(([reason, runs]) =>
      effectOn(
        { of, instants: runs.map(({ at }) => at) },
        "held",
        `will keep waiting, because ${reason}; see nl explain ${of.id}`,
      ),
    );
  });
}

/** The runs that wait for one of these instants, which had another date before a change of zone. */
export function misdatedRuns(
  view: ClusterView,
  schedule: Schedule,
  times: readonly UnixMillis[],
): RunEffect[] {
  const { id, timezone } = schedule;
  const planned = new Set(times);
  const hadOtherDate = (at: UnixMillis): boolean =>
    localDate(at, runAt(view, schedule, at)?.timezone || timezone) !== localDate(at, timezone);
  const predicate = `may start after a run of ${id} for another date, which has the same instant`;
  return dependents(view, schedule).flatMap((of) => {
    const runs = (of.blocked ?? []).filter((run) => {
      const at = presentStatus(view, { ...of, needs: [id] }, run).needed?.at;
      return at && planned.has(at) && hadOtherDate(at);
    });
    const instants = runs.map(({ at }) => at);
    return effectOn({ of, instants }, "released", `${predicate}; first see nl explain ${of.id}`);
  });
}

/** The times of a schedule whose success would meet a need of a waiting run. */
export const awaitedTimes = (view: ClusterView, schedule: Schedule): ReadonlySet<UnixMillis> =>
  new Set(
    dependents(view, schedule).flatMap((of) =>
      (of.blocked ?? []).flatMap((run) => awaitedTime(view, { of, run }, schedule.id) ?? []),
    ),
  );

function awaitedTime(
  view: ClusterView,
  { of, run }: { readonly of: Schedule; readonly run: BlockedRun },
  name: string,
): UnixMillis | null {
  const { kind, needed, substitute } = presentStatus(view, { ...of, needs: [name] }, run);
  return kind === "ready" ? null : (substitute ?? needed?.at ?? null);
}
