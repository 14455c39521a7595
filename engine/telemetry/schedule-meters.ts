import { Counter, Gauge, type Registry } from "prom-client";
import { SCHEDULE_HEALTH } from "../schedules/state-reads.ts";
import type { ClusterView } from "../state/cluster-state.ts";

/** Read from the replicated state, so they are identical on every server and survive restarts. */
export function scheduleMeters(register: Registry, view: () => ClusterView): void {
  const registers = [register];
  const healths = () => view().records(SCHEDULE_HEALTH).values();
  new Gauge({
    name: "nl_schedule_last_success_timestamp_seconds",
    help: "When a run of the schedule last succeeded, in seconds since the Unix epoch; 0 if never",
    registers,
    labelNames: ["schedule"],
    collect() {
      this.reset();
      for (const { id: schedule, lastSuccessAt } of healths()) {
        this.set({ schedule }, (lastSuccessAt ?? 0) / 1000);
      }
    },
  });
  new Counter({
    name: "nl_schedule_missed_runs_total",
    help: "Scheduled runs that did not start, by reason: missed, refused, stuck",
    registers,
    labelNames: ["schedule", "reason"],
    collect() {
      this.reset();
      for (const { id: schedule, misses } of healths()) {
        for (const [reason, count] of Object.entries(misses)) this.inc({ schedule, reason }, count);
      }
    },
  });
  new Gauge({
    name: "nl_schedule_alert",
    help: "1 for each active alert of a schedule",
    registers,
    labelNames: ["schedule", "kind"],
    collect() {
      this.reset();
      for (const { id: schedule, alerts } of healths()) {
        for (const { kind } of alerts) this.set({ schedule, kind }, 1);
      }
    },
  });
}
