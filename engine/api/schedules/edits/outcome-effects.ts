import type { RunEffect } from "../../../../proto/gen/nl/v1/schedules.ts";
import {
  isPoll,
  mayBeEmptyAmong,
  outcomeWarnings,
  quietNeedWarnings,
} from "../../../documents/schedules/outcome-warnings.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { optionsOf, type PutSchedule } from "../../../state/schedules/put-schedule.ts";
import { SCHEDULE, type ScheduledJob } from "../../../state/schedules/schedule.ts";
import { scheduledSpecs } from "../../../state/schedules/start-run.ts";

/** By the list of a stored schedule, so that a request does not decode the steps of all its needs. */
const HAS_POLL = new WeakMap<readonly ScheduledJob[], boolean>();

/**
 * The warnings about a definition. If it gains its first poll, it also becomes a quiet need of its
 * dependents. Their steps are not read.
 */
export function outcomeEffects(view: ClusterView, body: PutSchedule): RunEffect[] {
  const schedules = view.records(SCHEDULE);
  const { name, order } = body;
  const wanted = { ...order, ...optionsOf(body), name, jobs: scheduledSpecs(order.jobs) };
  const mayBeEmpty = mayBeEmptyAmong((id) => {
    const stored = schedules.get(id);
    return stored && { needs: stored.needs, hasPoll: hasPoll(stored.jobs) };
  });
  const isNewPoll = HAS_POLL.getOrInsert(order.jobs, wanted.jobs.some(isPoll)) && !mayBeEmpty(name);
  const dependents = isNewPoll
    ? [...schedules.values()].filter(({ needs }) => needs?.includes(name))
    : [];
  return [
    ...effectsOn(name, outcomeWarnings(wanted, mayBeEmpty)),
    ...dependents.flatMap((one) =>
      effectsOn(
        one.id,
        quietNeedWarnings({ ...one, name: one.id }, (id) => id === name || mayBeEmpty(id)),
      ),
    ),
  ];
}

const hasPoll = (jobs: readonly ScheduledJob[]): boolean =>
  HAS_POLL.getOrInsertComputed(jobs, () => scheduledSpecs(jobs).some(isPoll));

const effectsOn = (schedule: string, messages: readonly string[]): RunEffect[] =>
  messages.map((message) => ({ kind: "outcome", schedule, instants: [], message }));
