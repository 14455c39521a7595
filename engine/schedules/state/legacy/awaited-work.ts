import { OWN_WORK_LEVEL } from "../../../model/feature-level.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { flowById } from "../../../state/flows/flow.ts";
import { perState } from "../../../state/per-state.ts";
import { unfinishedChangedRun } from "../runs/changed-reruns.ts";
import { RUN_HISTORY } from "../runs/run-history.ts";
import { awaitedByImport } from "./import-runs.ts";

/**
 * The work that only the rules of level 14 complete, and what a user can do about it. The level
 * rises when this is null, so that those rules can be frozen with it (ADR-0170).
 */
export const awaitedWork = perState((view): string | null =>
  view.featureLevel < OWN_WORK_LEVEL ? (unfinishedImport(view) ?? unfinishedRerun(view)) : null,
);

function unfinishedImport(view: ClusterView): string | null {
  const histories = view.records(RUN_HISTORY).values();
  const history = histories.find(({ importBefore }) => importBefore > 0);
  if (history === undefined) return null;
  const what = `the upgrade is recording the earlier runs of schedule ${history.schedule}`;
  const jobId = awaitedByImport(view, history);
  return jobId === undefined ? what : `${what}, and waits for job ${jobId}${orCancel(view, jobId)}`;
}

function unfinishedRerun(view: ClusterView): string | null {
  const run = unfinishedChangedRun(view);
  if (run === undefined) return null;
  const { schedule, rerunId = "" } = run;
  return `it waits for ${rerunId}, a changed rerun of schedule ${schedule}${orCancel(view, rerunId)}`;
}

const orCancel = (view: ClusterView, id: string): string =>
  `; let it end, or cancel it: nl ${flowById(view, id) ? "flow cancel" : "cancel"} ${id}`;
