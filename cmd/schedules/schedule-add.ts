import type { ArgsDef } from "citty";
import type { Client } from "../../engine/client/client.ts";
import { errorsAmong } from "../../engine/documents/checks.ts";
import { parseTime } from "../../engine/documents/parse-time.ts";
import { unexpandedArgument } from "../../engine/documents/unexpanded-text.ts";
import { orNull } from "../../engine/lib/result.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import {
  SCHEDULE_DEFAULTS,
  type ScheduleDefinition,
} from "../../engine/schedules/model/schedule.ts";
import {
  SCHEDULE_FIELDS,
  type ScheduleField,
} from "../../engine/schedules/model/schedule-fields.ts";
import { rejectReplacedLine } from "../apply/crontab-check.ts";
import { effectLines } from "../apply/run-effects.ts";
import { willBePaused } from "../apply/schedules.ts";
import { command, switchFlag, valueFlag } from "../cli/command.ts";
import { typedPath } from "../cli/input/typed-path.ts";
import type { Invocation } from "../cli/invocation.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext } from "../cli/world.ts";
import { withScheduleClient } from "../connection/with-schedule-client.ts";
import { failureAt } from "../jobs/submit/locate-error.ts";
import { completeSpec } from "../jobs/submit/run-job.ts";
import { FIELD_ARGS, SPEC_REPEAT } from "../jobs/submit/spec-flags.ts";
import { orReject } from "../jobs/submit/spec-values.ts";
import { isForPeople, outputFormat, printRows } from "../print/print.ts";
import { zonedTime } from "../print/zoned-time.ts";
import { TYPE_ARGS, TYPE_REPEAT, wantedSpec } from "../templates/type-flags.ts";
import { typedSpec } from "../templates/typed-spec.ts";
import { warnUnlessAtBoot } from "../up/at-boot/boot-state.ts";
import { Uploads } from "../uploads/uploads.ts";
import { throwChecks } from "../validate/throw-checks.ts";
import { chooseZone } from "./choose-zone.ts";
import { printReceivers } from "./print-receivers.ts";
import { whereItRuns } from "./where-it-runs.ts";

const FLAG_FIELDS = Object.entries<ScheduleField>(SCHEDULE_FIELDS).filter(([, { flag }]) => flag);

const flagName = (field: string): string => field.replaceAll("_", "-");

const TIMING_ARGS: ArgsDef = Object.fromEntries(
  FLAG_FIELDS.map(([field, { flag = "", description }]) => [
    flagName(field),
    valueFlag(flag, description.replaceAll("`", "")),
  ]),
);

export const scheduleAdd = command({
  name: "add",
  summary: "Create a schedule that runs one command",
  operation: "Schedules.PutSchedule",
  examples: [
    "nl schedule add backup --cron '15 2 * * *' --here -- ./backup.sh",
    "nl schedule add heartbeat --every 5m --here -- curl -fsS https://monitor.example.com/ping",
  ],
  args: {
    ...TIMING_ARGS,
    replace: switchFlag("Replace the schedule if it already exists"),
    shell: switchFlag("Run the command as a script of sh, like run in a file"),
    ...FIELD_ARGS,
    ...TYPE_ARGS,
  },
  repeat: [...SPEC_REPEAT, ...TYPE_REPEAT],
  positionals: { name: "NAME", min: 1, max: 1 },
  takesCommand: true,
  run: async (invocation, world) => {
    const name = invocation.first();
    const timing = await readTiming({ invocation, world }, SCHEDULE_DEFAULTS.timezone);
    const uploads = new Uploads({ invocation, world }, "fixed-times");
    const script = await scriptSpec(invocation);
    const own = () => script ?? commandSpec(invocation);
    const wanted = await wantedSpec({ invocation, world, uploads, own });
    return withScheduleClient({ invocation, world }, async (client) => {
      const schedule = await inZone(client, timing, { invocation, world });
      const job = await completeSpec(await wanted(client), client, { invocation, world, uploads });
      const here = job.here === process.cwd() ? typedPath(world.env, ".") : job.here;
      const spec = { ...job, here, name: invocation.text("name") ?? name };
      const whole = { ...schedule, jobs: [{ name, spec }] };
      const planned = orFail(await client.putSchedule(whole, true));
      if (planned.change === "changed") {
        await rejectReplacedLine(client, whole);
        requireReplace(name, planned.fields, { invocation, world });
      }
      await uploads.send(client);
      const { change, nextAt, effects } = orFail(await client.putSchedule(whole, false));
      const isPaused = await willBePaused(client, schedule);
      printChange({ ...schedule, change, nextAt, isPaused }, { invocation, world });
      world.err(effectLines(effects) + everyMinuteWarning(schedule));
      if (change !== "same") printLocation(spec, { invocation, world });
      await printReceivers(client, [{ name, change, fields: planned.fields }], {
        invocation,
        world,
      });
      if (change === "created") await warnUnlessAtBoot(client, 1, { invocation, world });
    });
  },
});

