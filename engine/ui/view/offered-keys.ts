import type { Job } from "../../client/client.ts";
import { mayOffer } from "../../model/users/may-offer.ts";
import { type Action, OPERATIONS } from "./keymap.ts";
import type { Model } from "./model.ts";
import { isSingleServer } from "./peer-rows.ts";
import { chosenSchedule } from "./schedule-selection.ts";
import { selectedNode } from "./selection.ts";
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
  const schedule = ["schedules", "runs"].includes(ui.view) ? chosenSchedule(ui) : undefined;
  const owner = operation.startsWith("Nodes.")
    ? (model.nodes.get(selectedNode(ui, model) ?? "")?.owner ?? "")
    : (job ?? schedule)?.principal;
  const shared = job?.schedule ?? schedule?.definition?.name;
  return !ui.isReadOnly && mayOffer(model.polled.viewer ?? null, operation, owner, shared);
}

function suits({ view, marked }: UiState, action: Action, job: Job | undefined): boolean {
  if (job === undefined) return action !== "rerun" || (view !== "problems" && view !== "runs");
  return (marked.size > 0 && view !== "job") || (APPLIES[action]?.(job) ?? true);
}
