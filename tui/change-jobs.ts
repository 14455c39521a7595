import { bulkChange, type ChangeTarget } from "../engine/client/bulk/bulk-change.ts";
import type { CallResult, Client } from "../engine/client/client.ts";
import { inWaves } from "../engine/client/in-waves.ts";
import type { JobId } from "../engine/model/ids.ts";
import { bulkOutcome, bulkProgressText } from "../engine/ui/view/bulk-text.ts";
import { keepsElements } from "../engine/ui/view/dialogs.ts";
import { findJob } from "../engine/ui/view/selection.ts";
import type { Effect, Message } from "../engine/ui/view/ui-state.ts";
import type { TopStore } from "./store.ts";

type JobsEffect = Extract<Effect, { readonly jobIds: readonly string[] }>;

type Host = { readonly client: Client; readonly store: TopStore; readonly newId: () => JobId };

/** The word during the change, and the word after it. */
const VERBS: Readonly<Record<JobsEffect["kind"], readonly [string, string]>> = {
  cancel: ["cancelling", "cancelling"],
  hold: ["holding", "held"],
  release: ["releasing", "released"],
  approve: ["approving", "approved"],
  reject: ["rejecting", "rejected"],
  drop: ["dropping", "dropped"],
  rerun: ["resubmitting", "resubmitted"],
};

/** Each message redraws the screen. */
const PROGRESS_MILLIS = 100;

/** Changes the jobs while it shows the progress, and returns the outcome. */
export async function changeJobs(host: Host, effect: JobsEffect): Promise<Message> {
  const [during, after] = VERBS[effect.kind];
  let drawnAt = Number.NEGATIVE_INFINITY;
  const onProgress = (progress: { readonly done: number; readonly total: number }): void => {
    if (progress.total === 1 || performance.now() - drawnAt < PROGRESS_MILLIS) return;
    drawnAt = performance.now();
    host.store.showMessage({ text: bulkProgressText(during, progress), tone: "plain" });
  };
  const flowIds = (effect.kind === "rerun" && effect.flowIds) || [];
  const ids = [...flowIds, ...effect.jobIds];
  onProgress({ done: 0, total: ids.length });
  const first = flowIds.length === 0 ? [] : [flowIds.map((id) => ({ id }))];
  const waves = [...first, ...(await wavesOf(host, effect))];
  const results = await bulkChange({ waves, call: (id) => call(host, effect, id), onProgress });
  return bulkOutcome(after, ids, results, flowIds.length === 0 ? "job" : "run");
}

async function wavesOf(
  { client, store }: Host,
  { kind, jobIds }: JobsEffect,
): Promise<readonly (readonly ChangeTarget[])[]> {
  if (kind === "rerun")
    return inWaves(
      client,
      jobIds.map((id) => ({ id, job: null })),
    );
  const targets = jobIds.map((id) => {
    const job = findJob(store.ui, store.model, id);
    return {
      id,
      state: job?.state,
      index: job?.submittedIndex ?? 0,
      order: job?.submittedOrder ?? 0,
    };
  });
  // Newest first, as in the CLI: a job is cancelled before its dependency can fail it.
  return [targets.sort((a, b) => b.index - a.index || b.order - a.order)];
}

function call(host: Host, effect: JobsEffect, jobId: string): CallResult<unknown> {
  const { client, store, newId } = host;
  switch (effect.kind) {
    case "cancel":
      return client.cancelJob(jobId);
    case "hold":
      return client.holdJob(jobId);
    case "release":
      return client.releaseJob(jobId);
    case "approve":
      return client.approveJob(jobId);
    case "reject":
      return client.rejectJob(jobId);
    case "drop":
      return client.dropDeadLetters([jobId]);
    case "rerun": {
      const { current, original } = effect;
      if (effect.flowIds?.includes(jobId)) {
        const options = { onlyFailed: true, current, original };
        return client.rerunFlow({ flow: jobId, newFlowId: newId(), ...options });
      }
      const job = findJob(store.ui, store.model, jobId);
      const onlyFailed = job !== undefined && keepsElements(job);
      return client.rerunJob({
        jobId,
        newJobId: newId(),
        spec: null,
        onlyFailed,
        current,
        original,
      });
    }
    default:
      return effect satisfies never;
  }
}
