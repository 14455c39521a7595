import type { Client, Job } from "../../engine/client/client.ts";
import { ERROR_CODES, nlError } from "../../engine/model/error-code.ts";
import { EXIT_PARTLY_FAILED, reportError } from "../cli/report-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { cancelRun } from "../flows/cancel-run.ts";
import { outputFormat } from "../print/print.ts";
import { DATE_ARGS, type NamedRun, runName } from "../schedules/named-run.ts";
import { listLine } from "./select/call-each.ts";
import { changeJobs, selectForChange, selectingCommand } from "./select/change-jobs.ts";
import { LIVE_STATES } from "./select/job-states.ts";
import type { Selection } from "./select/select-jobs.ts";
import { isNamed, type Selected } from "./select/selection.ts";

type Cancelled = { readonly jobId: string; readonly state: string };

const CANCEL = {
  name: "cancel",
  summary: "Cancel jobs or runs (SIGTERM, then SIGKILL after the grace period)",
  operation: "Jobs.CancelJob",
  examples: [
    "nl cancel 01j9xk5a",
    "nl cancel 01j9 01ja",
    "nl cancel nightly --date yesterday",
    "nl cancel --name 'train-*' --since 1h",
    "nl ps -q | nl cancel -",
  ],
  args: DATE_ARGS,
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
  const all = await selectForChange(client, context, CANCEL);
  const isRun = ({ isWhole }: Selection): boolean => isWhole && isNamed(context.args);
  const codes: number[] = [];
  for (const { run } of all.filter(isRun))
    if (run) codes.push(await cancelWhole(client, run, context));
  const selections = all.filter((one) => !isRun(one));
  if (selections.length > 0)
    codes.push(await changeJobs(client, context, { ...CANCEL, selections, narrow: withReruns }));
  return new Set(codes).size > 1 ? EXIT_PARTLY_FAILED : (codes[0] ?? 0);
});

async function cancelWhole(
  client: Client,
  run: NamedRun,
  context: CommandContext,
): Promise<number> {
  const { args, world } = context;
  const format = outputFormat(args);
  const line = (one: Cancelled): string =>
    listLine(CANCEL.record(one), `${one.jobId} ${CANCEL.word(one)}`, format);
  if (await cancelRun(client, run, { world, line })) return 0;
  const { schedule, id } = run.flow;
  const hint = run.date
    ? `for another run, add --date; to remove the schedule: nl schedule rm ${schedule}`
    : `nl flow show ${id}`;
  reportError(
    nlError("already_over", `${runName(run.flow)} has already finished`, hint),
    world,
    format,
  );
  return ERROR_CODES.already_over.exit;
}

/** The name of an array also means the reruns of its elements. */
const withReruns = (selected: readonly Selected[]): readonly Selected[] =>
  selected.flatMap((one): readonly Selected[] | Selected =>
    one.unfinishedIds?.length ? one.unfinishedIds.map((id) => ({ id, job: null })) : one,
  );

const stateNow = (state: string): string => (state === "cancelled" ? "cancelled" : "cancelling");
