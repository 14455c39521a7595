import type { Client } from "../../engine/client/client.ts";
import { ERROR_CODES, type NlError } from "../../engine/model/error-code.ts";
import { scheduleRecord } from "../../engine/records/schedule-record.ts";
import { parseSchedule } from "../../engine/schedules/documents-parser.ts";
import { asFailure, nlFailure, orFail } from "../cli/nl-failure.ts";
import { rejection } from "../jobs/submit/spec-values.ts";
import type { Fields } from "../schedules/crontab/read-crontab.ts";
import { type Adoption, type AppliedLine, crontabProject } from "./adoption.ts";
import { type ClusterSchedules, leftSchedules, readSchedules } from "./crontab-schedules.ts";
import type { CrontabText } from "./crontab-text.ts";
import { type EntryLine, entryLines } from "./entry-lines.ts";
import { nameLines } from "./line-names.ts";
import { mergeEdit } from "./merge-edit.ts";
import { commentedPrefixes } from "./prefix.ts";
import { startFields } from "./start-script.ts";
import { alarmName } from "./stopped-sync.ts";

export type Applied = {
  readonly lines: Adoption["lines"];
  /** By the name of the schedule: why its line was not applied. */
  readonly problems: ReadonlyMap<string, string>;
  readonly removed: readonly string[];
  /** Why a schedule without a line still exists. */
  readonly unremoved: ReadonlyMap<string, string>;
  /** The schedules that were missing although their lines had been applied. */
  readonly recreated: readonly string[];
  /** The schedules that need a line that is commented out. Its empty runs skip them without an alert. */
  readonly dependents: readonly { readonly name: string; readonly need: string }[];
};

type Applying = {
  readonly client: Client;
  readonly directory: string;
  readonly adoption: Adoption;
};

type Version = Pick<AppliedLine, "fields" | "updatedAt">;

/** Makes the crontab's project have a schedule for each line with a prefix, and no other. */
export async function applyLines(text: CrontabText, applying: Applying): Promise<Applied> {
  const { client, directory, adoption } = applying;
  const stored = await readSchedules(client);
  const named = nameLines(entryLines(text, adoption.measurement), adoption.lines, stored.foreign);
  const commented = commentedPrefixes(text);
  // The check skips the times of a line that is commented out, so its pause and fields can stay.
  const resting = Object.entries(adoption.lines).filter(
    ([name, { prefix }]) => !named.has(name) && stored.own.has(name) && commented.includes(prefix),
  );
  const kept = new Map<string, unknown>([...named, ...resting]);
  const lines = new Map<string, AppliedLine>();
  const problems = new Map<string, string>();
  const recreated: string[] = [];
  const unremoved = new Map<string, string>();
  const left = leftSchedules(stored, kept);
  for (const name of left) {
    const problem = await problemOf(async () => orFail(await client.removeSchedule(name)));
    if (problem !== null) unremoved.set(name, problem);
  }
  for (const [name, line] of named) {
    const before = Object.hasOwn(adoption.lines, name) ? adoption.lines[name] : undefined;
    const keep = ({ fields, updatedAt }: Version): unknown =>
      lines.set(name, { prefix: line.prefix ?? "", text: line.text, fields, updatedAt });
    if (before !== undefined && !line.mayRunInCron) keep(before);
    const problem = await problemOf(async () => {
      const after = lineFields(line, { name, directory });
      keep(await putLine(client, name, { before, after, stored }));
      if (before !== undefined && !stored.own.has(name)) recreated.push(name);
    });
    if (problem !== null) problems.set(name, problem);
  }
  const dependents = dependentsOf(new Set(resting.map(([name]) => name)), stored);
  // An earlier call may have been cut off after a removal.
  const removed = [...new Set([...left, ...Object.keys(adoption.lines)])].filter(
    (name) =>
      !(kept.has(name) || unremoved.has(name) || stored.foreign.has(name) || name === alarmName()),
  );
  // They come last, so that an edited copy is matched with its own schedule.
  return {
    lines: Object.fromEntries([...lines, ...resting]),
    problems,
    removed,
    unremoved,
    recreated,
    dependents,
  };
}

const dependentsOf = (
  names: ReadonlySet<string>,
  { all }: ClusterSchedules,
): Applied["dependents"] =>
  all
    .filter(({ name, isPaused }) => !isPaused && !names.has(name))
    .flatMap(({ name, needs = [] }) =>
      needs.filter((need) => names.has(need)).map((need) => ({ name, need })),
    );

/** Throws if nl cannot run the line. */
function lineFields(
  line: EntryLine,
  { name, directory }: { readonly name: string; readonly directory: string },
): Fields {
  const fields = line.translate();
  if (!fields.ok) throw nlFailure("invalid_spec", fields.error);
  // Many lines exit with 1 whenever all is well, such as those that end in `grep -v`.
  const alert = !line.isOld && { alert: { failing: true } };
  return { ...fields.value, ...startFields(directory, name), ...alert };
}

/** Whether the cluster has given no answer, so that the request may succeed later. */
export const isOutage = ({ code }: NlError): boolean =>
  ERROR_CODES[code].exit === ERROR_CODES.unreachable.exit ||
  code === "draining" ||
  code === "overloaded";

async function problemOf(work: () => Promise<unknown>): Promise<string | null> {
  try {
    await work();
    return null;
  } catch (cause) {
    const { error } = asFailure(cause);
    if (isOutage(error)) throw cause;
    return error.hint === "" ? error.message : `${error.message}; ${error.hint}`;
  }
}

async function putLine(
  client: Client,
  name: string,
  change: { before: Version | undefined; after: Fields; stored: ClusterSchedules },
): Promise<Version> {
  const { before, after, stored } = change;
  if (stored.foreign.has(name)) {
    const hint = "delete the line, or change the name in its prefix";
    throw nlFailure("wrong_state", "its schedule now belongs to another project or user", hint);
  }
  const own = stored.own.get(name);
  const known = before && (own?.updatedAt ?? 0) >= before.updatedAt ? before : undefined;
  if (own && known && Bun.deepEquals(known.fields, after)) return known;
  const fields = own ? await merged(client, name, { before: known?.fields, after }) : after;
  const parsed = parseSchedule(name, fields);
  if (!parsed.ok) throw rejection(parsed.error);
  orFail(await client.putSchedule({ ...parsed.value, project: crontabProject() }, false));
  const { schedule } = orFail(await client.getSchedule(name));
  return { fields: after, updatedAt: schedule?.updatedAt ?? 0 };
}

async function merged(
  client: Client,
  name: string,
  edit: Parameters<typeof mergeEdit>[2],
): Promise<Fields> {
  const { schedule } = orFail(await client.getSchedule(name));
  const definition = schedule && scheduleRecord(schedule).definition;
  const fields = definition && mergeEdit(name, definition, edit);
  if (fields) return fields;
  const hint = `to start again from the line: nl schedule rm ${name}`;
  throw nlFailure("wrong_state", `its schedule no longer has the job ${name}`, hint);
}
