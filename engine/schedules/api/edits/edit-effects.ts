import type { RunEffect } from "../../../../proto/gen/nl/v1/schedules.ts";
import { warningTexts } from "../../../documents/checks.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import { specifiesLimit } from "../../../model/node/limit-enforcement.ts";
import { unenforcedMemory } from "../../../scheduler/unenforced-memory.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import type { NamedSpec } from "../../../state/flows/bind-flow.ts";
import { pickTriggers } from "../../model/triggers.ts";
import { withdrawnTimes } from "../../scheduler/stranded-jobs.ts";
import { BACKFILL } from "../../state/backfill.ts";
import { allHeirs, outdatedHeirs } from "../../state/needs-graph.ts";
import type { PutSchedule } from "../../state/put-schedule.ts";
import { unfinishedTimes } from "../../state/retention/last-runs.ts";
import { definitionVersion } from "../../state/runs/definition-version.ts";
import { SCHEDULE, type Schedule } from "../../state/schedule.ts";
import { exceptedMonths, shortKeep } from "./calendar-warnings.ts";
import { remainingValue, returningValue, unrevertedValue } from "./carry-effects.ts";
import { dependentEffects, strandedByRemoval } from "./dependent-effects.ts";
import { keepEffects, keepEffectsOfRemoval } from "./keep-effects.ts";
import { ownerEffects } from "./owner-effects.ts";
import { type Edit, effectOn } from "./run-effect.ts";
import { type Effects, timeEffects, timesOfRemoval } from "./time-effects.ts";
import { placementEffects, strandedRun, strandedRunOfRemoved } from "./unplaceable-jobs.ts";
import { waitingEffects } from "./waiting-effects.ts";

type Request = {
  readonly body: PutSchedule;
  /** The owner after the change. */
  readonly principal: string;
  readonly now: UnixMillis;
  /** For a dry run: the schedules that are put or removed first. */
  readonly planned: ReadonlySet<string>;
  /** The jobs of the command, if the caller has decoded them. */
  readonly specs?: readonly NamedSpec[];
  /** The command equals the stored schedule. */
  readonly isSame?: boolean;
};

/** What a command does to runs. A dry run and the change itself both call it (ADR-0083). */
export function editEffects(view: ClusterView, request: Request): Required<Effects> {
  const { body, principal, now, planned } = request;
  const mayLimitMemory = request.specs?.some(({ spec }) => specifiesLimit(spec, "memory")) ?? true;
  const unplaceable = [
    ...placementEffects(view, body, principal),
    ...(mayLimitMemory ? unlimitedMemory(view, body, principal) : []),
  ];
  const before = view.records(SCHEDULE).get(body.name);
  const wanted = { ...body.order, id: body.name, principal };
  const ofOwner = ownerEffects(view, wanted, before);
  const carried = returningValue(view, wanted, before);
  if (before === undefined) {
    const created = { before, after: newCalendar(view, body), now };
    const passed = timesOfRemoval(view, { ...created.after, principal }, now);
    const warnings = [
      ...passed,
      ...strandedRunOfRemoved(view, body, principal),
      ...exceptedMonths(created, []),
      ...shortKeep(created),
    ];
    return { dropped: [], effects: [...warnings, ...carried, ...ofOwner, ...unplaceable] };
  }
  const paused = before.paused && body.paused === null ? [staysPaused(before)] : [];
  if (request.isSame) {
    // Only these describe the present state. The others compare two definitions.
    const same = { view, now, before, after: before };
    const waiting = [...waitingEffects(same), ...dependentEffects(same), ...strandedRun(same)];
    return { dropped: [], effects: [...waiting, ...paused, ...ofOwner, ...unplaceable] };
  }
  const edit = { view, now, before, after: scheduleAfter(view, before, request) };
  const { keepRuns, keepMillis } = body.order;
  const kept = { ...edit.after, keepRuns, keepMillis };
  const times = timeEffects([edit, ...heirEdits(edit, planned)]);
  const ofTimes = times.flatMap(({ effects }) => effects);
  const dropped = ofTimes.flatMap(({ kind, instants }) => (kind === "dropped" ? instants : []));
  return {
    dropped: times.flatMap(({ dropped = [] }) => dropped),
    effects: [
      ...ofTimes,
      ...exceptedMonths(edit, dropped),
      ...shortKeep({ ...edit, after: kept }),
      ...waitingEffects(edit),
      ...dependentEffects(edit),
      ...leftRunning(edit),
      ...strandedRun(edit),
      ...keepEffects({ ...edit, after: kept }),
      ...paused,
      ...carried,
      ...unrevertedValue(edit),
      ...ofOwner,
      ...unplaceable,
    ],
  };
}

