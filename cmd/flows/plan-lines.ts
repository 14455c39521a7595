import type { RerunPlan } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/clean-text.ts";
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

const note = (text: string, world: World): void => world.err(`nl: ${cleanLine(text)}\n`);
