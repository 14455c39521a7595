import type { RunEffect } from "../../../../proto/gen/nl/v1/schedules.ts";
import { ownerName } from "../../../api/access/as-owner.ts";
import { isDirectory, isPerUser } from "../../../model/jobs/constraints.ts";
import { TEAM } from "../../../state/access/team.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { removedHistory } from "../../state/runs/run-history.ts";
import type { Schedule } from "../../state/schedule.ts";
import { scheduledSpecs } from "../../state/start-run.ts";

type Owned = Pick<Schedule, "id" | "principal" | "jobs" | "team">;

/** What the owner's settings take from a schedule. Its file does not show them. */
export const ownerEffects = (view: ClusterView, after: Owned, before?: Owned): RunEffect[] => [
  ...sharing(view, after, before),
  ...changedVolumes(view, after, before),
];

function sharing(view: ClusterView, after: Owned, before?: Owned): RunEffect[] {
  const { id, team, principal } = after;
  if (team === undefined) return [];
  const effect = (message: string) => [{ kind: "shared", schedule: id, instants: [], message }];
  if (!view.records(TEAM).has(team)) {
    return effect(
      `team ${team} does not exist, so schedule ${id} is shared with nobody until an administrator ` +
        `creates it: nl user invite NAME --team ${team}`,
    );
  }
  const keepsOwner = before?.principal === principal;
  if (keepsOwner && before.team === team) return [];
  const hasOtherRuns = before !== undefined || removedHistory(view, id, principal) !== undefined;
  const excluded = hasOtherRuns ? ", but not those of its earlier runs" : "";
  return effect(
    `the members of team ${team} can read the variables, receivers, output and files of schedule ${id}` +
      `${keepsOwner ? ", including its earlier runs" : excluded}, can change its times, and can run it as ${ownerName(after)}`,
  );
}

/** A per-user volume is another directory for another owner. */
function changedVolumes(view: ClusterView, after: Owned, before?: Owned): RunEffect[] {
  if (before === undefined || before.principal === after.principal) return [];
  const volumes = scheduledSpecs(after.jobs).flatMap(({ spec }) => spec.volumes);
  const names = new Set(volumes.filter((one) => !isDirectory(one)).map(({ source }) => source));
  return [...names].flatMap((name) => {
    const kinds = [...view.commonNodes.values()].flatMap(({ labels }) => {
      const perUser = isPerUser(labels, name);
      if (perUser === undefined) return [];
      return perUser ? "per-user" : "common";
    });
    if (kinds.length > 0 && kinds.every((kind) => kind === "common")) return [];
    const cause = kinds.includes("per-user")
      ? `volume ${name} is per user, so`
      : `if volume ${name} is per user,`;
    const message =
      `${cause} schedule ${after.id} will see the files of ${ownerName(after)} in it, not those of ` +
      `${ownerName(before)}; copy them before the next run: nl help teams`;
    return { kind: "volume", schedule: after.id, instants: [], message };
  });
}
