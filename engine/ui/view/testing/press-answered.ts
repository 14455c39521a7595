import { byItself } from "../../../client/bulk/read-actions.ts";
import type { JobActions } from "../../../client/client.ts";
import type { Model } from "../model.ts";
import { type Pressed, press } from "../press.ts";
import { rerunChoices, rerunDialog } from "../runs/rerun-dialog.ts";
import { findJob } from "../selection.ts";
import type { UiState } from "../ui-state.ts";

/** Like `press`, with a server that answers at once what a rerun applies to. */
export function pressAnswered(before: UiState, key: string, model: Model): Pressed {
  const { ui, effects } = press(before, key, model);
  const [effect] = effects;
  if (effect?.kind !== "plan-rerun") return { ui, effects };
  const actions = effect.jobIds.map((id): JobActions => {
    const { finishedAt, flow = "", state } = findJob(ui, model, id) ?? {};
    const continuesRun = flow !== "" && state === "failed";
    return { ...byItself(id), cancelIds: finishedAt ? [] : [id], flowId: flow, continuesRun };
  });
  const choices = rerunChoices(actions, effect.title);
  const changes =
    typeof choices === "string"
      ? ({ dialog: null, message: { text: choices, tone: "warn" } } as const)
      : { dialog: rerunDialog(choices) };
  return { ui: { ...ui, ...changes }, effects: [] };
}
