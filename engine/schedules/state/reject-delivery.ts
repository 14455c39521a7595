import { MAINTENANCE_LEVEL } from "../../model/feature-level.ts";
import type { Applying } from "../../state/applying.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { Outcome } from "../../state/command.ts";
import type { LogCommand } from "../../state/log-command.ts";
import { SCHEDULE_HEALTH, updateHealth } from "./alerts/schedule-health.ts";
import { noteMiss } from "./alerts/watch-schedule.ts";
import { recorded } from "./runs/record-firing.ts";
import { SCHEDULE } from "./schedule.ts";
import { unusedInstant } from "./start-delivery.ts";

/** Records that a verified delivery started no run, which its sender may never report. */
type RejectDelivery = {
  readonly kind: "reject-delivery";
  readonly name: string;
  readonly detail: string;
};

export const REJECT_DELIVERY: LogCommand<RejectDelivery, "rejectDelivery"> = {
  kind: "reject-delivery",
  level: MAINTENANCE_LEVEL,
  describe: ({ name, detail }) => `reject a delivery to schedule ${name}: ${detail}`,
  apply: applyRejectDelivery,
};

const INTERVAL_MILLIS = 60_000;

/** At most one rejection a minute is recorded for each schedule. */
export function mayRecordRejection(view: ClusterView, name: string, now: number): boolean {
  const last = view.records(SCHEDULE_HEALTH).get(name)?.deliveryRejectedAt;
  return last === undefined || now - last >= INTERVAL_MILLIS;
}

function applyRejectDelivery(applying: Applying, command: RejectDelivery): Outcome {
  const { state, at } = applying;
  const { name } = command;
  const before = state.records(SCHEDULE).get(name);
  if (before === undefined || !mayRecordRejection(state, name, at)) return applying.done(true);
  const detail = `a webhook delivery was rejected: ${command.detail}`;
  const instant = unusedInstant(applying, before);
  const schedule = recorded(applying, before, {
    instant,
    outcome: "refused",
    cause: "webhook",
    detail,
  });
  applying.put(SCHEDULE, schedule);
  updateHealth(applying, schedule, { deliveryRejectedAt: at });
  noteMiss(applying, schedule, { kind: "refused", count: 1, at: instant, detail });
  return applying.done();
}
