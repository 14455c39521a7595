import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { UNKNOWN_AGE_MILLIS } from "../../model/wire/unknown-age.ts";
import { within } from "../../platform/within.ts";
import { outranks } from "../../security/identity.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { authorizeCaller } from "./authorize-caller.ts";
import type { Caller } from "./caller.ts";
import type { ApiContext } from "./context.ts";
import { catchingUp, noLeader, raftStopped } from "./errors.ts";

/** How long a call waits for a leader before it fails. */
export const LEADER_WAIT_MILLIS = 2_000;
/** The polling interval while there is no leader, in case no event arrives. */
export const LEADER_POLL_MILLIS = 100;

/**
 * A stale read of at least this age first requests a new confirmation, and waits at most this long.
 */
const CONFIRMED_MILLIS = 1_000;
const CONFIRM_WAIT_MILLIS = 100;

export type Reading = {
  readonly view: ClusterView;
  /** The maximum age of the result: 0 for a linearizable read, `UNKNOWN_AGE_MILLIS` if unknown. */
  readonly ageMillis: number;
};

/**
 * The view a read is answered from. Linearizable: everything acked before the call is in it.
 * Stale: this node's state as it is, with its age.
 */
export async function readView(
  context: ApiContext,
  caller: Caller,
  stale: boolean,
): Promise<Result<Reading, NlError>> {
  const { replica } = context;
  if (stale) {
    const ageMillis = await ageOfState(context);
    return ok({ view: replica.view, ageMillis });
  }
  const { clock } = context.platform;
  const giveUpAt = Math.min(caller.deadlineMillis, clock.monotonicMillis() + LEADER_WAIT_MILLIS);
  for (;;) {
    const { version } = context.leadership;
    const failure = await barrier(context);
    if (failure === null) {
      const rejection = rejectOutdated(context, caller);
      return rejection === null ? ok({ view: replica.view, ageMillis: 0 }) : err(rejection);
    }
    if (failure === "stopped") return err(raftStopped());
    const left = giveUpAt - clock.monotonicMillis();
    if (left <= 0) return err(noLeaderAt(context));
    await context.leadership.changed(version, Math.min(left, LEADER_POLL_MILLIS));
  }
}

/** A server whose log waits for disk space cannot lead, and so cannot even cancel a job. */
export function noLeaderAt({ nodeId, replica, diskShortage }: ApiContext): NlError {
  const error = noLeader();
  if (diskShortage() === null || !replica.status().raft.diskStalled) return error;
  return {
    ...error,
    message: `${error.message}, and ${nodeId} cannot write its log until you free disk space`,
    hint: `on the machine of ${nodeId}, kill the process that fills the disk, and delete files outside nl's directory; see nl status`,
  };
}

/** The caller was admitted before the barrier, by a state that may have lacked a revocation. */
function rejectOutdated({ replica, platform, nodeId }: ApiContext, caller: Caller): NlError | null {
  const { principal, credential } = caller;
  if (principal.kind !== "user" || credential === null) return null;
  const current = authorizeCaller(caller, replica.view, platform.clock.now());
  if (!current.ok) return current.error;
  const now = current.value.principal;
  return now.kind === "user" && outranks(principal.role, now.role) ? catchingUp(nodeId) : null;
}

async function ageOfState(context: ApiContext): Promise<number> {
  const known = context.digests.ageMillis();
  if (known !== null && known < CONFIRMED_MILLIS) return known;
  await within(context.platform.timers, CONFIRM_WAIT_MILLIS, barrier(context));
  return context.digests.ageMillis() ?? UNKNOWN_AGE_MILLIS;
}

/** Waits until this node has applied everything that was committed before the call. */
export function barrier(
  context: ApiContext,
): Promise<"no-leader" | "timed-out" | "stopped" | null> {
  const requestedAtMillis = context.platform.clock.monotonicMillis();
  return new Promise((resolve) => {
    context.replica.readBarrier((done) => {
      if (done.ok) context.digests.confirm(requestedAtMillis);
      resolve(done.ok ? null : done.error);
    });
  });
}
