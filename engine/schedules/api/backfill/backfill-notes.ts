import type {
  BackfillScheduleRequest,
  BackfillTime,
} from "../../../../proto/gen/nl/v1/schedules.ts";
import { cleanLine } from "../../../lib/text/clean-text.ts";
import { localDate } from "../../../lib/time/local-time.ts";

type Step = {
  readonly name: string;
  readonly spec: {
    readonly command: readonly string[];
    readonly after: readonly { readonly job: string; readonly when: string }[];
  };
};

type Planned = {
  /** Empty for a caller who may not read the commands. */
  readonly steps: readonly Step[];
  readonly times: readonly BackfillTime[];
  readonly timezone: string;
};

type Options = Pick<BackfillScheduleRequest, "onlyStep"> & { readonly isRerun: boolean };

const LISTED_MAX = 7;
/** `date` where the shell expects a command. */
const CALLS_DATE =
  /(?:^|[;&|(`\n])[ \t]*(?:\w+=[^\s;&|(`]*[ \t]+){0,4}(?:\/usr)?(?:\/bin\/)?date(?=$|[\s;&|)`>])/;
const RUN_TIME = /NL_(?:SCHEDULED|PREVIOUS)_/;

/** What a backfill repeats, or leaves undone, that its range does not show. One sentence each. */
export function backfillNotes(planned: Planned, { isRerun, onlyStep }: Options): string[] {
  const { steps } = planned;
  const repeated = steps.filter(({ name }) => !onlyStep || name === onlyStep);
  const others = isRerun ? stepsLeft(steps, onlyStep) : timeNotes(planned);
  return [...clockNotes(repeated), ...others].map(cleanLine);
}

/** Such a step does the same day's work for every time of the backfill, and succeeds. */
function clockNotes(steps: readonly Step[]): readonly string[] {
  const readsClock = ({ spec: { command } }: Step): boolean =>
    command.some((word) => CALLS_DATE.test(word)) && !command.some((word) => RUN_TIME.test(word));
  const names = steps.filter(readsClock).map(({ name }) => name);
  if (names.length === 0) return [];
  const subject =
    steps.length === 1
      ? "the command calls"
      : `${names.join(", ")} ${names.length === 1 ? "calls" : "call"}`;
  return [
    `${subject} date, so each run will see today's date; for the date of the run, use $NL_SCHEDULED_DATE (nl help write-schedules)`,
  ];
}

function stepsLeft(steps: readonly Step[], onlyStep: string | undefined): readonly string[] {
  const next = steps
    .filter(({ spec }) =>
      spec.after.some(({ job, when }) => job === onlyStep && when !== "failure"),
    )
    .map(({ name }) => name);
  if (next.length === 0) return [];
  const remedy = `repeat the backfill with --from-step ${next.join(", then ")} instead of --only`;
  return [`the steps after ${onlyStep} do not run, and become out of date; to run them, ${remedy}`];
}

function timeNotes({ times, timezone }: Planned): readonly string[] {
  const behind = times.filter(({ skip, outOfDate }) => skip && outOfDate !== undefined);
  const steps = [...new Set(behind.flatMap(({ outOfDate = "" }) => outOfDate.split(", ")))];
  const notes = [
    [
      "these days are older than the schedule's records, and run even if they had succeeded",
      times.filter(({ isBeforeRecords }) => isBeforeRecords),
    ],
    [
      "the result of these days is unknown, and they run again",
      times.filter(({ isUnknown, skip }) => isUnknown && !skip),
    ],
    [
      `these days are skipped, but are out of date (to update them: --from-step ${steps.join(", then ")})`,
      behind,
    ],
  ] as const;
  return notes
    .filter(([, some]) => some.length > 0)
    .map(([text, some]) => `${text}: ${daysText(some, timezone)}`);
}

function daysText(times: readonly BackfillTime[], timezone: string): string {
  const days = [...new Set(times.map(({ at }) => localDate(at, timezone)))];
  return days.length <= LISTED_MAX
    ? days.join(", ")
    : `${days.length} days from ${days[0]} to ${days.at(-1)}`;
}