export function removalEffects(view: ClusterView, of: Schedule): RunEffect[] {
  const instants = [...of.waiting, ...(of.blocked ?? []).map(({ at }) => at)];
  return [
    ...effectOn({ of, instants }, "dropped", "will stop waiting, and be dropped"),
    ...endedBackfill(view, of),
    ...effectOn(
      unfinishedRuns(view, of),
      "running",
      "will keep running, and can overlap runs under another name",
    ),
    ...keepEffectsOfRemoval(view, of),
    ...remainingValue(view, of),
    ...strandedByRemoval(view, of),
  ];
}

function unlimitedMemory(view: ClusterView, put: PutSchedule, principal: string): RunEffect[] {
  const warning = unenforcedMemory(view, put.order.jobs, principal);
  if (warning === undefined) return [];
  const sentence = `schedule ${put.name}: ${warning}`;
  const messages = warningTexts([{ name: "unenforced-memory", sentence }], put.order);
  return messages.map((message) => ({ kind: "memory", schedule: put.name, instants: [], message }));
}

function endedBackfill(view: ClusterView, { id }: Schedule): RunEffect[] {
  const backfill = view.records(BACKFILL).get(id);
  if (backfill?.state !== "running" || backfill.nextAt === null) return [];
  const { nextAt, total, completed, failed, skipped, running } = backfill;
  const count = total - completed - failed - skipped - running.length;
  return effectOn(
    { of: backfill, instants: [nextAt], count },
    "dropped",
    "will not start: the removal ends the backfill, and an undo does not resume it",
  );
}

function newCalendar(view: ClusterView, { name, order }: PutSchedule) {
  const first = order.when.kind === "none" ? order.needs?.[0] : undefined;
  const { when, timezone, startsAt } = view.records(SCHEDULE).get(first ?? "") ?? order;
  return { ...order, id: name, when, timezone, startsAt };
}

function scheduleAfter(view: ClusterView, before: Schedule, request: Request): Schedule {
  const { body, principal, now } = request;
  const { order, nextAt, mayUseAll, source = "" } = body;
  const paused = body.paused ?? before.paused;
  const own = { ...before, ...order, ...pickTriggers(order), source, paused, principal, mayUseAll };
  const first = order.when.kind === "none" ? order.needs?.[0] : undefined;
  if (first === undefined) return { ...own, nextAt, inheritsTimes: false };
  // In a dry run that schedule may not exist yet. It is taken to be the old one, renamed.
  const timing = view.records(SCHEDULE).get(first) ?? { ...before, startsAt: now };
  return withTimesOf(own, timing);
}

const withTimesOf = (heir: Schedule, { when, timezone, startsAt }: Schedule): Schedule => ({
  ...heir,
  when,
  timezone,
  startsAt,
  inheritsTimes: true,
});

function heirEdits(edit: Edit, planned: Request["planned"]): readonly Edit[] {
  if (outdatedHeirs(edit.view, edit.after).length === 0) return [];
  const sources = new Set([edit.after.id]);
  return allHeirs(edit.view, edit.after).flatMap((before) => {
    if (planned.has(before.id) || !sources.has(before.needs?.[0] ?? "")) return [];
    sources.add(before.id);
    return { ...edit, before, after: withTimesOf(before, edit.after) };
  });
}

function leftRunning({ view, before, after }: Edit): readonly RunEffect[] {
  const how = [
    before.principal !== after.principal && "for the previous owner",
    definitionVersion(before) !== definitionVersion(after) && "with the previous definition",
    after.paused && !before.paused && "during the pause",
  ].find(Boolean);
  if (!how) return [];
  const withdrawn = withdrawnTimes(view, after);
  const instants = [...unfinishedTimes(view, before)].filter((at) => !withdrawn.includes(at));
  return effectOn({ of: before, instants }, "running", `will keep running ${how}`);
}

const unfinishedRuns = (view: ClusterView, of: Schedule) => ({
  of,
  instants: [...unfinishedTimes(view, of)],
});

const staysPaused = ({ id }: Schedule): RunEffect => ({
  kind: "paused",
  schedule: id,
  instants: [],
  message: `schedule ${id} stays paused; set paused: false, or run nl schedule resume ${id}`,
});
