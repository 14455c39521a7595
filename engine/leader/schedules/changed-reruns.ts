import type { ClusterView } from "../../state/cluster-state.ts";
import { changedSteps } from "../../state/runs/own-definition.ts";
import { runAt } from "../../state/runs/read-runs.ts";
import type { ScheduledRun } from "../../state/runs/scheduled-run.ts";
import { SCHEDULE } from "../../state/schedules/schedule.ts";

/** An unfinished run with other work than its schedule's. Only level 14 holds it when it ends. */
export function unfinishedChangedRun(view: ClusterView): ScheduledRun | undefined {
  return view
    .records(SCHEDULE)
    .values()
    .flatMap((schedule) => {
      const ids = [...view.scheduledJobs(schedule).unfinished];
      const times = new Set(ids.flatMap((id) => view.jobs.get(id)?.scheduled?.at ?? []));
      return [...times].flatMap((at) => runAt(view, schedule, at) ?? []);
    })
    .find((run) => run.state === "running" && changedSteps(view, run).length > 0);
}
