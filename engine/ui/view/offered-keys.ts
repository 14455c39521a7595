import type { Job } from "../../client/client.ts";
import { mayOffer, mayUseAccount } from "../../model/users/may-offer.ts";
import { type Action, OPERATIONS } from "./keymap.ts";
import type { Model } from "./model.ts";
import { isSingleServer } from "./peer-rows.ts";
import { chosenSchedule } from "./schedule-selection.ts";
import { selectedFlow, selectedNode } from "./selection.ts";
import type { UiState } from "./ui-state.ts";

type Context = { readonly ui: UiState; readonly model: Model };

/** The jobs that an action applies to. */
const APPLIES: Partial<Readonly<Record<Action, (job: Job) => boolean>>> = {
  "cancel-job": ({ finishedAt }) => finishedAt === 0,
  rerun: ({ finishedAt }) => finishedAt > 0,
  "earlier-attempt": ({ attempts }) => attempts.length > 1,
  shell: ({ state }) => state === "running",
};

/** Whether to advertise the key of an action: the user may do it, and it suits the selected job. */
export function isOffered({ ui, model }: Context, action: Action, job: Job | undefined): boolean {
  if (action === "transfer" && isSingleServer(model.status)) return false;
  if (!suits(ui, action, job)) return false;
  const operation = OPERATIONS[action];
  if (operation === undefined) return true;
  if (ui.isReadOnly || isForeignAccount(model, action, job)) return false;
  const viewer = model.polled.viewer ?? null;
  if (operation.startsWith("Nodes."))
    return mayOffer(viewer, operation, model.nodes.get(selectedNode(ui, model) ?? "")?.owner ?? "");
  const { principal, schedule } = job ?? selectedWork(ui) ?? {};
  return mayOffer(viewer, operation, principal, schedule);
}

/** Whether the action would start a process as the Unix account of another user. */
function isForeignAccount({ polled }: Model, action: Action, job: Job | undefined): boolean {
  if (!job?.spec?.here || (action !== "rerun" && action !== "shell")) return false;
  return !mayUseAccount(polled.viewer ?? null, job.principal, job.schedule);
}

/** The flow or schedule that is selected in a view without jobs. */
function selectedWork(ui: UiState): Pick<Job, "principal" | "schedule"> | undefined {
  if (ui.view === "flows") return selectedFlow(ui);
  const chosen = ["schedules", "runs"].includes(ui.view) ? chosenSchedule(ui) : undefined;
  return chosen && { principal: chosen.principal, schedule: chosen.definition?.name ?? "" };
}

function suits({ view, marked }: UiState, action: Action, job: Job | undefined): boolean {
  if (job === undefined) return action !== "rerun" || (view !== "problems" && view !== "runs");
  return (marked.size > 0 && view !== "job") || (APPLIES[action]?.(job) ?? true);
}
