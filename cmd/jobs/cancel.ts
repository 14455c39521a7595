import type { Client, Job } from "../../engine/client/client.ts";
import { isJobId } from "../../engine/model/ids.ts";
import type { Invocation } from "../cli/invocation.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import { isForPeople, outputFormat } from "../print/print.ts";
import { changeJobs, selectingCommand } from "./select/change-jobs.ts";
import { LIVE_STATES } from "./select/job-states.ts";
import { isOneWord } from "./select/selection.ts";

type Cancelled = { readonly jobId: string; readonly state: string };

const CANCEL = {
  name: "cancel",
  summary: "Cancel jobs (SIGTERM, then SIGKILL after the grace period)",
  operation: "Jobs.CancelJob",
  examples: [
    "nl cancel 01j9xk5a",
    "nl cancel 01j9 01ja",
    "nl cancel --name 'train-*' --since 1h",
    "nl ps -q | nl cancel -",
  ],
  states: LIVE_STATES,
  // Requests overlap, so the flow could release its finally step just before that is cancelled.
  takes: ({ spec, reason }: Job) => !(spec?.isFinally && reason === "blocked"),
  isFinal: true,
  freesSlots: true,
  movedOn: "already_over",
  call: (client: Client, id: string) => client.cancelJob(id),
  record: ({ jobId: id, state }: Cancelled) => ({ id, state: stateNow(state) }),
  word: ({ state }: Cancelled) => stateNow(state),
} as const;

export const cancel = selectingCommand(CANCEL, async (client, context) => {
  const { invocation, world } = context;
  const code = await changeJobs(client, context, CANCEL).catch(async (failure: unknown) => {
    if (!(failure instanceof NlFailure) || !UNRESOLVED.includes(failure.error.code)) throw failure;
    const hint = await scheduleHint(client, invocation);
    throw hint === null ? failure : new NlFailure({ ...failure.error, hint });
  });
  // A name can also look like the prefix of an id, or select the finished job of an earlier run.
  const isExplained = code !== 0 && isForPeople(outputFormat(invocation));
  const hint = isExplained ? await scheduleHint(client, invocation) : null;
  if (hint !== null) world.err(`hint: ${asTyped(hint, world.env)}\n`);
  return code;
});

const UNRESOLVED: readonly string[] = ["not_found", "ambiguous_id"];

async function scheduleHint(client: Client, invocation: Invocation): Promise<string | null> {
  if (!isOneWord(invocation)) return null;
  const name = invocation.first();
  if (isJobId(name) || !(await client.getSchedule(name)).ok) return null;
  return `${name} is a schedule; to remove it: nl schedule rm ${name}; to stop a run: nl flow cancel ${name} --date last`;
}

const stateNow = (state: string): string => (state === "cancelled" ? "cancelled" : "cancelling");
