import type { CallResult, Client, Watching } from "../engine/client/client.ts";
import { ok } from "../engine/lib/result.ts";
import type { JobId } from "../engine/model/ids.ts";
import type { Effect, Message } from "../engine/ui/view/ui-state.ts";
import { catchUpDialog } from "./catch-up-dialog.ts";
import { changeJobs } from "./change-jobs.ts";
import { changeSchedule } from "./change-schedule.ts";
import { checkRun } from "./check-run.ts";
import type { Display } from "./display.tsx";
import type { OpenChanges } from "./open-changes.ts";
import { planRerun } from "./plan-rerun.ts";
import type { TopStore } from "./store.ts";

export type Host = {
  readonly newId: () => JobId;
  /** Opens a shell in a job. It owns the terminal until the promise settles. */
  readonly openShell: (jobId: string) => CallResult<number>;
  /** Shows output in the user's pager, which also owns the terminal. Resolves to an error, or to "". */
  readonly openPager: (output: Extract<Effect, { kind: "pager" }>) => Promise<string>;
  readonly client: Client;
  readonly store: TopStore;
  readonly display: Display;
  readonly watching: Watching;
  readonly changes: OpenChanges;
};

type Change = Exclude<
  Effect,
  { kind: "quit" | "reconnect" | "copy" | "pager" | "plan-rerun" | "check-run" }
>;

/** Turns the effect of a key into calls of the cluster or the terminal. */
export function perform(host: Host, effect: Effect): void {
  const { client, store } = host;
  switch (effect.kind) {
    case "quit":
      host.display.close();
      return;
    case "reconnect":
      host.watching.reconnect();
      return;
    case "copy":
      process.stdout.write(`\u001b]52;c;${btoa(effect.text)}\u0007`);
      // Terminals do not acknowledge OSC 52.
      store.showMessage({
        text: "copied (if the terminal allows clipboard access)",
        tone: "plain",
      });
      return;
    case "pager":
      void host.display.suspend(async () => {
        const text = await host.openPager(effect);
        if (text !== "") store.showMessage({ text, tone: "error" });
      });
      return;
    case "plan-rerun":
      void store.completeDialog(planRerun(client, effect));
      return;
    case "check-run":
      void store.completeDialog(checkRun(client, effect.dialog));
      return;
    default:
      store.showMessage({ text: "…", tone: "plain" });
      host.changes.add(change(host, effect));
  }
}

/** Returns the message to show once the cluster has answered. */
function change(host: Host, effect: Change): Promise<Message> {
  const { client, store, newId } = host;
  switch (effect.kind) {
    case "shell":
      return report(`shell in ${effect.jobId} exited`, runShell(host, effect.jobId));
    case "drain":
      return drainAll(client, effect);
    case "pause-cluster":
      return report("the cluster is paused; P resumes it", client.pauseCluster(""));
    case "resume-cluster":
      return report("the cluster starts jobs again", client.resumeCluster());
    case "undrain":
      return report(`${effect.nodeId} is accepting jobs again`, client.undrainNode(effect.nodeId));
    case "transfer":
      return report("leadership transferred", client.transferLeader(effect.nodeId));
    case "cancel":
    case "hold":
    case "release":
    case "approve":
    case "reject":
    case "drop":
    case "rerun":
      return changeJobs(host, effect);
    case "run": {
      const call = client.runSchedule(effect.name, newId());
      return report(`${effect.name} triggered`, changeSchedule(client, store, call));
    }
    case "pause":
      return pauseOrResume(host, effect);
    case "resume-flow": {
      const { flowId: flow, onlyStep, current, original } = effect;
      const options = { onlyFailed: onlyStep === undefined, onlyStep, current, original };
      const call = client.rerunFlow({ flow, newFlowId: newId(), ...options });
      return report(`continuing the run ${flow}`, call);
    }
    default:
      return effect satisfies never;
  }
}

async function pauseOrResume(
  { client, store }: Host,
  { name, paused, noCatchUp }: Extract<Effect, { kind: "pause" }>,
): Promise<Message> {
  const dialog = paused || noCatchUp !== undefined ? ok(null) : await catchUpDialog(client, name);
  if (!dialog.ok) return { text: dialog.error.message, tone: "error" };
  if (dialog.value !== null) {
    store.showDialog(dialog.value);
    return { text: `${name} is still paused`, tone: "plain" };
  }
  const call = client.pauseSchedule(name, paused, noCatchUp ? { noCatchUp } : {});
  const answer = await changeSchedule(client, store, call);
  if (!answer.ok) return { text: answer.error.message, tone: "error" };
  // With a number for `catch_up`, late runs start without a question.
  const notes = answer.value.effects.map(({ message }) => message);
  const text = [`${name} ${paused ? "paused" : "resumed"}`, ...notes].join("; ");
  return { text, tone: notes.length > 0 ? "warn" : "ok" };
}

async function runShell({ display, openShell }: Host, jobId: string): CallResult<number> {
  let answer: Awaited<ReturnType<typeof openShell>> = ok(0);
  await display.suspend(async () => {
    answer = await openShell(jobId);
  });
  return answer;
}

function drainAll(client: Client, { requests }: Extract<Effect, { kind: "drain" }>) {
  const answer = Promise.all(requests.map((one) => client.drainNode(one))).then(
    (answers) => answers.find((one) => !one.ok) ?? ok(null),
  );
  return report(`draining ${requests.map(({ nodeId }) => nodeId).join(", ")}`, answer);
}

const report = (done: string, call: CallResult<unknown>): Promise<Message> =>
  call.then(
    (answer) =>
      answer.ok ? { text: done, tone: "ok" } : { text: answer.error.message, tone: "error" },
    (cause: unknown) => ({ text: String(cause), tone: "error" }),
  );
