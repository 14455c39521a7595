import type { ClusterView } from "../../../state/cluster-state.ts";
import { SCHEDULE } from "../schedule.ts";
import { changedSteps } from "./own-definition.ts";
import { runAt } from "./read-runs.ts";
import type { ScheduledRun } from "./scheduled-run.ts";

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