async function inZone(
  client: Client,
  schedule: ScheduleDefinition,
  context: CommandContext,
): Promise<ScheduleDefinition> {
  const { invocation, world } = context;
  if (invocation.isGiven("timezone")) return schedule;
  const [found, defaults] = await Promise.all([
    client.getSchedule(schedule.name),
    client.getJobDefaults(),
  ]);
  const isNew = !found.ok && found.error.code === "not_found";
  const choice = {
    schedule,
    at: futureTime(invocation.text("at") ?? "", world.now(), schedule.timezone),
    stored: isNew ? undefined : orFail(found).schedule?.definition,
    clusterZone: orFail(defaults).timezone,
    setting: "--timezone",
  } as const;
  const zone = await chooseZone(choice, world).catch((failure: unknown) =>
    Promise.reject(failureAt(`schedule ${schedule.name}`, failure)),
  );
  return zone === schedule.timezone ? schedule : readTiming(context, zone);
}

function requireReplace(name: string, fields: readonly string[], io: CommandContext): void {
  if (io.invocation.isSet("replace")) return;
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
  io: CommandContext,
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

function printLocation(spec: JobSpec, { invocation, world }: CommandContext): void {
  if (isForPeople(outputFormat(invocation))) world.err(`nl: ${cleanLine(whereItRuns(spec))}\n`);
}

/** `* 2 * * *` is valid, but it is usually written for 02:00. */
function everyMinuteWarning({ when }: ScheduleDefinition): string {
  const [, hour, rest] = (when.kind === "cron" && /^\* (\d+)((?: \S+){3})$/.exec(when.cron)) || [];
  if (hour === undefined) return "";
  return `warning: it runs every minute from ${hour}:00 to ${hour}:59; to run once, use --replace --cron '0 ${hour}${rest}'\n`;
}

function commandSpec(invocation: Invocation): JobSpec {
  const { command: words } = invocation;
  if (words.length === 0)
    throw new UsageError("no command specified", "nl schedule add NAME --cron @daily -- COMMAND");
  const checks = unexpandedArgument({ command: words, entrypoint: invocation.text("entrypoint") });
  throwChecks(errorsAmong(checks, invocation.text("accept")), () => "command");
  return typedSpec(words);
}

async function scriptSpec(invocation: Invocation): Promise<JobSpec | null> {
  if (!invocation.isSet("shell")) return null;
  if (invocation.isGiven("type")) throw new UsageError("--shell cannot be used with --type");
  if (invocation.command.length === 0) return null;
  const { parseJobSpec } = await import("../../engine/documents/jobs/parse-job-spec.ts");
  return orReject(parseJobSpec({ run: invocation.command.join(" ") }, () => null));
}

/** The flags are read as the fields of a schedule file, so both have the same rules. */
async function readTiming(
  { invocation, world }: CommandContext,
  fallbackZone: string,
): Promise<ScheduleDefinition> {
  if (!["cron", "every", "at"].some((flag) => invocation.isGiven(flag))) {
    throw new UsageError("one of --cron, --every and --at is required", "--cron '15 2 * * *'");
  }
  const zone = invocation.text("timezone") ?? fallbackZone;
  const fields = FLAG_FIELDS.flatMap(([field, { options }]) => {
    const text = invocation.text(flagName(field));
    if (text === null) return [];
    if (field === "at") return [[field, futureTime(text, world.now(), zone)]];
    return [[field, options && /^\d+$/.test(text) ? Number(text) : text]];
  });
  const document = { ...Object.fromEntries(fields), timezone: zone, run: "true" };
  const { parseSchedule } = await import("../../engine/schedules/documents/schedule-document.ts");
  return orReject(parseSchedule(invocation.first(), document));
}

/** An invalid time or an unknown zone is reported with the other fields. */
function futureTime(text: string, now: number, timezone: string): string {
  const time = orNull(() => parseTime(text, { now, timezone, isFuture: true }));
  return time?.ok ? time.value.text : text;
}
