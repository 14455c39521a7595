import { bulkChange, type ChangeTarget, dependencyWaves } from "../../client/bulk/bulk-change.ts";
import { cancelTargets, readActions } from "../../client/bulk/read-actions.ts";
import type { Job, JobActions } from "../../client/client.ts";
import { err, ok } from "../../lib/result.ts";
import { mintJobId } from "../../model/ids.ts";
import { bulkOutcome, bulkProgressText } from "../view/bulk-text.ts";
import { cancelDialog } from "../view/dialogs.ts";
import { jobTitle } from "../view/job-rows.ts";
import { rerunChoices } from "../view/runs/rerun-dialog.ts";
import type { Dialog, Effect } from "../view/ui-state.ts";
import type { Question } from "./parts/confirm.tsx";
import { problemMessage, request } from "./request.ts";
import { toasts } from "./toasts.ts";

/** A browser has six connections to a server, and the event stream needs one of them. */
const IN_FLIGHT_MAX = 4;

export const newId = (): string =>
  mintJobId((n) => (crypto.getRandomValues(new Uint32Array(1))[0] ?? 0) % n);

/** The server decides what a cancellation or a rerun of each job applies to. Null after an error. */
export async function selectActions(ids: readonly string[]): Promise<readonly JobActions[] | null> {
  const actions = await readActions(ids, async (some) => {
    const path = `/v1/selection/actions?ids=${some.join(",")}`;
    const answer = await request<{ readonly jobs: readonly JobActions[] }>("GET", path);
    return answer.ok ? ok(answer.value.jobs) : answer;
  });
  if (!actions.ok) toasts.show(problemMessage(actions.error), "error");
  return actions.ok ? actions.value : null;
}

/** `jobs` are unfinished, and start with the newest. */
export function cancelJobs(jobs: readonly Job[]): Question | null {
  const dialog = cancelDialog(jobs);
  if (dialog === null || typeof dialog === "string") return null;
  return questionOf(dialog, "Cancel jobs", () => cancelAll(jobs));
}

export async function cancelAll(rows: readonly ChangeTarget[]): Promise<void> {
  const actions = await selectActions(rows.map(({ id }) => id));
  if (actions === null) return;
  await changeAll({ waves: [cancelTargets(rows, actions)], action: "cancel", verb: "Cancelling" });
}

/** The default answer continues the runs of the steps that did not complete. */
export async function rerunJobs(jobs: readonly Job[]): Promise<Question | null> {
  const actions = await selectActions(jobs.map(({ id }) => id));
  if (actions === null) return null;
  const choices = rerunChoices(actions, jobs[0] ? jobTitle(jobs[0]) : "");
  if (typeof choices === "string") {
    toasts.show(choices, "warn");
    return null;
  }
  const rows = new Map(actions.map(({ rerunId }, at) => [rerunId, jobs[at]]));
  const answer = (dialog: Dialog, verb: string): Question =>
    questionOf(dialog, verb, () => rerunAll(dialog.effect, rows));
  const { alone, continuing } = choices;
  const question = continuing
    ? {
        ...answer(continuing, "Continue runs"),
        isDefault: true,
        alternative: answer(alone, "Rerun only these jobs"),
      }
    : answer(alone, "Rerun jobs");
  if (!jobs.some(({ schedule }) => schedule)) return question;
  const note = "a job that its schedule has changed is rejected: rerun it on its own page";
  return { ...question, facts: [...question.facts, note] };
}

function rerunAll(
  effect: Effect | null,
  rows: ReadonlyMap<string, Job | undefined>,
): Promise<void> {
  const { flowIds = [], jobIds = [], partialIds = [] } = effect?.kind === "rerun" ? effect : {};
  const flows = effect?.kind === "resume-flow" ? [effect.flowId] : flowIds;
  const waves = dependencyWaves(jobIds, (id) => {
    const { array = "", spec } = rows.get(id) ?? {};
    return { id, array, after: spec?.after.map(({ job }) => job) ?? [] };
  });
  const partial = new Set([...flows, ...partialIds]);
  return changeAll({
    waves: [flows, ...waves].map((ids) => ids.map((id) => ({ id }))),
    flowIds: flows,
    action: "rerun",
    verb: "Resubmitted",
    body: (earlier) => ({ id: newId(), onlyFailed: partial.has(earlier) }),
  });
}

/** The questions are those of `nl top`. */
function questionOf(dialog: Dialog, verb: string, onYes: () => Promise<void>): Question {
  return {
    title: dialog.title,
    facts: dialog.facts,
    command: dialog.cli,
    verb,
    onYes: () => void onYes(),
  };
}

type Change = {
  readonly waves: readonly (readonly ChangeTarget[])[];
  /** The targets that are flows. */
  readonly flowIds?: readonly string[];
  readonly action: "cancel" | "rerun";
  readonly verb: string;
  readonly body?: (id: string) => object;
};

/** Closing the tab would abandon the change, so the browser confirms that first. */
async function changeAll({ waves, flowIds = [], action, verb, body }: Change): Promise<void> {
  const confirmLeaving = (event: Event): void => event.preventDefault();
  addEventListener("beforeunload", confirmLeaving);
  const results = await bulkChange({
    waves,
    inFlightMax: IN_FLIGHT_MAX,
    async call(id) {
      const path = `/v1/${flowIds.includes(id) ? "flows" : "jobs"}/${id}/${action}`;
      const answer = await request("POST", path, { body: body?.(id) });
      return answer.ok ? answer : err({ ...answer.error, message: problemMessage(answer.error) });
    },
    onProgress: (progress) => toasts.show(bulkProgressText(verb, progress)),
  });
  removeEventListener("beforeunload", confirmLeaving);
  const { text, tone } = bulkOutcome(
    verb,
    waves.flat().map(({ id }) => id),
    results,
    flowIds.length === 0 ? "job" : "run",
  );
  toasts.show(text, tone);
}
