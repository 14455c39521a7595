import type { Client } from "../engine/client/client.ts";
import { withJobs } from "../engine/client/in-waves.ts";
import { withRunChanges } from "../engine/ui/view/runs/rerun-versions.ts";
import type { Dialog } from "../engine/ui/view/ui-state.ts";

const UNKNOWN = "the run could not be compared with its schedule: the earlier definition runs";

/** Adds to the dialog of a rerun what has changed since the run. */
export async function checkRun(client: Client, dialog: Dialog): Promise<Dialog> {
  const { effect } = dialog;
  const unknown = { ...dialog, warnings: [UNKNOWN] };
  if (effect?.kind === "resume-flow") {
    const found = await client.getFlow(effect.flowId);
    return found.ok ? withRunChanges(dialog, [found.value.flow?.runChanges]) : unknown;
  }
  const ids = effect?.kind === "rerun" ? effect.jobIds : [];
  const jobs = await withJobs(
    client,
    ids.map((id) => ({ id, job: null })),
  );
  const changes = jobs.map(({ job }) => job?.standing?.runChanges);
  return jobs.every(({ job }) => job) ? withRunChanges(dialog, changes) : unknown;
}
