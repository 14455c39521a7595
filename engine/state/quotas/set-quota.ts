import type { Applying } from "../applying.ts";
import type { CommandBody, Outcome } from "../command.ts";
import { QUOTA } from "./quota.ts";

type SetQuota = Extract<CommandBody, { kind: "set-quota" }>;

const QUOTAS_MAX = 1_000;

/** What is there already stays, also above a new limit: only what comes later is measured by it. */
export function applySetQuota(applying: Applying, command: SetQuota): Outcome {
  const { user: id, running, jobs, share } = command;
  const quotas = applying.state.records(QUOTA);
  const existed = quotas.has(id);
  if (running === 0 && jobs === 0 && share === 0) {
    applying.remove(QUOTA, id);
    return applying.done(existed);
  }
  if (!existed && quotas.size >= QUOTAS_MAX) {
    return { kind: "refused", rejection: { kind: "too-many-quotas", limit: QUOTAS_MAX } };
  }
  const { at: updatedAt, principal } = applying;
  applying.put(QUOTA, { id, running, jobs, share, updatedAt, principal });
  return applying.done(existed);
}
