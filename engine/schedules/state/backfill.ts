import {
  BACKFILL_NEEDS_LEVEL,
  PIPELINES_LEVEL,
  SUCCESS_LEVEL,
  V1_LEVEL,
} from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import {
  choice,
  flag,
  group,
  later,
  list,
  number,
  omittable,
  optional,
  type RecordOf,
  text,
  word,
} from "../../state/store/record-fields.ts";
import { recordKind } from "../../state/store/record-kind.ts";
import type { Timing } from "../model/schedule.ts";
import { WHEN_FIELD } from "./schedule.ts";

/** What a backfill was asked to do. It keeps its own timing, because the schedule's may change. */
export type BackfillPlan = Timing & {
  /** Chosen by the client; the idempotency key. */
  readonly backfillId: string;
  /** The first and the last scheduled time. */
  readonly from: UnixMillis;
  readonly to: UnixMillis;
  readonly total: number;
  readonly maxParallel: number;
  /** Also runs the times that have already succeeded. */
  readonly rerun: boolean;
  /** If one is set, the latest run of each time is rerun from that step, or that step alone. */
  readonly fromStep: string;
  readonly onlyStep: string;
  readonly exceptions?: BackfillExceptions | undefined;
  /** Each time waits for its needed runs, and the backfill stops if one fails. */
  readonly obeysNeeds?: boolean | undefined;
};

/** A need without a success for one time. `isComing`: its run is under way or queued. */
export type LackingNeed = { readonly name: string; readonly isComing: boolean };

/** The times that are skipped although they have no success, or run although they have one. */
export type BackfillExceptions = Readonly<Record<"skipped" | "repeated", readonly number[]>>;

export const WHOLE_RUNS = { fromStep: "", onlyStep: "" } as const;

export const rerunsSteps = ({
  fromStep,
  onlyStep,
}: Pick<BackfillPlan, "fromStep" | "onlyStep">): boolean => fromStep !== "" || onlyStep !== "";

/** The latest backfill of a schedule. It has a cursor, so its size does not depend on the range. */
export type Backfill = BackfillPlan & RecordOf<typeof FIELDS>;

const FIELDS = {
  /** The name of the schedule. */
  id: text(),
  backfillId: text(),
  when: WHEN_FIELD,
  timezone: word(),
  startsAt: number<UnixMillis>(),
  from: number<UnixMillis>(),
  to: number<UnixMillis>(),
  total: number(),
  maxParallel: number(),
  rerun: flag(),
  /** The owner of the schedule when the backfill started. */
  principal: word(),
  /** `failed`: a run did not succeed. `stopped`: no more runs can be submitted. */
  state: choice({ running: 0, completed: 1, failed: 2, cancelled: 3, stopped: 4 }),
  /** The next time to start or skip. Null after the last one. */
  nextAt: optional<UnixMillis>(),
  /** The runs whose results have not been counted yet. */
  running: list(group({ at: number<UnixMillis>(), runId: text() })),
  completed: number(),
  failed: number(),
  skipped: number(),
  /** Why the next run was rejected, or empty. */
  detail: text(),
  fromStep: later<string>(V1_LEVEL, "", text()),
  onlyStep: later<string>(V1_LEVEL, "", text()),
  /** How many of the completed runs had nothing to do, and how many others held the cursor. */
  empty: omittable(SUCCESS_LEVEL, number()),
  held: omittable(SUCCESS_LEVEL, number()),
  exceptions: omittable(
    SUCCESS_LEVEL,
    group<BackfillExceptions>({ skipped: list(number()), repeated: list(number()) }),
  ),
  obeysNeeds: omittable(BACKFILL_NEEDS_LEVEL, flag()),
};

export const BACKFILL = recordKind<Backfill>({
  name: "backfill",
  number: 45,
  level: PIPELINES_LEVEL,
  deletion: "by-command",
  // The old cluster may have run more of its times after the snapshot.
  isRestored: false,
  fields: FIELDS,
});
