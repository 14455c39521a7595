import type { Client } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { backfillNotes } from "../../engine/records/backfill-notes.ts";
import { backfillTimeRecord } from "../../engine/records/schedule-record.ts";
import type { World } from "../cli/world.ts";

type Request = Parameters<Client["backfillSchedule"]>[0];

type Step = {
  readonly name: string;
  readonly spec?:
    | {
        readonly command: readonly string[];
        readonly after: readonly { readonly job: string; readonly when: string }[];
      }
    | undefined;
};

/** `date` where the shell expects a command. */
const CALLS_DATE =
  /(?:^|[;&|(`\n])[ \t]*(?:\w+=[^\s;&|(`]*[ \t]+){0,4}(?:\/usr)?(?:\/bin\/)?date(?=$|[\s;&|)`>])/;
const RUN_TIME = /NL_(?:SCHEDULED|PREVIOUS)_/;

/** Prints what a backfill repeats, or leaves undone, that its range does not show. */
export async function noteBackfill(client: Client, request: Request, world: World): Promise<void> {
  const isRerun = request.rerun || request.fromStep || request.onlyStep;
  const known = await client.getSchedule(request.name);
  const steps = (known.ok && known.value.schedule?.definition?.jobs) || [];
  const notes = isRerun ? stepsLeft(steps, request) : await timeNotes(client, request);
  const repeated = steps.filter(({ name }) => !request.onlyStep || name === request.onlyStep);
  for (const note of [...clockNotes(repeated), ...notes]) world.err(`note: ${note}\n`);
}

async function timeNotes(client: Client, request: Request): Promise<readonly string[]> {
  const planned = await client.backfillSchedule({ ...request, dryRun: true });
  if (!planned.ok) return [];
  return backfillNotes(planned.value.times.map(backfillTimeRecord), planned.value.timezone);
}

/** Such a step does the same day's work for every time of the backfill, and succeeds. */
export function clockNotes(steps: readonly Step[]): readonly string[] {
  const readsClock = ({ spec }: Step): boolean => {
    const words = spec?.command ?? [];
    return (
      words.some((word) => CALLS_DATE.test(word)) && !words.some((word) => RUN_TIME.test(word))
    );
  };
  const names = steps.filter(readsClock).map(({ name }) => cleanLine(name));
  if (names.length === 0) return [];
  const subject =
    steps.length === 1
      ? "the command calls"
      : `${names.join(", ")} ${names.length === 1 ? "calls" : "call"}`;
  return [
    `${subject} date, so each run will see today's date; for the date of the run, use $NL_SCHEDULED_DATE (nl help write-schedules)`,
  ];
}

function stepsLeft(steps: readonly Step[], { onlyStep }: Request): readonly string[] {
  const next = steps
    .filter(({ spec }) =>
      spec?.after.some(({ job, when }) => job === onlyStep && when !== "failure"),
    )
    .map((step) => cleanLine(step.name));
  if (next.length === 0) return [];
  const remedy = `repeat the backfill with --from-step ${next.join(", then ")} instead of --only`;
  return [`the steps after ${onlyStep} do not run, and become out of date; to run them, ${remedy}`];
}
