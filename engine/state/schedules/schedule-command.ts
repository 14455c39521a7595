import type { Index, JobId, UnixMillis } from "../../model/ids.ts";
import { elementId } from "../flows/element-id.ts";
import type { ScheduleSpec } from "./schedule.ts";

export type ScheduleCommand =
  | {
      readonly kind: "put-schedule";
      readonly name: string;
      readonly order: ScheduleSpec;
      /** Null: as it was. */
      readonly paused: boolean | null;
      readonly nextAt: UnixMillis | null;
      /** An administrator's: they may have every secret, and take over what is of others. */
      readonly mayUseAll: boolean;
    }
  | { readonly kind: "remove-schedule"; readonly name: string; readonly mayChangeAny: boolean }
  | {
      readonly kind: "pause-schedule";
      readonly name: string;
      readonly paused: boolean;
      readonly mayChangeAny: boolean;
    }
  | FireSchedule;

/** One instant of a schedule is decided. The jobs and the next instant were chosen by the leader. */
export type FireSchedule = {
  readonly kind: "fire-schedule";
  readonly name: string;
  readonly revision: Index;
  /** It is due, it has waited for the jobs before it, or somebody has asked for it. */
  readonly cause: FireCause;
  readonly instant: UnixMillis;
  readonly nextAt: UnixMillis | null;
  /** The first instant that nobody could start in time, and that is given up. */
  readonly missedAt: UnixMillis | null;
  /** One for each job of the schedule; none: this instant is given up as well. */
  readonly jobIds: readonly JobId[];
  /** What they follow from (`firingIds`); of several it is the id of their flow. */
  readonly flowId: string;
  /** Of who asks. */
  readonly mayChangeAny: boolean;
};

/** The ids of the jobs that start together. */
export const firingIds = (id: JobId, count: number): readonly JobId[] =>
  count === 1 ? [id] : Array.from({ length: count }, (_, i) => elementId(id, i));

export type FireCause = "due" | "waiting" | "asked";

export type ScheduleRejection =
  | { readonly kind: "unknown-schedule"; readonly name: string }
  | { readonly kind: "not-your-schedule"; readonly name: string }
  | { readonly kind: "too-many-schedules"; readonly limit: number }
  /** The leader had planned this before somebody changed the schedule, or it is decided already. */
  | { readonly kind: "firing-outdated"; readonly name: string }
  | { readonly kind: "schedule-still-runs"; readonly name: string; readonly jobId: JobId };
