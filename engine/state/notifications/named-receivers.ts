import type { Notify } from "../../model/job-spec.ts";
import type { ClusterView } from "../cluster-state.ts";
import { nodeReceiver } from "../events/node-receiver.ts";
import { SCHEDULE, type Schedule } from "../schedules/schedule.ts";
import { scheduledSpecs } from "../schedules/start-run.ts";
import { DEFAULT_RECEIVERS } from "./default-receivers.ts";

type Target = Pick<Notify, "to" | "secret">;

/** Each status repeats the question, and decoding the specs is most of the work. */
const knownTargets = new WeakMap<Schedule["jobs"], readonly Notify[]>();

/** The receivers that an owner's schedules or settings name, and that will get further messages. */
export function namedReceivers(view: ClusterView, owner: string): readonly Target[] {
  const schedules = view
    .records(SCHEDULE)
    .values()
    .filter(({ principal }) => principal === owner)
    .toArray();
  // Nobody else can remove the default receivers of a user who has left.
  const defaults = schedules.length === 0 ? undefined : view.records(DEFAULT_RECEIVERS).get(owner);
  const ofNodes = nodeReceiver(view);
  return [
    ...(defaults?.receivers ?? []),
    ...(ofNodes?.principal === owner ? [ofNodes] : []),
    ...schedules.flatMap(targetsOf),
  ];
}

/**
 * Whether nobody has said where the schedule's failures go. `notify: none` says so, and `mailto`
 * reports as cron does.
 */
export function lacksReceiver(view: ClusterView, schedule: Schedule): boolean {
  if (view.records(DEFAULT_RECEIVERS).get(schedule.principal)?.receivers.length) return false;
  return scheduledSpecs(schedule.jobs).every(
    ({ spec }) => spec.mailto === "" && spec.notify.every(({ when }) => when === "success"),
  );
}

const targetsOf = ({ jobs }: Schedule): readonly Notify[] =>
  knownTargets.getOrInsertComputed(jobs, () =>
    scheduledSpecs(jobs).flatMap(({ spec }) => spec.notify),
  );
