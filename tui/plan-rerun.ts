import type { Client } from "../engine/client/client.ts";
import { rerunChoices, rerunDialog } from "../engine/ui/view/runs/rerun-dialog.ts";
import type { Dialog, Effect, Message } from "../engine/ui/view/ui-state.ts";
import { checkRun } from "./check-run.ts";
import { selectActions } from "./select-actions.ts";

/** The question before the rerun of jobs, or why there is none. */
export async function planRerun(
  client: Client,
  { jobIds, title, isScheduled }: Extract<Effect, { kind: "plan-rerun" }>,
): Promise<Dialog | Message> {
  const actions = await selectActions(client, jobIds);
  if (!actions.ok) return { text: actions.error.message, tone: "error" };
  const choices = rerunChoices(actions.value, title);
  if (typeof choices === "string") return { text: choices, tone: "warn" };
  const dialog = rerunDialog(choices);
  return isScheduled ? checkRun(client, dialog) : dialog;
}
