import type { FlowInfo, JobActions } from "../../../client/client.ts";
import { confirmDialog, jobsDialog } from "../dialogs.ts";
import { counted, formatCount } from "../format.ts";
import type { Dialog, Effect } from "../ui-state.ts";

/** The two answers to a rerun. `continuing` is the default, and is null if no run needs it. */
type RerunChoices = { readonly alone: Dialog; readonly continuing: Dialog | null };

/** The dialog that cannot be confirmed until the server has decided what the rerun applies to. */
export const awaitedDialog = (ids: readonly string[]): Dialog => ({
  ...jobsDialog("rerun", ids, ["reading the latest state …"]),
  effect: null,
});

/** A message if none of the jobs can be rerun. `title` is shown for a single job. */
export function rerunChoices(all: readonly JobActions[], title: string): RerunChoices | string {
  const finished = all.filter((one) => unfinishedText(one) === "");
  const [first, second] = all;
  if (finished.length === 0)
    return first && !second ? unfinishedText(first) : "none of these jobs has finished";
  const left = all.length - finished.length;
  const effect = rerunEffect(finished);
  const dialog = jobsDialog("rerun", effect.jobIds, [
    all.length === 1 ? title : "each job reruns with a new ID",
    ...(effect.partialIds.length > 0 ? ["completed elements do not run again"] : []),
    ...(finished.some(({ flowId }) => flowId !== "") ? ["no other step starts"] : []),
    ...repairedFacts(finished),
    ...(left === 0 ? [] : [`${formatCount(left)} unfinished: not affected`]),
  ]);
  const flag = finished.every(({ keepsElements }) => keepsElements) ? " --failed" : "";
  return {
    alone: { ...dialog, effect, cli: `${dialog.cli}${flag}` },
    continuing: continueDialog(finished),
  };
}

/** Why a job cannot be rerun yet; empty if it can. */
export function unfinishedText({ id, cancelIds, unfinishedRerunId }: JobActions): string {
  if (unfinishedRerunId) return `${id}: its rerun ${unfinishedRerunId} has not finished`;
  return cancelIds.length === 0 ? "" : `${id} has not finished`;
}

/** The rerun of a repaired failure repeats work that is done. */
export function repairedFacts(jobs: readonly JobActions[]): readonly string[] {
  const ids = jobs.flatMap(({ completedRerunId }) => completedRerunId ?? []);
  if (ids.length === 0) return [];
  return jobs.length === 1
    ? [`its rerun ${ids[0]} has completed`]
    : [`already repaired by a rerun: ${counted(ids.length, "job")}`];
}

/** In `nl top`, `o` switches between the two. */
export function rerunDialog({ alone, continuing }: RerunChoices): Dialog {
  if (continuing === null) return alone;
  const withKey = (dialog: Dialog, text: string): Dialog => ({
    ...dialog,
    facts: [...dialog.facts, `press o to ${text}`],
  });
  return {
    ...withKey(continuing, "rerun only what is selected"),
    focus: "yes",
    other: withKey(alone, "continue the run instead"),
  };
}

export function resumeFlowDialog(flow: FlowInfo | undefined): Dialog | string | null {
  if (flow === undefined) return null;
  if (flow.state === "running") return `${flow.id} has not finished`;
  const isDone = flow.state === "completed" && !flow.outOfDateSteps;
  return isDone ? `${flow.id} has completed` : resumeDialog(flow.id);
}

function rerunEffect(jobs: readonly JobActions[], flowIds: readonly string[] = []) {
  const idsOf = (some: readonly JobActions[]) => [...new Set(some.map(({ rerunId }) => rerunId))];
  const partialIds = idsOf(jobs.filter(({ keepsElements }) => keepsElements));
  return { kind: "rerun", flowIds, jobIds: idsOf(jobs), partialIds } as const satisfies Effect;
}

/** A continuation does not repeat a completed step, so the run of a selected one is not continued. */
function continueDialog(finished: readonly JobActions[]): Dialog | null {
  const runs = Map.groupBy(finished, ({ flowId }) => flowId);
  const continued = new Set(
    runs.keys().filter((id) => runs.get(id)?.every(({ continuesRun }) => continuesRun)),
  );
  const [first] = continued;
  if (first === undefined) return null;
  const one = resumeDialog(first);
  const others = finished.filter(({ flowId }) => !continued.has(flowId));
  if (continued.size === 1 && others.length === 0) return one;
  const rest = others.length === 0 ? "" : `, and rerun ${counted(others.length, "job")}`;
  const title = `Continue ${counted(continued.size, "run")}${rest}?`;
  return confirmDialog(title, `${one.cli}; …`, rerunEffect(others, [...continued]), one.facts);
}

const resumeDialog = (flowId: string): Dialog =>
  confirmDialog(
    `Continue the run ${flowId}?`,
    `nl rerun ${flowId} --failed`,
    { kind: "resume-flow", flowId },
    ["unsuccessful and out-of-date steps run again,", "then the steps after them"],
  );
