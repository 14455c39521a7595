import type { CallResult, Client, Job } from "../../engine/client/client.ts";
import { failWith } from "../../engine/model/error-code.ts";
import { command } from "../cli/command.ts";
import { usingClient } from "../connection/with-client.ts";
import { DEFINITION_ARGS, definitionFlags } from "../flows/definition-flags.ts";
import { isForPeople, outputFormat, PrintedList } from "../print/print.ts";
import { withFailedItems } from "../schedules/run-failures.ts";
import { eachElementOnce } from "./each-element-once.ts";
import { INSPECT_SUMMARY, inspectOne } from "./inspect.ts";
import { newId } from "./new-id.ts";
import { withinParallelLimits } from "./parallel-reruns.ts";
import { jobPrinting } from "./print-jobs.ts";
import { changeCommand, changeJobs, selectingCommand } from "./select/change-jobs.ts";
import { FINISHED_STATES } from "./select/job-states.ts";
import { selectJobs } from "./select/select-jobs.ts";
import { SELECT_ARGS, type Selected } from "./select/selection.ts";
import { SubmittedReruns } from "./submitted-reruns.ts";

export const dlqLs = command({
  name: "ls",
  summary: "List failed jobs in the dead-letter queue",
  operation: "Jobs.ListJobs",
  examples: ["nl dlq ls", "nl dlq ls --since 1d -o wide", "nl dlq ls -q | nl dlq retry -"],
  args: SELECT_ARGS,
  run: usingClient(async (client, { args, world }) => {
    const format = outputFormat(args);
    const selects = { deadLetters: true, withElements: isForPeople(format) };
    const [selection] = await selectJobs(client, { args, world }, { states: [], selects });
    const list = new PrintedList<Job>(jobPrinting(world.now()), format, world);
    for await (const page of selection?.pages() ?? []) {
      const jobs = page.jobs.flatMap(({ job }) => job ?? []);
      list.add(isForPeople(format) ? await withFailedItems(client, jobs) : jobs);
    }
    list.end();
  }),
});

export const dlqGet = command({
  name: "get",
  summary: INSPECT_SUMMARY,
  operation: "Jobs.GetJob",
  examples: ["nl dlq get 01j9xk5a"],
  positionals: { name: "ID", min: 1, max: 1 },
  run: inspectOne,
});

const RETRY = {
  name: "retry",
  summary: "Retry failed jobs with a reset retry count",
  operation: "Jobs.RerunJob",
  examples: ["nl dlq retry 01j9xk5a", "nl dlq retry --name 'train-*'"],
  args: DEFINITION_ARGS,
  selects: () => ({ deadLetters: true, withElements: true }),
  states: FINISHED_STATES,
  omitsReplaced: true,
  inOrder: true,
  record: ({ jobId: id }: { readonly jobId: string }) => ({ id }),
  word: () => "submitted",
} as const;

export const dlqRetry = selectingCommand(RETRY, async (client, context) => {
  const reruns = new SubmittedReruns();
  const call = async (_: Client, jobId: string) => {
    const version = definitionFlags(context.args);
    const request = { jobId, newJobId: newId(), spec: null, onlyFailed: false, ...version };
    return reruns.add(await ifFailed(client, jobId, () => client.rerunJob(request)));
  };
  const code = await withinParallelLimits(context, true, (withinLimits) => {
    const narrow = (selected: readonly Selected[]) => withinLimits(eachElementOnce(selected));
    return changeJobs(client, context, { ...RETRY, call, narrow });
  });
  await reruns.printRemainders(client, context);
  return code;
});

export const dlqDrop = changeCommand({
  name: "drop",
  summary: "Remove jobs from the dead-letter queue; nl ps --all still lists them",
  operation: "Jobs.DropDeadLetters",
  examples: ["nl dlq drop 01j9xk5a", "nl dlq drop --all"],
  selects: () => ({ deadLetters: true }),
  states: FINISHED_STATES,
  call: async (client, id) => {
    const dropped = await ifFailed(client, id, () => client.dropDeadLetters([id]));
    return dropped.ok ? { ok: true, value: { id } } : dropped;
  },
  record: ({ id }) => ({ id }),
  word: () => "dropped",
});

/** A job that is named by its id can be in any state, and retrying a running one would run it twice. */
async function ifFailed<T>(client: Client, id: string, change: () => CallResult<T>): CallResult<T> {
  const found = await client.getJob(id);
  if (!found.ok) return found;
  const state = found.value.job?.state ?? "failed";
  if (state === "failed") return change();
  const message = `job ${id} is ${state}: only failed jobs are in the dead-letter queue`;
  return failWith("wrong_state", message, `to run it again: nl rerun ${id}`);
}
