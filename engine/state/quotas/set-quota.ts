import { isFull, LIMITS } from "../../model/limits.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";
import { QUOTA } from "./quota.ts";

/** 0 means no limit. If all three values are 0, the quota is removed. */
type SetQuota = {
  readonly kind: "set-quota";
  readonly user: string;
  readonly running: number;
  readonly jobs: number;
  readonly share: number;
};

export const SET_QUOTA: LogCommand<SetQuota, "setQuota"> = {
  kind: "set-quota",
  level: 3,
  describe: ({ user }) => `set the quota of ${user}`,
  apply: applySetQuota,
};

/** A new limit applies only to later jobs. Existing jobs stay, even if they exceed it. */
function applySetQuota(applying: Applying, command: SetQuota): Outcome {
  const { user: id, running, jobs, share } = command;
  const quotas = applying.state.records(QUOTA);
  const existed = quotas.has(id);
  if (running === 0 && jobs === 0 && share === 0) {
    applying.remove(QUOTA, id);
    return applying.done(existed);
  }
  if (!existed && isFull("quotas", quotas.size)) {
    return applying.reject({ kind: "too-many-quotas", limit: LIMITS.quotas });
  }
  const { at: updatedAt, principal } = applying;
  applying.put(QUOTA, { id, running, jobs, share, updatedAt, principal });
  return applying.done(existed);
}
