import { PIPELINES_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { Condition, NotifyWhen } from "../../model/job-spec.ts";
import {
  choice,
  type Field,
  flag,
  group,
  list,
  number,
  optional,
  type RecordOf,
  text,
} from "../store/record-fields.ts";

/**
 * A flow's graph and how far it has come. It is stored with the flow, because the job of a finished
 * step can be removed while other steps still depend on its outcome.
 */
export type FlowProgress = RecordOf<typeof FIELDS>;

export type Step = {
  readonly status: StepStatus;
  readonly allowFailure: boolean;
  readonly isFinally: boolean;
  /** The positions of the steps that it depends on, by condition. */
  readonly after: Readonly<Record<Condition, readonly number[]>>;
};

export type StepStatus =
  /** For other steps of the flow. */
  | "waiting"
  /** The flow no longer holds it back, and it has not finished. */
  | "released"
  | "completed"
  | "failed"
  | "cancelled"
  /** Skipped because it was not needed. */
  | "skipped"
  /** Skipped because of a failure, a cancellation or the timeout: it triggers `when: failure`. */
  | "upstream-failed";

const positions = list(number());

type StoredAfter = Readonly<Record<NotifyWhen, readonly number[]>>;

const storedAfter = group<StoredAfter>({ success: positions, failure: positions, any: positions });

/**
 * The released format has three lists and cannot be extended. A `not_failed` position is therefore
 * stored in `any`, with this offset, which is beyond the end of every flow.
 */
const NOT_FAILED_OFFSET = 1 << 16;

/** The usual case copies nothing, because a flow without `isIncremental` is hashed for each step. */
function toStored(after: Step["after"]): StoredAfter {
  if (after.not_failed.length === 0) return after;
  const shifted = after.not_failed.map((position) => position + NOT_FAILED_OFFSET);
  return { ...after, any: [...after.any, ...shifted] };
}

const NO_POSITIONS: readonly number[] = [];

/** Most lists are empty, and an array of its own would cost more than the rest of the step. */
const shared = (list: readonly number[]) => (list.length === 0 ? NO_POSITIONS : list);

const fromStored = ({ success, failure, any }: StoredAfter): Step["after"] => ({
  success: shared(success),
  failure: shared(failure),
  any: shared(any.filter((position) => position < NOT_FAILED_OFFSET)),
  not_failed: shared(
    any.flatMap((one) => (one < NOT_FAILED_OFFSET ? [] : one - NOT_FAILED_OFFSET)),
  ),
});

const after: Field<Step["after"]> = {
  write: (writer, value) => storedAfter.write(writer, toStored(value)),
  read: (reader) => fromStored(storedAfter.read(reader)),
  feed: (hasher, value) => storedAfter.feed(hasher, toStored(value)),
  since: null,
};

export const STATUS_NUMBERS: Readonly<Record<StepStatus, number>> = {
  waiting: 0,
  released: 1,
  completed: 2,
  failed: 3,
  cancelled: 4,
  skipped: 5,
  "upstream-failed": 6,
};

export const STEP_FIELD = group<Step>({
  status: choice(STATUS_NUMBERS),
  allowFailure: flag(),
  isFinally: flag(),
  after,
});

const FIELDS = {
  /** In the order of `Flow.jobs`: each step comes after its dependencies, and `finally` last. */
  steps: list(STEP_FIELD),
  /** The flow whose other steps a partial rerun keeps; empty = every step runs. */
  rerunOf: text(),
  /** When the flow times out; null = never. */
  deadline: optional<UnixMillis>(),
  timedOut: flag(),
  finishedAt: optional<UnixMillis>(),
};

const progress = group<FlowProgress>(FIELDS);

/** An absent value is neither written nor hashed. */
export const PROGRESS_FIELD: Field<FlowProgress | null> = {
  write: (writer, value) => (value === null ? undefined : progress.write(writer, value)),
  read: progress.read,
  feed: (hasher, value) => (value === null ? undefined : progress.feed(hasher, value)),
  since: { level: PIPELINES_LEVEL, absent: null },
};

export const isStepFinished = ({ status }: Pick<Step, "status">): boolean =>
  status !== "waiting" && status !== "released";

/** Whether the step triggers `when: failure`. */
export const isUnsuccessful = ({ status }: Pick<Step, "status">): boolean =>
  status === "failed" || status === "cancelled" || status === "upstream-failed";

export const stepDependencies = ({ after }: Step): readonly number[] => [
  ...after.success,
  ...after.failure,
  ...after.any,
  ...after.not_failed,
];
