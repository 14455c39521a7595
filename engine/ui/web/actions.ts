import type { Job, JobActions } from "../../client/client.ts";
import {
  affectsRerun,
  changedText,
  currentCommand,
  type RunChanges,
  replacedText,
  takeOverText,
} from "../../model/notes/run-changes.ts";
import { drainDialog } from "../view/drain-dialog.ts";
import { jobTitle } from "../view/job-rows.ts";
import type { Model } from "../view/model.ts";
import { repairedFacts, unfinishedText } from "../view/runs/rerun-dialog.ts";
import { cancelAll, newId, selectActions } from "./bulk-actions.ts";
import { openQuestion, type Question } from "./parts/confirm.tsx";
import { type Problem, problemMessage, request } from "./request.ts";
import { go } from "./route.ts";
import { toasts } from "./toasts.ts";

/** Cluster actions of the dashboard, with their confirmation dialogs and toasts. */

async function post(path: string, done: string, body?: object): Promise<boolean> {
  const answer = await request("POST", path, { body });
  if (answer.ok) toasts.show(done, "ok");
  else toasts.show(problemMessage(answer.error), "error");
  return answer.ok;
}

/** The warnings are those of `nl top`: a lost quorum, a dead node, and data without a copy. */
function drainWarnings(id: string, model: Model): readonly string[] {
  const { warnings = [] } = drainDialog({ nodes: id, deadline: "", reason: "" }, model);
  return warnings.map((text) => `Warning: ${text}.`);
}

export const drain = (id: string, running: number, model: Model): Question => ({
  title: `Drain ${id}?`,
  facts: [
    "The node stops accepting jobs. After one hour, jobs that may start again are rescheduled. The others can finish.",
    running === 1 ? "1 task is running." : `${running} tasks are running.`,
    ...drainWarnings(id, model),
  ],
  command: `nl drain ${id}`,
  verb: "Drain",
  onYes: () => void post(`/v1/nodes/${id}/drain`, `Draining ${id}`, {}),
});

export const undrain = (id: string): void =>
  void post(`/v1/nodes/${id}/undrain`, `${id} is accepting jobs again`);

export const makeLeader = (id: string): Question => ({
  title: `Transfer leadership to ${id}?`,
  facts: ["Writes pause for a fraction of a second. Jobs are not affected."],
  command: `nl transfer-leader ${id}`,
  verb: "Transfer",
  onYes: () => void post("/v1/transfer-leader", `${id} is now the leader`, { to: id }),
});

export const hold = (id: string): void => void post(`/v1/jobs/${id}/hold`, `Held ${id}`);

export const release = (id: string): void => void post(`/v1/jobs/${id}/release`, `Released ${id}`);

const DECISIONS = {
  approve: { verb: "Approve", done: "Approved", effect: "The job starts." },
  reject: { verb: "Reject", done: "Rejected", effect: "The job is cancelled." },
} as const;

type Undecided = { readonly id: string; readonly name: string; readonly question: string };

export function decide(kind: keyof typeof DECISIONS, { id, name, question }: Undecided): Question {
  const { verb, done, effect } = DECISIONS[kind];
  return {
    title: `${verb} ${name}?`,
    facts: [question, `${effect} Its record and the audit log name you.`],
    command: `nl ${kind} ${id}`,
    verb,
    onYes: () => void post(`/v1/jobs/${id}/${kind}`, `${done} ${name}`),
  };
}

type Subject = { readonly view: "job" | "flow"; readonly id: string };
type Rerun = Subject & { readonly command: string; readonly options: object };
type Step = Pick<RunChanges, "flowId" | "step">;
type Choices = { readonly earlier: Rerun; readonly present: (step: Step) => Rerun };
type Found = {
  readonly runChanges?: RunChanges;
  readonly flow?: string;
  readonly name: string;
};

/** For a step that its run lacks, the default answer continues the run. */
export const rerun = (job: Job): Promise<void> =>
  once(job.id, async () => {
    const [actions] = (await selectActions([job.id])) ?? [];
    if (actions === undefined) return;
    const unfinished = unfinishedText(actions);
    if (unfinished !== "") return toasts.show(unfinished, "warn");
    const choices = jobChoices(actions);
    const repaired = repairedFacts([actions]).map((fact) => `The job is repaired: ${fact}.`);
    const alone = {
      command: choices.earlier.command,
      onYes: () => void once(job.id, () => chooseRerun(choices)),
    };
    if (!actions.continuesRun) {
      if (repaired.length === 0) return chooseRerun(choices);
      const title = `Rerun ${jobTitle(job)}?`;
      return openQuestion.set({ ...alone, title, facts: repaired, verb: "Run it again" });
    }
    openQuestion.set({
      title: `Continue the run of ${jobTitle(job)}?`,
      facts: [
        "The steps that have not completed or are out of date run again, and then the steps after them.",
        "A rerun of only this job starts no other step.",
        ...repaired,
      ],
      command: `nl rerun ${actions.flowId} --failed`,
      verb: "Continue the run",
      isDefault: true,
      onYes: () => void rerunFlow(actions.flowId, true),
      alternative: { ...alone, verb: "Rerun only this job" },
    });
  });

