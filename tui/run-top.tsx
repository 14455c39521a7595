import type { CallResult, Client, Watching } from "../engine/client/client.ts";
import { inWaves } from "../engine/client/in-waves.ts";
import { ok } from "../engine/lib/result.ts";
import type { JobId } from "../engine/model/ids.ts";
import type { Effect } from "../engine/ui/view/ui-state.ts";
import { changeJobs } from "./change-jobs.ts";
import { changeSchedule } from "./change-schedule.ts";
import { checkRun } from "./check-run.ts";
import { guardTerminal } from "./crash-guard.ts";
import type { SpecText } from "./detail-polls.ts";
import { followElements } from "./follow-elements.ts";
import { FlowFollower } from "./follow-flow.ts";
import { followJob } from "./follow-job.ts";
import { followOutput } from "./follow-output.ts";
import { SelectionFollower } from "./follow-selection.ts";
import { nativeWidth } from "./native-width.ts";
import { Poller } from "./poller.ts";
import { createPolls } from "./polls.ts";
import { TopStore } from "./store.ts";

type TopOptions = {
  readonly useColor: boolean;
  readonly isReadOnly: boolean;
  readonly specText: SpecText;
  readonly newId: () => JobId;
  /** Opens a shell in a job. It owns the terminal until the promise settles. */
  readonly openShell: (jobId: string) => CallResult<number>;
};

/** Runs `nl top` until the user quits, and returns the exit code. stdin and stdout must be terminals. */
export async function runTop(
  client: Client,
  { useColor, isReadOnly, specText, newId, openShell }: TopOptions,
): Promise<number> {
  Bun.plugin(nativeWidth);
  const { openDisplay } = await import("./display.tsx");
  const host: Host = { client, newId, watching: null, quit: () => {}, shell: () => {} };
  const store = new TopStore((effect, target) => perform(host, effect, target));
  store.ui = { ...store.ui, isReadOnly };
  const followers = [
    followOutput(client, store),
    followJob(client, store),
    followElements(client, store),
    new FlowFollower(client, store),
    new SelectionFollower(store),
    ...createPolls(client, store, specText).map((poll) => new Poller(poll)),
  ];
  const display = openDisplay(store, { stdin: process.stdin, stdout: process.stdout, useColor });
  const unguard = guardTerminal(display.close);
  host.quit = display.close;
  host.shell = (jobId) =>
    report(store, `shell in ${jobId} exited`, async () => {
      let answer: Awaited<ReturnType<typeof openShell>> = ok(0);
      await display.suspend(async () => {
        answer = await openShell(jobId);
      });
      return answer;
    });
  store.start();
  const unsubscribe = store.subscribe(() => {
    for (const follower of followers) follower.sync();
  });
  const rows = { jobs: true, nodes: true, status: true, wholeArrays: true, latestRuns: true };
  host.watching = client.watch({ ...rows, jobId: "", finishedLimit: 1_000 }, (event) =>
    store.onWatch(event),
  );
  try {
    await display.closed;
    return 0;
  } finally {
    unsubscribe();
    for (const follower of followers) follower.close();
    host.watching.stop();
    store.stop();
    unguard();
  }
}

type Host = {
  readonly client: Client;
  readonly newId: () => JobId;
  watching: Watching | null;
  quit: () => void;
  shell: (jobId: string) => void;
};

