import { Counter, type Registry } from "prom-client";
import type { UnixMillis } from "../model/ids.ts";
import type { ClusterView } from "../state/cluster-state.ts";
import { failingReceivers } from "../state/notifications/failing-receiver.ts";
import { NOTIFICATION } from "../state/notifications/notification.ts";
import { scalarGauge } from "./gauges.ts";

const RESULTS = ["delivered", "failed", "dropped"] as const;

export type CountDeliveries = (result: (typeof RESULTS)[number], count: number) => void;

/** The gauges are identical on every server. Only the leader counts deliveries. */
export function notificationMeters(
  register: Registry,
  view: () => ClusterView,
  now: () => UnixMillis,
): CountDeliveries {
  const registers = [register];
  scalarGauge(
    register,
    "nl_notifications_pending",
    "Notifications that have not been delivered yet",
    () => view().records(NOTIFICATION).size,
  );
  scalarGauge(
    register,
    "nl_notification_receivers_failing",
    "Receivers whose last delivery failed, within the last 24 hours",
    () => failingReceivers(view(), now()).length,
  );
  const deliveries = new Counter({
    name: "nl_notification_deliveries_total",
    help: "Delivery attempts by result: delivered, failed (will be retried), dropped",
    registers,
    labelNames: ["result"],
  });
  for (const result of RESULTS) deliveries.inc({ result }, 0);
  return (result, count) => deliveries.inc({ result }, count);
}
