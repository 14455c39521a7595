import type { Client, FlowInfo, Job } from "../../engine/client/client.ts";
import { incompleteWork } from "../../engine/model/jobs/incomplete-work.ts";
import type { Invocation } from "../cli/invocation.ts";
import { NlFailure, orFail } from "../cli/nl-failure.ts";
import { collectJobs, type JobFinder } from "../jobs/select/job-pages.ts";
import { runName } from "../schedules/named-run.ts";

type Choice = {
  readonly invocation: Invocation;
  /** The argument that selected the job, which may be the name of its schedule. */
  readonly word: string;
  readonly isByName: boolean;
};

const COMPLETED_ONLY = "to read only the completed jobs, add --state completed";

/** For one job. Only an id or `--attempt` chooses work that has not completed. */
export async function rejectIncomplete(
  client: JobFinder & Pick<Client, "getRun">,
  job: Job | undefined,
  { invocation, word, isByName }: Choice,
): Promise<void> {
  if (job === undefined || !isByName || invocation.isGiven("attempt")) return;
  const flow = await selectedFlow(client, job, { invocation, word });
  if (flow && isChosenById(flow, invocation.text("flow"))) return;
  const success = job.schedule
    ? `; for a successful run of ${job.schedule}, use --date last-success`
    : "";
  const reject = (subject: string, state: string): void => {
    if (state === "completed") return;
    const hint = `to read them anyway, use the id ${job.id}${success}`;
    throw new NlFailure(incompleteWork(subject, state, hint));
  };
  if (flow) reject(flowName(flow), flow.state);
  const isAmended = job.rerunOf !== "" && job.array === "" && job.spec?.array !== undefined;
  const elements = isAmended ? await collectJobs(client, { array: job.id, latestRuns: true }) : [];
  for (const { id, state } of [job, ...elements]) reject(`job ${id}`, state);
}

/** For a filter. `flow` is the one that it selects, and `--state` or an id chooses any work. */
export function rejectIncompleteBatch(
  jobs: readonly Job[],
  flow: FlowInfo | undefined,
  invocation: Invocation,
): void {
  const array = invocation.text("array");
  if (invocation.isGiven("state") || (array && jobs[0]?.array.startsWith(array))) return;
  if (flow && isChosenById(flow, invocation.text("flow"))) return;
  if (flow && flow.state !== "completed")
    throw new NlFailure(incompleteWork(flowName(flow), flow.state, COMPLETED_ONLY));
  const failed = jobs.find(({ state }) => state === "failed" || state === "cancelled");
  if (failed) throw new NlFailure(incompleteWork(`job ${failed.id}`, failed.state, COMPLETED_ONLY));
}

/** The flow or scheduled run through which the job was found. */
async function selectedFlow(
  client: Pick<Client, "getFlow" | "getRun">,
  { schedule, scheduledAt }: Job,
  { invocation, word }: Omit<Choice, "isByName">,
): Promise<FlowInfo | undefined> {
  const [flow, date] = [invocation.text("flow"), invocation.text("date")];
  if (flow !== null && date === null) return orFail(await client.getFlow(flow)).flow;
  if (!schedule || !scheduledAt || (date === null && word !== schedule)) return undefined;
  const run = await client.getRun(schedule, new Date(scheduledAt).toISOString());
  // The job of a removed schedule can outlive its record.
  return !run.ok && run.error.code === "not_found" ? undefined : orFail(run).flow;
}

const isChosenById = ({ id, name }: FlowInfo, word: string | null): boolean =>
  Boolean(word) && word !== name && id.startsWith(word ?? "");

const flowName = (flow: FlowInfo): string => (flow.schedule ? runName(flow) : `flow ${flow.id}`);
