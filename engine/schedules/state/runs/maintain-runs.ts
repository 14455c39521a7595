import { RUN_RECORDS_LEVEL } from "../../../model/feature-level.ts";
import type { Applying } from "../../../state/applying.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import type { Outcome } from "../../../state/command.ts";
import type { LogCommand } from "../../../state/log-command.ts";
import { canImport, importRuns } from "../legacy/import-runs.ts";
import { deleteHistory, expiredHistories } from "./history-lifetime.ts";

/** Does a bounded part of the work that is due on run records. The leader repeats it. */
type MaintainRuns = { readonly kind: "maintain-runs"; readonly removedMax?: number | undefined };

export const MAINTAIN_RUNS: LogCommand<MaintainRuns, "maintainRuns"> = {
  kind: "maintain-runs",
  level: RUN_RECORDS_LEVEL,
  describe: () => "maintain the records of scheduled runs",
  apply: applyMaintainRuns,
};

const DELETIONS_PER_ENTRY = 8;

export const needsMaintenance = (view: ClusterView, now: number, removedMax?: number): boolean =>
  canImport(view) || expiredHistories(view, now, removedMax).next().done !== true;

function applyMaintainRuns(applying: Applying, { removedMax }: MaintainRuns): Outcome {
  importRuns(applying);
  const expired = expiredHistories(applying.state, applying.at, removedMax).take(
    DELETIONS_PER_ENTRY,
  );
  for (const history of expired.toArray()) deleteHistory(applying, history);
  return applying.done();
}
