import type { Client } from "../../engine/client/client.ts";
import { errorsAmong } from "../../engine/documents/checks.ts";
import { parseTime } from "../../engine/documents/parse-time.ts";
import { unexpandedArgument } from "../../engine/documents/unexpanded-text.ts";
import { orNull } from "../../engine/lib/result.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import {
  SCHEDULE_DEFAULTS,
  SCHEDULE_FIELDS,
  type ScheduleDefinition,
  type ScheduleField,
} from "../../engine/schedules/model-definition.ts";
import { rejectReplacedLine } from "../apply/crontab-check.ts";
import { effectLines } from "../apply/run-effects.ts";
import { willBePaused } from "../apply/schedules.ts";
import {
  type Args,
  firstArgument,
  inGroup,
  isAnyGiven,
  switchFlag,
  type ValueFlag,
  valueFlag,
} from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { typedPath } from "../cli/input/typed-path.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { withScheduleClient } from "../connection/with-schedule-client.ts";
import { failureAt } from "../jobs/submit/locate-error.ts";
import { completeSpec } from "../jobs/submit/run-job.ts";
import { FIELD_ARGS } from "../jobs/submit/spec-flags.ts";
import { orReject } from "../jobs/submit/spec-values.ts";
import { isForPeople, outputFormat, printRows } from "../print/print.ts";
import { zonedTime } from "../print/zoned-time.ts";
import { TYPE_ARGS, wantedSpec } from "../templates/type-flags.ts";
import { typedSpec } from "../templates/typed-spec.ts";
import { warnUnlessAtBoot } from "../up/at-boot/boot-state.ts";
import { Uploads } from "../uploads/uploads.ts";
import { throwChecks } from "../validate/throw-checks.ts";
import { chooseZone } from "./choose-zone.ts";
import { printReceivers } from "./print-receivers.ts";
import { whereItRuns } from "./where-it-runs.ts";

const FLAG_FIELDS = Object.entries<ScheduleField>(SCHEDULE_FIELDS).filter(([, { flag }]) => flag);

const flagName = (field: string) => field.replaceAll("_", "-") as TimingFlag;

/** The row of a schedule field with a flag has the flag's name, with underscores. */
type TimingFlag<Rows = typeof SCHEDULE_FIELDS> = {
  [Name in keyof Rows]: Rows[Name] extends { readonly flag: string } ? Dashed<Name> : never;
}[keyof Rows];
type Dashed<Name> = Name extends `${infer Head}_${infer Tail}` ? `${Head}-${Dashed<Tail>}` : Name;

const { accept: ACCEPT_ARG, ...TIMING_ARGS } = Object.fromEntries(
  FLAG_FIELDS.map(([field, { flag = "", description }]) => [
    flagName(field),
    valueFlag(flag, description.replaceAll("`", "")),
  ]),
) as Record<TimingFlag, ValueFlag>;

const FLAGS = {
  ...TIMING_ARGS,
  replace: switchFlag("Replace the schedule if it already exists"),
  shell: switchFlag("Run the command as a script of sh, like run in a file"),
  ...FIELD_ARGS,
  accept: inGroup("failures", ACCEPT_ARG),
  ...TYPE_ARGS,
};

type ScheduleAddArgs = Args<typeof FLAGS>;

export const scheduleAdd = command({
  name: "add",
  summary: "Create a schedule that runs one command",
  operation: "Schedules.PutSchedule",
  examples: [
    "nl schedule add backup --cron '15 2 * * *' --here -- ./backup.sh",
    "nl schedule add heartbeat --every 5m --here -- curl -fsS https://monitor.example.com/ping",
  ],
  args: FLAGS,
  positionals: { name: "NAME", min: 1, max: 1 },
  takesCommand: true,
  run: async (args, world) => {
    const name = firstArgument(args);
    const timing = await readTiming({ args, world }, SCHEDULE_DEFAULTS.timezone);
    const uploads = new Uploads({ args, world }, "fixed-times");
    const script = await scriptSpec(args);
    const own = () => script ?? commandSpec(args);
    const wanted = await wantedSpec({ args, world, uploads, own });
    return withScheduleClient({ args, world }, async (client) => {
      const schedule = await inZone(client, timing, { args, world });
      const job = await completeSpec(await wanted(client), client, { args, world, uploads });
      const here = job.here === process.cwd() ? typedPath(world.env, ".") : job.here;
      const spec = { ...job, here, name: args.name ?? name };
      const whole = { ...schedule, jobs: [{ name, spec }] };
      const planned = orFail(await client.putSchedule(whole, true));
      if (planned.change === "changed") {
        await rejectReplacedLine(client, whole);
        requireReplace(name, planned.fields, { args, world });
      }
      await uploads.send(client);
      const { change, nextAt, effects } = orFail(await client.putSchedule(whole, false));
      const isPaused = await willBePaused(client, schedule);
      printChange({ ...schedule, change, nextAt, isPaused }, { args, world });
      world.err(effectLines(effects) + everyMinuteWarning(schedule));
      if (change !== "same") printLocation(spec, { args, world });
      const receivers = planned.preview?.failureReceivers?.names;
      printReceivers([{ name, change, fields: planned.fields, receivers }], {
        args,
        world,
      });
      if (change === "created") await warnUnlessAtBoot(client, 1, { args, world });
    });
  },
});

