import { ACCOUNT_MAIL_LEVEL } from "../../../model/feature-level.ts";
import type { JobSpec, Notify } from "../../../model/job-spec.ts";
import { machineName } from "../../../model/jobs/here.ts";
import { hasOwnMailRule } from "../../../model/notifications/account-mail.ts";
import { receiverName, withoutNone } from "../../../model/notifications/receiver.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { DEFAULT_RECEIVERS } from "../../../state/notifications/default-receivers.ts";
import { SCHEDULE, type Schedule } from "../schedule.ts";
import { scheduledSpecs } from "../start-run.ts";
import { mailNode } from "./account-mail.ts";

type Target = Pick<Notify, "to" | "secret">;

/** Each status repeats the question, and decoding the specs is most of the work. */
const knownTargets = new WeakMap<Schedule["jobs"], readonly Notify[]>();

/** The receivers that an owner's schedules name or use by default. They will get further messages. */
export function receiversOfSchedules(view: ClusterView, owner: string): readonly Target[] {
  const schedules = view
    .records(SCHEDULE)
    .values()
    .filter(({ principal }) => principal === owner)
    .toArray();
  // Nobody else can remove the default receivers of a user who has left.
  const defaults = schedules.length === 0 ? undefined : view.records(DEFAULT_RECEIVERS).get(owner);
  return [...(defaults?.receivers ?? []), ...schedules.flatMap(targetsOf)];
}

/** Who gets the schedule's failures, as its owner would name them. Null if the owner has chosen nobody. */
export function failureReceivers(
  view: ClusterView,
  schedule: Pick<Schedule, "principal" | "jobs">,
): readonly string[] | null {
  const defaults = view.records(DEFAULT_RECEIVERS).get(schedule.principal)?.receivers ?? [];
  const node = view.featureLevel >= ACCOUNT_MAIL_LEVEL && mailNode(view, schedule);
  const account = node ? [`your Unix account on ${machineName(node.labels)}, by email`] : [];
  const specs = scheduledSpecs(schedule.jobs).map(({ spec }) => spec);
  const ownOf = ({ notify }: JobSpec) => notify.filter(({ when }) => when !== "success");
  const names = specs.flatMap((spec) => {
    const own = ownOf(spec);
    const targets = own.length > 0 ? withoutNone(own) : defaults;
    const isOpen = own.length + defaults.length === 0 && !hasOwnMailRule(spec);
    const mailto = spec.mailto === "" ? [] : [`${spec.mailto}, if the job prints something`];
    return [...targets.map(({ to }) => receiverName(to)), ...mailto, ...(isOpen ? account : [])];
  });
  const isChosen = specs.every((spec) => ownOf(spec).length > 0 || hasOwnMailRule(spec));
  return names.length === 0 && isChosen ? null : [...new Set(names)];
}

const targetsOf = ({ jobs }: Schedule): readonly Notify[] =>
  knownTargets.getOrInsertComputed(jobs, () =>
    scheduledSpecs(jobs).flatMap(({ spec }) => spec.notify),
  );