function perform(host: Host, effect: Effect, store: TopStore): void {
  const { client } = host;
  switch (effect.kind) {
    case "quit":
      host.quit();
      return;
    case "shell":
      host.shell(effect.jobId);
      return;
    case "copy":
      process.stdout.write(`\u001b]52;c;${btoa(effect.text)}\u0007`);
      // Terminals do not acknowledge OSC 52.
      store.showMessage({
        text: "copied (if the terminal allows clipboard access)",
        tone: "plain",
      });
      return;
    case "reconnect":
      host.watching?.reconnect();
      return;
    case "drain":
      drainAll(client, effect, store);
      return;
    case "pause-cluster":
      report(store, "the cluster is paused; P resumes it", () => client.pauseCluster(""));
      return;
    case "resume-cluster":
      report(store, "the cluster starts jobs again", () => client.resumeCluster());
      return;
    case "undrain":
      report(store, `${effect.nodeId} is accepting jobs again`, () =>
        client.undrainNode(effect.nodeId),
      );
      return;
    case "transfer":
      report(store, "leadership transferred", () => client.transferLeader(effect.nodeId));
      return;
    case "cancel":
      changeAll(store, effect.jobIds, "cancelling", (id) => client.cancelJob(id));
      return;
    case "hold":
      changeAll(store, effect.jobIds, "held", (id) => client.holdJob(id));
      return;
    case "release":
      changeAll(store, effect.jobIds, "released", (id) => client.releaseJob(id));
      return;
    case "approve":
      changeAll(store, effect.jobIds, "approved", (id) => client.approveJob(id));
      return;
    case "reject":
      changeAll(store, effect.jobIds, "rejected", (id) => client.rejectJob(id));
      return;
    case "drop":
      changeAll(store, effect.jobIds, "dropped", (id) => client.dropDeadLetters([id]));
      return;
    case "run":
      report(store, `${effect.name} triggered`, () =>
        changeSchedule(client, store, client.runSchedule(effect.name, host.newId())),
      );
      return;
    case "pause":
      report(store, `${effect.name} ${effect.paused ? "paused" : "resumed"}`, () =>
        changeSchedule(client, store, client.pauseSchedule(effect.name, effect.paused)),
      );
      return;
    case "resume-flow":
      resumeFlow(host, effect, store);
      return;
    case "rerun":
      void rerunAll(host, effect, store);
      return;
    case "check-run":
      void checkRun(client, effect.dialog).then((dialog) => store.updateDialog(dialog));
      return;
    default:
      effect satisfies never;
  }
}

function drainAll(
  client: Client,
  { requests }: Extract<Effect, { kind: "drain" }>,
  store: TopStore,
): void {
  report(store, `draining ${requests.map(({ nodeId }) => nodeId).join(", ")}`, async () => {
    const answers = await Promise.all(requests.map((one) => client.drainNode(one)));
    return answers.find((answer) => !answer.ok) ?? ok(null);
  });
}

function resumeFlow(
  { client, newId }: Host,
  { flowId: flow, onlyStep, current }: Extract<Effect, { kind: "resume-flow" }>,
  store: TopStore,
): void {
  const options = { onlyFailed: onlyStep === undefined, onlyStep, current: current === true };
  report(store, `resumed flow ${flow}`, () =>
    client.rerunFlow({ flow, newFlowId: newId(), ...options }),
  );
}

/** Reruns dependencies before the jobs that depend on them. */
async function rerunAll(
  { client, newId }: Host,
  { jobIds, current }: Extract<Effect, { kind: "rerun" }>,
  store: TopStore,
): Promise<void> {
  store.showMessage({ text: "…", tone: "plain" });
  const waves = await inWaves(
    client,
    jobIds.map((id) => ({ id, job: null })),
  );
  const call = (jobId: string): CallResult<unknown> =>
    client.rerunJob({ jobId, newJobId: newId(), spec: null, onlyFailed: false, current });
  const ordered = waves.map((wave) => wave.map(({ id }) => id));
  store.showMessage(await changeJobs(jobIds, "resubmitted", call, ordered));
}

function changeAll(store: TopStore, ...change: Parameters<typeof changeJobs>): void {
  store.showMessage({ text: "…", tone: "plain" });
  void changeJobs(...change).then((message) => store.showMessage(message));
}

/** Shows the result of a call on the message line once the cluster has answered. */
function report(store: TopStore, done: string, call: () => CallResult<unknown>): void {
  store.showMessage({ text: "…", tone: "plain" });
  call().then(
    (answer) =>
      store.showMessage(
        answer.ok ? { text: done, tone: "ok" } : { text: answer.error.message, tone: "error" },
      ),
    (cause: unknown) => store.showMessage({ text: String(cause), tone: "error" }),
  );
}