function jobChoices({ rerunId: id, keepsElements: onlyFailed }: JobActions): Choices {
  const flag = onlyFailed ? " --failed" : "";
  return {
    earlier: { view: "job", id, command: `nl rerun ${id}${flag}`, options: { onlyFailed } },
    present: ({ flowId, step }) => {
      const command = currentCommand(id, { flowId, step });
      const options = { onlyFailed, current: true };
      if (flowId === "") return { view: "job", id, command: `${command}${flag}`, options };
      return { view: "flow", id: flowId, command, options: { onlyStep: step, current: true } };
    },
  };
}

export function rerunFlow(id: string, onlyFailed: boolean): Promise<void> {
  const flow = { view: "flow", id } as const;
  const command = `nl rerun ${id}${onlyFailed ? " --failed" : ""}`;
  const options = { onlyFailed, current: true };
  return once(id, () =>
    chooseRerun({
      earlier: { ...flow, command, options: { onlyFailed } },
      present: () => ({ ...flow, command: `${command} --current`, options }),
    }),
  );
}

type OnProblem = (problem: Problem) => void;

const showProblem: OnProblem = (problem) => toasts.show(problemMessage(problem), "error");

/** The ids of the reruns that may have started, by command. A second try then starts no other. */
const unanswered = new Map<string, string>();

/** Submits the rerun and opens its page. */
const submitting = ({ view, id: earlier, command, options }: Rerun, onProblem = showProblem) => ({
  command,
  onYes: async (): Promise<void> => {
    const id = unanswered.get(command) ?? newId();
    unanswered.set(command, id);
    const body = { id, ...options };
    const answer = await request("POST", `/v1/${view}s/${earlier}/rerun`, { body });
    if (answer.ok || !["unreachable", "indefinite"].includes(answer.error.code))
      unanswered.delete(command);
    if (!answer.ok) return onProblem(answer.error);
    toasts.show(`Submitted ${id}`, "ok");
    go({ view, id });
  },
});

const requested = new Set<string>();

/** Most reruns start without a confirmation, so a double click would submit two. */
async function once(id: string, action: () => Promise<void>): Promise<void> {
  if (requested.has(id)) return;
  requested.add(id);
  await action().finally(() => requested.delete(id));
}

/** Reads the run again, because a fix is usually applied while its page is open. */
async function chooseRerun(choices: Choices): Promise<void> {
  const { view, id } = choices.earlier;
  const found = await request<Record<typeof view, Found>>("GET", `/v1/${view}s/${id}`);
  return found.ok ? chooseDefinition(choices, found.value[view]) : showProblem(found.error);
}

async function chooseDefinition({ earlier, present }: Choices, found: Found): Promise<void> {
  const { runChanges: changes, flow = "", name } = found;
  const title = `Rerun ${earlier.id}?`;
  const step = changes ?? { flowId: flow, step: name };
  const alternative = { ...submitting(present(step)), verb: "Present definition" };
  // Only the server knows whether a member of the schedule's team may repeat the run unchanged.
  const offerPresent: OnProblem = (problem) =>
    problem.code === "forbidden" && problem.hint.includes("--current")
      ? openQuestion.set({ ...alternative, title, facts: [asFact(`${problem.detail}.`)] })
      : showProblem(problem);
  const unchanged = submitting(earlier, offerPresent);
  const facts = runChangeFacts(changes);
  if (changes === undefined || facts.length === 0) return unchanged.onYes();
  const question = { ...unchanged, title, facts, verb: "Rerun" };
  if (!affectsRerun(changes)) return openQuestion.set(question);
  const options = { ...earlier.options, original: true };
  const original = { ...earlier, command: `${earlier.command} --original`, options };
  const chosen = { ...submitting(original, offerPresent), verb: "Earlier definition" };
  openQuestion.set({ ...question, ...chosen, alternative });
}

const asFact = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

export function runChangeFacts(changes: RunChanges | undefined): readonly string[] {
  if (changes === undefined) return [];
  const texts = [
    ...(affectsRerun(changes) ? [`${changedText(changes)}.`] : []),
    ...(changes.isReplaced ? [replacedText(changes)] : []),
  ];
  if (changes.takeOver) texts.push(takeOverText(changes.takeOver));
  return texts.map(asFact);
}

export const cancelJob = (id: string, name: string): Question => ({
  title: `Cancel ${name}?`,
  facts: ["The job receives SIGTERM, then SIGKILL after its grace period. It is not retried."],
  command: `nl cancel ${id}`,
  verb: "Cancel job",
  onYes: () => void cancelAll([{ id }]),
});

type OpenFlow = { readonly id: string; readonly name: string; readonly unfinished: number };

/** The server chooses the jobs, because more may have been released since the page was drawn. */
export const cancelFlow = ({ id, name, unfinished }: OpenFlow): Question => ({
  title: `Cancel ${name}?`,
  facts: [unfinished === 1 ? "1 job has not finished." : `${unfinished} jobs have not finished.`],
  command: `nl cancel ${id}`,
  verb: "Cancel flow",
  onYes: () => void post(`/v1/flows/${id}/cancel`, `Cancelling ${name}`),
});

/** Opens the new flow's page. Resolves to an error for the form, or to "". */
export async function startFlow(path: string, body: object, key: string): Promise<string> {
  const answer = await request<{ id: string }>("POST", path, { body, key });
  if (!answer.ok) return problemMessage(answer.error);
  go({ view: "flow", id: answer.value.id });
  return "";
}
