import type { RunEffect } from "../../../../proto/gen/nl/v1/schedules.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { runAt } from "../../../state/runs/read-runs.ts";
import { isSuccess } from "../../../state/runs/run-state.ts";
import type { ScheduledRun } from "../../../state/runs/scheduled-run.ts";
import { timesOfLastArtifacts } from "../../../state/schedules/last-artifacts.ts";
import type { Schedule } from "../../../state/schedules/schedule.ts";
import { effectOn } from "./run-effect.ts";

type Keep = Pick<Schedule, "keepRuns" | "keepMillis">;

const LISTED_MAX = 100;

/** The stored runs that a new `keep` exposes to deletion. It is null if the schedule is removed. */
export function keepEffects(
  view: ClusterView,
  of: Schedule,
  { keep: wanted, now }: { readonly keep: Keep | null; readonly now: UnixMillis },
): RunEffect[] {
  const keep = wanted ?? {};
  if (keep.keepRuns === of.keepRuns && keep.keepMillis === of.keepMillis) return [];
  const { byTime, withFiles } = view.scheduledJobs(of);
  const finished = [...byTime.keys()]
    .sort((a, b) => b - a)
    .flatMap((at) => runAt(view, of, at) ?? [])
    .filter(
      ({ at, state, isEmpty }) =>
        state !== "running" && (!isEmpty || withFiles.before(at + 1) === at),
    );
  const keepTest = ({ keepRuns = 0, keepMillis }: Keep) => {
    const withArtifacts = timesOfLastArtifacts(view, of, keepRuns);
    return ({ at, finishedAt }: ScheduledRun, newer: number): boolean =>
      keepMillis === undefined
        ? newer < keepRuns || withArtifacts.has(at)
        : now - (finishedAt ?? at) < keepMillis;
  };
  // As in retention, only successes displace a success, and empty runs displace only each other.
  const seen = { empty: 0, succeeded: 0, notEmpty: 0 };
  const [wasWithin, isWithin] = [keepTest(of), keepTest(keep)];
  const exposed = finished.filter((run) => {
    const ofKind = run.isEmpty ? seen.empty++ : seen.notEmpty++;
    const newer = isSuccess(run) ? seen.succeeded++ : ofKind;
    return (!isSet(of) || wasWithin(run, newer)) && !isWithin(run, newer);
  });
  const delay = wanted === null ? "a day, unless the schedule is applied again" : "minutes";
  return effectOn(
    { of, instants: exposed.slice(-LISTED_MAX).map(({ at }) => at), count: exposed.length },
    "expiring",
    isSet(keep)
      ? "will be beyond keep; jobs and output can be deleted within minutes"
      : `will no longer have keep; jobs and output older than the cluster's period can be deleted within ${delay}`,
  );
}

const isSet = ({ keepRuns, keepMillis }: Keep): boolean => (keepRuns ?? keepMillis) !== undefined;
