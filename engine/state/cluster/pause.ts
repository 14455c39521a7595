import { MAINTENANCE_LEVEL, MISS_CAUSE_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../cluster-state.ts";
import type { Fact } from "../fact.ts";
import {
  group,
  list,
  number,
  omittable,
  optional,
  type RecordOf,
  text,
  word,
} from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** A time in which the cluster starts no attempt (ADR-0073). */
export type Pause = RecordOf<typeof FIELDS>;

const FIELDS = {
  startedAt: number<UnixMillis>(),
  /** Null while it lasts. */
  endedAt: optional<UnixMillis>(),
  principal: word(),
  message: text(),
};

const RECORD_FIELDS = {
  id: word(),
  pauses: list(group<Pause>(FIELDS)),
  /** The end of the last pause by the servers' clocks, which schedules follow. */
  resumedOnClocks: omittable(MISS_CAUSE_LEVEL, number()),
};

/** The id of the only record. */
export const CLUSTER = "cluster";

/** The latest pauses, oldest first. Timeouts need those that have ended. */
export const PAUSES = recordKind<RecordOf<typeof RECORD_FIELDS>>({
  name: "pauses",
  number: 173,
  level: MAINTENANCE_LEVEL,
  deletion: "never",
  isRestored: true,
  fields: RECORD_FIELDS,
});

export const pausesOf = (view: ClusterView): readonly Pause[] =>
  view.records(PAUSES).get(CLUSTER)?.pauses ?? [];

/** Undefined unless the cluster is paused. */
export function currentPause(view: ClusterView): Pause | undefined {
  const last = pausesOf(view).at(-1);
  return last?.endedAt === null ? last : undefined;
}

/** How much of the time from `since` to `until` the cluster was paused. */
export function pausedMillis(view: ClusterView, since: number, until: number): number {
  return pausesOf(view).reduce(
    (sum, { startedAt, endedAt }) =>
      sum + Math.max(0, Math.min(endedAt ?? until, until) - Math.max(startedAt, since)),
    0,
  );
}

/** The time from `since` to `now` that counts toward timeouts and alerts. */
export const activeMillis = (view: ClusterView, since: number, now: number): number =>
  now - since - pausedMillis(view, since, now);

export const changesPause = (fact: Fact): boolean =>
  fact.kind === "record-changed" && fact.recordKind === PAUSES.name;
