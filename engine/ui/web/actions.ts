import { mintJobId } from "../../model/ids.ts";
import type { Question } from "./parts/confirm.tsx";
import { problemMessage, request } from "./request.ts";
import { go } from "./route.ts";
import { toasts } from "./toasts.ts";

/** Cluster actions of the dashboard, with their confirmation dialogs and toasts. */

async function post(path: string, done: string, body?: object): Promise<boolean> {
  const answer = await request("POST", path, { body });
  if (answer.ok) toasts.show(done, "ok");
  else toasts.show(problemMessage(answer.error), "error");
  return answer.ok;
}

export const drain = (id: string, running: number): Question => ({
  title: `Drain ${id}?`,
  facts: [
    "The node stops accepting jobs. Jobs still running after one hour are rescheduled.",
    running === 1 ? "1 task is running." : `${running} tasks are running.`,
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
  command: `nl transfer-leader --to ${id}`,
  verb: "Transfer",
  onYes: () => void post("/v1/transfer-leader", `${id} is now the leader`, { to: id }),
});

const CHANGED = { run: "triggered", pause: "paused", resume: "resumed" } as const;

export const changeSchedule = (name: string, change: keyof typeof CHANGED): Promise<boolean> =>
  post(`/v1/schedules/${encodeURIComponent(name)}/${change}`, `${name} ${CHANGED[change]}`);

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

const newId = (): string =>
  mintJobId((n) => (crypto.getRandomValues(new Uint32Array(1))[0] ?? 0) % n);

/** Reruns the job and opens the new job's page. */
export async function rerun(jobId: string): Promise<void> {
  const id = newId();
  if (await post(`/v1/jobs/${jobId}/rerun`, `Submitted ${id}`, { id })) go({ view: "job", id });
}

export async function rerunFlow(flowId: string, onlyFailed: boolean): Promise<void> {
  const id = newId();
  const path = `/v1/flows/${flowId}/rerun`;
  if (await post(path, `Submitted ${id}`, { id, onlyFailed })) go({ view: "flow", id });
}

export const cancelJob = (id: string, name: string): Question => ({
  title: `Cancel ${name}?`,
  facts: ["The job receives SIGTERM, then SIGKILL after its grace period. It is not retried."],
  command: `nl cancel ${id}`,
  verb: "Cancel job",
  onYes: () => void post(`/v1/jobs/${id}/cancel`, `Cancelling ${id}`),
});

type OpenFlow = { readonly id: string; readonly name: string; readonly jobs: readonly string[] };

export const cancelFlow = ({ id, name, jobs }: OpenFlow): Question => ({
  title: `Cancel ${name}?`,
  facts: [jobs.length === 1 ? "1 job has not finished." : `${jobs.length} jobs have not finished.`],
  command: `nl flow cancel ${id}`,
  verb: "Cancel flow",
  onYes: () => void cancelAll(jobs, `Cancelling ${name}`),
});

/** Cancels dependents first; otherwise they would fail along with their dependencies. */
async function cancelAll(jobs: readonly string[], done: string): Promise<void> {
  for (const id of jobs.toReversed()) {
    const answer = await request("POST", `/v1/jobs/${id}/cancel`);
    // A job that finished after the dialog opened must not prevent cancelling the rest.
    if (answer.ok || answer.error.code === "already_over") continue;
    return toasts.show(problemMessage(answer.error), "error");
  }
  toasts.show(done, "ok");
}
