import type { UnixMillis } from "../ids.ts";

/** The request to approve one job, and its decision. A rerun is another job, with its own. */
export type Approval = {
  readonly requestedAt: UnixMillis;
  /** Empty until a user has decided. */
  readonly decision: "" | "approved" | "rejected";
  readonly decidedBy: string;
  /** 0 until a user has decided. */
  readonly decidedAt: UnixMillis;
};

/** A job record or a job message. */
type Decidable = {
  readonly state: string;
  readonly approval?: { readonly decision: string } | undefined;
};

export const awaitsApproval = ({ state, approval }: Decidable): boolean =>
  state === "pending" && approval?.decision === "";
