import type { Client } from "../engine/client/client.ts";
import { withJobs } from "../engine/client/in-waves.ts";
import { withRunChanges } from "../engine/ui/view/runs/rerun-versions.ts";
import type { Dialog } from "../engine/ui/view/ui-state.ts";

const UNKNOWN = "the run could not be compared with its schedule: the earlier definition runs";

/** Adds to the dialog of a rerun what has changed since the run. */
export async function checkRun(client: Client, { other, ...dialog }: Dialog): Promise<Dialog> {
  return { ...(await checked(client, dialog)), other: other && (await checked(client, other)) };
}

async function checked(client: Client, dialog: Dialog): Promise<Dialog> {
  const { effect } = dialog;
  const unknown = { ...dialog, warnings: [UNKNOWN] };
  const flowIds = effect?.kind === "rerun" ? (effect.flowIds ?? []) : [];
  const ofFlows = [];
  for (const id of effect?.kind === "resume-flow" ? [effect.flowId] : flowIds) {
    const found = await client.getFlow(id);
    if (!found.ok) return unknown;
    ofFlows.push(found.value.flow?.runChanges);
  }
  const ids = effect?.kind === "rerun" ? effect.jobIds : [];
  const jobs = await withJobs(
    client,
    ids.map((id) => ({ id, job: null })),
  );
  const changes = [...ofFlows, ...jobs.map(({ job }) => job?.standing?.runChanges)];
  return jobs.every(({ job }) => job) ? withRunChanges(dialog, changes) : unknown;
}
