import type { Client, Schedule } from "../../../engine/client/client.ts";
import { specError } from "../../../engine/documents/jobs/spec-error.ts";
import { isMapping } from "../../../engine/lib/collections/is-mapping.ts";
import type { Values } from "../../../engine/model/job-fields/field.ts";
import { timingFields } from "../../../engine/records/schedule-definition.ts";
import { scheduleRecord } from "../../../engine/records/schedule-record.ts";
import type { ScheduleDefinition } from "../../../engine/schedules/model-definition.ts";
import {
  pickTriggers,
  whenFromWire,
  whenToWire,
} from "../../../engine/schedules/model-definition.ts";
import { fieldChanges } from "../../apply/field-changes.ts";
import { printSteps } from "../../apply/print-steps.ts";
import { orFail } from "../../cli/nl-failure.ts";
import type { CommandContext } from "../../cli/world.ts";
import { locateError } from "../../jobs/submit/locate-error.ts";
import { readDocument } from "../../jobs/submit/spec-file.ts";
import { zonedTime } from "../../print/zoned-time.ts";
import { userOf } from "../changes/earlier-definition.ts";
import { chooseZone } from "../choose-zone.ts";

/** The edit of a team's member. Her file has only the fields that the cluster lets her change. */

type Edit = { readonly name: string; readonly schedule: Schedule; readonly text: string };

const TIME_FIELDS = ["cron", "every", "at", "timezone", "except"];
const LISTED = "cron, every, at, timezone and except";

export const timesOnlyNote = (name: string, { principal }: Schedule): string =>
  `schedule ${name} belongs to ${userOf(principal)}, so you can change only ${LISTED}`;

/** A schedule with times of its own also names UTC. */
export function timeFields(schedule: Schedule): Values {
  const { definition } = schedule;
  const hasTimes = definition !== undefined && whenFromWire(definition).kind !== "none";
  const fields: Values = {
    ...timingFields(scheduleRecord(schedule)),
    ...(hasTimes && { timezone: definition.timezone }),
  };
  return Object.fromEntries(
    TIME_FIELDS.filter((field) => field in fields).map((field) => [field, fields[field]]),
  );
}

/** A dry run with the present times fails for any caller who could not change them. */
export async function requireTimesRight(
  client: Client,
  name: string,
  { definition }: Schedule,
): Promise<void> {
  const { cron = "", everyMillis = 0, at = 0, timezone = "", triggers } = definition ?? {};
  const times = { cron, everyMillis, at, timezone, except: triggers?.except ?? [] };
  orFail(await client.setScheduleTimes({ name, ...times, dryRun: true }));
}

export async function saveTimes(client: Client, edit: Edit, io: CommandContext): Promise<void> {
  const { name, schedule } = edit;
  const { when, timezone, except = [] } = await readTimes(client, edit, io);
  const request = { name, ...whenToWire(when), timezone, except: [...except], dryRun: false };
  const { fields, nextAt, effects } = orFail(await client.setScheduleTimes(request));
  const after = orFail(await client.getSchedule(name)).schedule ?? schedule;
  const next = nextAt === 0 ? "no scheduled time" : `next ${zonedTime(nextAt, timezone)}`;
  const step = {
    kind: "schedule",
    name,
    change: fields.length === 0 ? "same" : "changed",
    fields,
    effects,
    note: after.definition?.paused ? "paused" : next,
    values: fieldChanges(timeFields(schedule), timeFields(after)),
    loses: [],
    isStored: true,
  } as const;
  printSteps([step], { ...io, withValues: true });
}

/** The fields are read as those of a schedule file, so both have the same rules. */
async function readTimes(
  client: Client,
  { name, schedule, text }: Edit,
  { world }: CommandContext,
): Promise<ScheduleDefinition> {
  const where = `${name}.yaml`;
  const document = await readDocument(text, where);
  const reject = (error: ReturnType<typeof specError>) =>
    locateError(document, [], { where, error });
  const { value } = document;
  if (!isMapping(value)) throw reject(specError("", "must be a mapping", 'cron: "15 2 * * *"'));
  const other = Object.keys(value).find((field) => !TIME_FIELDS.includes(field));
  if (other !== undefined) {
    const message = `only ${userOf(schedule.principal)} can change this`;
    throw reject(specError(other, message, `remove it: you can set ${LISTED}`));
  }
  const { parseSchedule } = await import("../../../engine/schedules/documents-parser.ts");
  const stored = schedule.definition;
  const { needs, webhook } = pickTriggers(stored?.triggers);
  const parse = (times: Values): ScheduleDefinition => {
    const parsed = parseSchedule(name, { ...times, needs, webhook, run: "true" });
    if (!parsed.ok) throw reject(parsed.error);
    return parsed.value;
  };
  const written = parse(value);
  if ("timezone" in value || written.when.kind === "none") return written;
  const clusterZone = orFail(await client.getJobDefaults()).timezone;
  const choice = { schedule: written, at: value["at"], stored, clusterZone };
  return parse({
    ...value,
    timezone: await chooseZone({ ...choice, setting: "timezone:" }, world),
  });
}
