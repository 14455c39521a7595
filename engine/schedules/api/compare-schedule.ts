import type { PutScheduleResponse } from "../../../proto/gen/nl/v1/schedules.ts";
import { JobSpec as SpecMessage } from "../../../proto/gen/nl/v1/spec.ts";
import { comparable, onlyLacksLabel } from "../../api/legacy/caller-label.ts";
import { isMapping } from "../../lib/collections/is-mapping.ts";
import { joinCron } from "../../lib/time/cron-list.ts";
import { withoutRestriction } from "../../model/jobs/restricted.ts";
import { definitionOf } from "../../records/definition.ts";
import { sourceFields } from "../../records/schedule-definition.ts";
import type { SourceRecord } from "../../records/schedule-record.ts";
import { isSameWork } from "../../state/access/is-same-work.ts";
import { type Mark, markOf, strongestMark } from "../../state/access/restricted-spec.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { changedOptions } from "../model/schedule-options.ts";
import { changedTriggers } from "../model/triggers.ts";
import { declaredTiming, hasOutdatedTimes } from "../state/needs-graph.ts";
import { optionsOf, type PutSchedule } from "../state/put-schedule.ts";
import { SCHEDULE, type Schedule, type ScheduledJob } from "../state/schedule.ts";

/** What the command would change. `author` owns the schedule afterwards. */
export function compareSchedule(
  view: ClusterView,
  body: PutSchedule,
  author: string,
): Pick<PutScheduleResponse, "change" | "fields"> {
  const known = view.records(SCHEDULE).get(body.name);
  if (known === undefined) return { change: "created", fields: [] };
  const fields = [...differences(known, body)];
  if (fields.length === 0 && known.principal === author && isLifted(known.jobs, body.order.jobs))
    fields.push("role");
  if (known.parameters !== body.parameters) fields.push("parameters");
  // A placeholder can move without changing the jobs that the defaults produce.
  if (fields.length === 0 && !isSameSource(known.source, body.source)) fields.push("jobs");
  if (hasOutdatedTimes(view, known)) fields.push("times");
  if ((body.project ?? known.project) !== known.project) fields.unshift("project");
  if (body.takeOver) fields.unshift("owner");
  return { change: fields.length > 0 ? "changed" : "same", fields };
}

/** Its owner lifts a mark by setting it again with a credential that gets a weaker one. */
function isLifted(known: readonly ScheduledJob[], wanted: readonly ScheduledJob[]): boolean {
  const before = markIn(known);
  if (before === "none") return false;
  const after = markIn(wanted);
  return strongestMark([before, after]) !== after;
}

const markIn = (jobs: readonly ScheduledJob[]): Mark =>
  strongestMark(jobs.map(({ spec }) => markOf(spec)));

function isSameSource(known = "", wanted = ""): boolean {
  if (known === wanted) return true;
  if (known === "" || wanted === "") return false;
  return (
    exportedSource(known) === exportedSource(wanted) ||
    onlyLacksLabel(known, wanted, exportedSource)
  );
}

/** An export writes 3.10 as a string, which means the same. */
function exportedSource(text: string): string {
  // Every source has been validated.
  const source = JSON.parse(text, withSortedVariables) as SourceRecord;
  return JSON.stringify([sourceFields(source), source.templates]);
}

/** A job with `here` gets its variables in the order of the shell that applies it. */
const withSortedVariables = (key: string, value: unknown): unknown =>
  key === "env" && isMapping(value)
    ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
    : value;

type Times = Pick<Schedule, "when" | "timezone">;

export const isSameTime = (one: Times, other: Times): boolean =>
  one.timezone === other.timezone && timingText(one.when) === timingText(other.when);

/** A program can send a cron expression with other spaces than a file gives it. */
const timingText = (when: Schedule["when"]): string =>
  when.kind === "cron" ? joinCron([when.cron]) : Object.values(when).join(" ");

/** The names of the fields that differ, as they are written in a schedule file. */
function differences(known: Schedule, body: PutSchedule): readonly string[] {
  const { order, paused } = body;
  const { when, timezone } = declaredTiming(known);
  // Most of an applied set is unchanged, and is compared without decoding its jobs.
  const hasSameJobs = areSameJobs(known.jobs, order.jobs);
  const isOther: Readonly<Record<string, boolean>> = {
    [order.when.kind === "none" ? when.kind : order.when.kind]:
      timingText(when) !== timingText(order.when),
    timezone: timezone !== order.timezone,
    ...Object.fromEntries(changedOptions(known, optionsOf(body)).map(({ path }) => [path, true])),
    paused: paused !== null && known.paused !== paused,
    timeout: !hasSameJobs && timeoutOf(known.jobs) !== timeoutOf(order.jobs),
  };
  const names = new Set(hasSameJobs ? [] : [...known.jobs, ...order.jobs].map(({ name }) => name));
  const specOf = (jobs: readonly ScheduledJob[], name: string): SpecMessage | undefined => {
    const spec = jobs.find((job) => job.name === name)?.spec;
    return spec && { ...SpecMessage.decode(spec), flowTimeoutMillis: 0 };
  };
  return [
    ...Object.keys(isOther).filter((field) => isOther[field]),
    ...changedTriggers(known, order),
    ...[...names].flatMap((name) => {
      const [before, after] = [specOf(known.jobs, name), specOf(order.jobs, name)];
      const section = (after ?? before)?.isFinally ? "finally" : "jobs";
      return jobDifferences(before, after).map((field) => [section, name, ...field].join("."));
    }),
  ];
}

const areSameJobs = (one: readonly ScheduledJob[], other: readonly ScheduledJob[]): boolean =>
  one.length === other.length &&
  one.every(({ name, spec }, at) => name === other[at]?.name && isSameWork(spec, other[at].spec));

/** Each job has the timeout of the whole run. */
const timeoutOf = ([job]: readonly ScheduledJob[]): number =>
  job === undefined ? 0 : SpecMessage.decode(job.spec).flowTimeoutMillis;

/** A difference without a field name applies to the whole job. */
function jobDifferences(
  known: SpecMessage | undefined,
  given: SpecMessage | undefined,
): readonly (readonly string[])[] {
  if (known === undefined || given === undefined) return [[]];
  const wanted = comparable(given, known);
  if (isSameWork(SpecMessage.encode(known).finish(), SpecMessage.encode(wanted).finish()))
    return [];
  const [before, after] = [known, wanted].map((spec) => definitionOf(withoutRestriction(spec)));
  const fields = new Set([...Object.keys(before ?? {}), ...Object.keys(after ?? {})]);
  const isOther = (field: string): boolean =>
    JSON.stringify(before?.[field]) !== JSON.stringify(after?.[field]);
  const others = [...fields].filter(isOther).map((field) => [field]);
  return others.length > 0 ? others : [[]];
}
