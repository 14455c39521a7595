import { bulkChange, type ChangeTarget } from "../engine/client/bulk/bulk-change.ts";
import { cancelTargets } from "../engine/client/bulk/read-actions.ts";
import type { CallResult, Client } from "../engine/client/client.ts";
import { inWaves } from "../engine/client/in-waves.ts";
import { ok } from "../engine/lib/result.ts";
import type { JobId } from "../engine/model/ids.ts";
import { bulkOutcome, bulkProgressText } from "../engine/ui/view/bulk-text.ts";
import { findJob } from "../engine/ui/view/selection.ts";
import type { Effect, Message } from "../engine/ui/view/ui-state.ts";
import { selectActions } from "./select-actions.ts";
import type { TopStore } from "./store.ts";

type JobsEffect = Exclude<Extract<Effect, { jobIds: readonly string[] }>, { kind: "plan-rerun" }>;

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
  onProgress({ done: 0, total: flowIds.length + effect.jobIds.length });
  const ofJobs = await wavesOf(host, effect);
  if (!ofJobs.ok) return { text: ofJobs.error.message, tone: "error" };
  const first = flowIds.length === 0 ? [] : [flowIds.map((id) => ({ id }))];
  const waves = [...first, ...ofJobs.value];
  const ids = waves.flat().map(({ id }) => id);
  const results = await bulkChange({ waves, call: (id) => call(host, effect, id), onProgress });
  return bulkOutcome(after, ids, results, flowIds.length === 0 ? "job" : "run");
}

async function wavesOf(
  { client, store }: Host,
  { kind, jobIds }: JobsEffect,
): CallResult<readonly (readonly ChangeTarget[])[]> {
  if (kind === "rerun") {
    const unread = jobIds.map((id) => ({ id, job: null }));
    return ok(await inWaves(client, unread));
  }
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
  targets.sort((a, b) => b.index - a.index || b.order - a.order);
  if (kind !== "cancel") return ok([targets]);
  const actions = await selectActions(client, jobIds);
  return actions.ok ? ok([cancelTargets(targets, actions.value)]) : actions;
}

function call(host: Host, effect: JobsEffect, jobId: string): CallResult<unknown> {
  const { client, newId } = host;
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
      const onlyFailed = effect.partialIds?.includes(jobId) ?? false;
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
