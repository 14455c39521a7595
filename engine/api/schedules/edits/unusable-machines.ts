import type { RunEffect } from "../../../../proto/gen/nl/v1/schedules.ts";
import { warningTexts } from "../../../documents/warnings.ts";
import { machineName } from "../../../model/here.ts";
import { type IdleNodes, idleNodes } from "../../../scheduler/unmet-demands.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import type { PutSchedule } from "../../../state/schedules/put-schedule.ts";
import { readDemand } from "../../../state/store/demand.ts";

/** The listed machines that could not run a job. Otherwise only a failover would reveal them. */
export function unusableMachines(
  view: ClusterView,
  { name: schedule, order }: PutSchedule,
  principal: string,
): readonly RunEffect[] {
  const known = new Map<string, IdleNodes>();
  const sentences = order.jobs.flatMap(({ spec }) => {
    const demand = readDemand(spec, principal);
    return (demand.requirements.machines?.names ?? []).flatMap((machine) => {
      const nodes = known.getOrInsertComputed(machine, () =>
        idleNodes(view, ({ labels }) => machineName(labels) === machine),
      );
      if (nodes.suitableFor(demand).length > 0) return [];
      const reason = nodes.unmet(demand) || "no node for your jobs has that host name";
      return `schedule ${schedule} cannot run on ${machine}: ${reason}; see nl help machines`;
    });
  });
  const warnings = [...new Set(sentences)].map(
    (sentence) => ({ name: "no-failover", sentence }) as const,
  );
  return warningTexts(warnings, order).map((message) => ({
    kind: "machine",
    schedule,
    instants: [],
    message,
  }));
}
