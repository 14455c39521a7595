import type { RerunPlan } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { OLDER_FILES_REASON } from "../../engine/model/files/outputs.ts";
import { OLDER_ITEMS_REASON } from "../../engine/model/job-fields/items-from.ts";
import type { World } from "../cli/world.ts";
import type { Printing } from "../print/print.ts";

type Step = RerunPlan["steps"][number];

const ACTIONS: Readonly<Record<string, string>> = { keep: "kept", remove: "removed" };

export const PLAN_PRINTING: Printing<Step> = {
  columns: [
    { title: "STEP", value: ({ name }) => name },
    { title: "ACTION", value: ({ action }) => ACTIONS[action] ?? action },
    {
      title: "REASON",
      value: ({ reason, olderUpload }) =>
        [reason, olderUpload ? "keeps work from an older upload" : ""].filter(Boolean).join("; "),
    },
  ],
  name: ({ name }) => name,
};

/** Names the completed steps that run again because their definition has changed. */
export function noteChangedSteps({ steps }: RerunPlan, world: World): void {
  for (const { name, action, reason } of steps) {
    if (action === "remove") note(`step ${name} is removed`, world);
    else if (action === "run" && reason.startsWith("changed"))
      note(`step ${name} ${reason}`, world);
  }
}

/** Names the kept steps whose work may differ from what the new definition would produce. */
export function noteKeptSteps({ steps }: RerunPlan, world: World): void {
  const older = steps.filter(({ olderUpload }) => olderUpload).map(({ name }) => name);
  if (older.length > 0) {
    const hint = "if their scripts have changed, rerun with --from-step";
    note(`keeping work from an older upload: ${older.join(", ")}; ${hint}`, world);
  }
  const doubtful = steps.filter(({ action, reason }) => action === "keep" && reason !== "");
  for (const [reason, same] of Map.groupBy(doubtful, (step) => step.reason)) {
    note(`not rerunning ${same.map(({ name }) => name).join(", ")} (${reason})`, world);
  }
}

/** Names the arrays whose list has run again since they read it. */
export function noteOlderItems({ steps }: RerunPlan, world: World): void {
  for (const { name, reason } of steps) {
    const start = reason.indexOf(OLDER_ITEMS_REASON);
    if (start < 0) continue;
    const hint = `if the list has changed, rerun with --from-step ${name}`;
    note(`step ${name} ${reason.slice(start)}; ${hint}`, world);
  }
}

/** Names the completed steps that `--failed` repeats. */
export function noteOlderFiles({ steps }: RerunPlan, world: World): void {
  for (const { name, reason } of steps)
    if (reason === OLDER_FILES_REASON) note(`step ${name} runs again, because ${reason}`, world);
}

const note = (text: string, world: World): void => world.err(`nl: ${cleanLine(text)}\n`);