async function inZone(
  client: Client,
  schedule: ScheduleDefinition,
  context: CommandContext<ScheduleAddArgs>,
): Promise<ScheduleDefinition> {
  const { args, world } = context;
  if (args.timezone !== undefined) return schedule;
  const [found, defaults] = await Promise.all([
    client.getSchedule(schedule.name),
    client.getJobDefaults(),
  ]);
  const isNew = !found.ok && found.error.code === "not_found";
  const choice = {
    schedule,
    at: futureTime(args.at ?? "", world.now(), schedule.timezone),
    stored: isNew ? undefined : orFail(found).schedule?.definition,
    clusterZone: orFail(defaults).timezone,
    setting: "--timezone",
  } as const;
  const zone = await chooseZone(choice, world).catch((failure: unknown) =>
    Promise.reject(failureAt(`schedule ${schedule.name}`, failure)),
  );
  return zone === schedule.timezone ? schedule : readTiming(context, zone);
}

function requireReplace(
  name: string,
  fields: readonly string[],
  io: CommandContext<ScheduleAddArgs>,
): void {
  if (io.args.replace) return;
  const message = `schedule ${name} already exists, and differs in ${fields.join(", ")}`;
  throw nlFailure("wrong_state", message, "to replace it, add --replace");
}

type Added = Pick<ScheduleDefinition, "name" | "timezone"> & {
  readonly change: string;
  readonly nextAt: number;
  readonly isPaused: boolean;
};

function printChange(
  { name, timezone, change, nextAt, isPaused }: Added,
  io: CommandContext<ScheduleAddArgs>,
): void {
  const time = nextAt === 0 ? "never" : zonedTime(nextAt, timezone);
  const columns = [
    { title: "CHANGE", value: () => (change === "same" ? "-" : change) },
    { title: "NAME", value: () => name },
    { title: "NEXT", value: () => (isPaused ? "paused" : time) },
  ];
  const data = { name, change, nextAt: nextAt === 0 ? null : new Date(nextAt).toISOString() };
  printRows([data], { columns, data: () => data, name: () => name }, io);
}

function printLocation(spec: JobSpec, { args, world }: CommandContext): void {
  if (isForPeople(outputFormat(args))) world.err(`nl: ${cleanLine(whereItRuns(spec))}\n`);
}

/** `* 2 * * *` is valid, but it is usually written for 02:00. */
function everyMinuteWarning({ when }: ScheduleDefinition): string {
  const [, hour, rest] = (when.kind === "cron" && /^\* (\d+)((?: \S+){3})$/.exec(when.cron)) || [];
  if (hour === undefined) return "";
  return `warning: it runs every minute from ${hour}:00 to ${hour}:59; to run once, use --replace --cron '0 ${hour}${rest}'\n`;
}

function commandSpec(args: ScheduleAddArgs): JobSpec {
  const { jobCommand: words } = args;
  if (words.length === 0)
    throw new UsageError("no command specified", "nl schedule add NAME --cron @daily -- COMMAND");
  const checks = unexpandedArgument({ command: words, entrypoint: args.entrypoint ?? null });
  throwChecks(errorsAmong(checks, args.accept ?? null), () => "command");
  return typedSpec(words);
}

async function scriptSpec(args: ScheduleAddArgs): Promise<JobSpec | null> {
  if (!args.shell) return null;
  if (args.type !== undefined) throw new UsageError("--shell cannot be used with --type");
  if (args.jobCommand.length === 0) return null;
  const { parseJobSpec } = await import("../../engine/documents/jobs/parse-job-spec.ts");
  return orReject(parseJobSpec({ run: args.jobCommand.join(" ") }, () => null));
}

/** The flags are read as the fields of a schedule file, so both have the same rules. */
async function readTiming(
  { args, world }: CommandContext<ScheduleAddArgs>,
  fallbackZone: string,
): Promise<ScheduleDefinition> {
  if (!isAnyGiven(args, ["cron", "every", "at"])) {
    throw new UsageError("one of --cron, --every and --at is required", "--cron '15 2 * * *'");
  }
  const zone = args.timezone ?? fallbackZone;
  const fields = FLAG_FIELDS.flatMap(([field, { options }]) => {
    const text = args[flagName(field)];
    if (text === undefined) return [];
    if (field === "at") return [[field, futureTime(text, world.now(), zone)]];
    return [[field, options && /^\d+$/.test(text) ? Number(text) : text]];
  });
  const document = { ...Object.fromEntries(fields), timezone: zone, run: "true" };
  const { parseSchedule } = await import("../../engine/schedules/documents-parser.ts");
  return orReject(parseSchedule(firstArgument(args), document));
}

/** An invalid time or an unknown zone is reported with the other fields. */
function futureTime(text: string, now: number, timezone: string): string {
  const time = orNull(() => parseTime(text, { now, timezone, isFuture: true }));
  return time?.ok ? time.value.text : text;
}
