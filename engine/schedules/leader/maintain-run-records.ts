import type { Leadership } from "../../leader/leadership.ts";
import { needsMaintenance } from "../state/runs/maintain-runs.ts";

const POLL_MILLIS = 10_000;
/** Between two entries, so that a follower need not apply several in one turn. */
const PAUSE_MILLIS = 20;

/** Builds the run records after an upgrade, and deletes expired ones, one entry at a time. */
export function maintainRunRecords(leadership: Leadership): void {
  const { replica } = leadership.options;
  const check = (): void => {
    if (!needsMaintenance(replica.view, replica.time())) {
      leadership.poll(POLL_MILLIS, check);
      return;
    }
    leadership.propose({ kind: "maintain-runs" }, ({ ok }) => {
      leadership.after(ok ? PAUSE_MILLIS : POLL_MILLIS, check);
    });
  };
  leadership.poll(POLL_MILLIS, check);
}
