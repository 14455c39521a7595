import { bulkChange, type ChangeTarget, dependencyWaves } from "../../client/bulk/bulk-change.ts";
import type { Job } from "../../client/client.ts";
import { err } from "../../lib/result.ts";
import { mintJobId } from "../../model/ids.ts";
import { bulkOutcome, bulkProgressText } from "../view/bulk-text.ts";
import { cancelDialog, continueDialog, keepsElements, rerunDialog } from "../view/dialogs.ts";
import { continuedRuns } from "../view/runs/continued-runs.ts";
import type { Dialog } from "../view/ui-state.ts";
import type { Question } from "./parts/confirm.tsx";
import { problemMessage, request } from "./request.ts";
import { toasts } from "./toasts.ts";

/** A browser has six connections to a server, and the event stream needs one of them. */
const IN_FLIGHT_MAX = 4;

export const newId = (): string =>
  mintJobId((n) => (crypto.getRandomValues(new Uint32Array(1))[0] ?? 0) % n);

/** `jobs` are unfinished, and start with the newest. */
export const cancelJobs = (jobs: readonly Job[]): Question | null =>
  questionOf(cancelDialog(jobs), "Cancel jobs", () => changeAll({ waves: [jobs], action: "cancel", verb: "Cancelling" }));

/** `jobs` are finished. The default answer continues the runs of the steps that did not complete. */
export function rerunJobs(jobs: readonly Job[]): Question | null {
  const { flowIds, others } = continuedRuns(jobs);
  const alone = questionOf(rerunDialog(jobs), "Rerun jobs", () => rerunAll(jobs, []));
  const continuing = questionOf(continueDialog(jobs), "Continue runs", () =>
    rerunAll(others, flowIds),
  );
  const question =
    continuing && alone
      ? { ...continuing, isDefault: true, alternative: { ...alone, verb: "Rerun only these jobs" } }
      : alone;
  if (question === null || !jobs.some(({ schedule }) => schedule)) return question;
  const note = "a job that its schedule has changed is rejected: rerun it on its own page";
  return { ...question, facts: [...question.facts, note] };
}

function rerunAll(jobs: readonly Job[], flowIds: readonly string[]): Promise<void> {
  const waves = dependencyWaves(jobs, ({ id, array, spec }) => ({
    id,
    array,
    after: spec?.after.map(({ job }) => job) ?? [],
  }));
  const partial = new Set([...flowIds, ...jobs.filter(keepsElements).map(({ id }) => id)]);
  return changeAll({
    waves: [flowIds.map((id) => ({ id })), ...waves].filter((wave) => wave.length > 0),
    flowIds,
    action: "rerun",
    verb: "Resubmitted",
    body: (earlier) => ({ id: newId(), onlyFailed: partial.has(earlier) }),
  });
}

/** The questions are those of `nl top`. */
function questionOf(
  dialog: Dialog | string | null,
  verb: string,
  onYes: () => Promise<void>,
): Question | null {
  if (dialog === null || typeof dialog === "string") return null;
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
