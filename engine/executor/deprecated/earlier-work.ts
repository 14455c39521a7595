import { FILE_REPORT_LEVEL } from "../../model/feature-level.ts";
import type { EarlierWork } from "../../platform/task-host.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { earlierAttempts } from "./earlier-attempts.ts";
import { earlierRuns } from "./earlier-runs.ts";

/** The periods in which unsuccessful work may have left files in the job's `here` directory. */
export const earlierWork = (view: ClusterView, job: Job): EarlierWork => ({
  ...(view.featureLevel >= FILE_REPORT_LEVEL && earlierRuns(view, job)),
  earlierAttempts: earlierAttempts(view, job),
});
