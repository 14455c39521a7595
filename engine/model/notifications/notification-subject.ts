import type { UnixMillis } from "../ids.ts";

/** What a notification reports. */
export type Subject =
  | { readonly kind: "job"; readonly job: EndedJob }
  /** `job` has not started: it waits for approval. */
  | { readonly kind: "approval"; readonly job: EndedJob }
  /** `job` is the failed job that began the alert `failing`. */
  | { readonly kind: "alert"; readonly alert: ScheduleAlert; readonly job?: EndedJob }
  | { readonly kind: "node"; readonly alert: NodeAlert; readonly job?: undefined };

export type EndedJob = {
  readonly id: string;
  readonly name: string;
  readonly state: string;
  readonly reason: string;
  /** The user who submitted the job. */
  readonly by: string;
  readonly exitCode: number | null;
  readonly node: string | null;
  readonly detail: string;
  readonly submittedAt: UnixMillis;
  readonly finishedAt: UnixMillis | null;
  /** The run of a schedule that the job belongs to. */
  readonly scheduled: {
    readonly schedule: string;
    readonly at: UnixMillis;
    readonly timezone: string;
  } | null;
  readonly flow: {
    readonly id: string;
    readonly name: string;
    readonly step: string;
    readonly timedOut: boolean;
  } | null;
  readonly parameters: Readonly<Record<string, string>>;
  /** Only in a request for approval. */
  readonly question?: string;
};

/** An alert of a schedule that has begun or ended. */
export type ScheduleAlert = {
  readonly schedule: string;
  /** The condition, such as `no_success_for`. */
  readonly kind: string;
  readonly state: "firing" | "resolved";
  /** One line that follows the schedule's name: "no run has succeeded for 26h". */
  readonly detail: string;
  /** When the alert began. */
  readonly since: UnixMillis;
};

/** An alert of a node that has begun or ended. `kind` is one of `ALERT_KINDS`. */
export type NodeAlert = Omit<ScheduleAlert, "schedule"> & { readonly node: string };
