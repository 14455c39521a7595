import type { RunEffect } from "../../../../proto/gen/nl/v1/schedules.ts";
import { ownerName } from "../../../api/access/as-owner.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { needObstacle } from "../../state/may-need.ts";
import { dependents, heirs, isSameTiming } from "../../state/needs-graph.ts";
import type { Schedule } from "../../state/schedule.ts";
import type { Edit } from "./run-effect.ts";

/** The dependents of other owners cannot block an edit, so it names them. */
export const dependentEffects = (edit: Edit): readonly RunEffect[] => [
  ...strandedByEdit(edit),
  ...retimedColleagues(edit),
];

export const strandedByRemoval = (view: ClusterView, removed: Schedule): readonly RunEffect[] =>
  dependents(view, removed)
    .filter(({ principal }) => principal !== removed.principal)
    .map((one) => held(one, `${withOwner(one)} needs ${removed.id}, so its runs will wait`));

function strandedByEdit({ view, before, after }: Edit): readonly RunEffect[] {
  return dependents(view, before).flatMap((one) => {
    const obstacle = needObstacle(view, one, after);
    if (obstacle === null) return [];
    const message =
      one.principal === before.principal
        ? `the runs of ${one.id} will wait until it has the same owner as ${before.id}; take it over too`
        : `${withOwner(one)} needs ${before.id}, and its runs will wait because ${obstacle.cause}`;
    return held(one, message);
  });
}

function retimedColleagues({ view, before, after }: Edit): readonly RunEffect[] {
  if (isSameTiming(before, after)) return [];
  const outcome =
    after.when.kind === "none" ? "will keep the former ones" : "will get the new ones";
  return heirs(view, after)
    .filter(({ principal }) => principal !== after.principal)
    .map((heir) => ({
      kind: "shared",
      schedule: heir.id,
      instants: [],
      message: `${withOwner(heir)} takes its times from ${after.id}, and ${outcome}`,
    }));
}

const withOwner = (schedule: Schedule): string =>
  `schedule ${schedule.id} of ${ownerName(schedule)}`;

const held = ({ id, blocked = [] }: Schedule, message: string): RunEffect => ({
  kind: "held",
  schedule: id,
  instants: blocked.map(({ at }) => at),
  message,
});
