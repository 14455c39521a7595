import { ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import { err, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { ForwardedCall } from "../../platform/leader-link.ts";
import type { Caller } from "./caller.ts";
import type { ApiContext } from "./context.ts";
import { indefinite } from "./errors.ts";
import { forwardedAs } from "./forwarded.ts";
import type { LeaderRoute } from "./leadership.ts";
import type { Method } from "./method.ts";
import { LEADER_POLL_MILLIS, LEADER_WAIT_MILLIS, noLeaderAt } from "./read.ts";

/** Maximum wait for the leader's response, regardless of the caller's deadline. */
const HOP_MILLIS_MAX = 15_000;
/** Minimum wait: a cancelled call counts against the connection that all forwarded calls share. */
const HOP_MILLIS_MIN = 2_000;
/**
 * A deposed leader that is still running answers its pending calls when it applies their entries.
 */
const DEPOSED_GRACE_MILLIS = 500;

/**
 * Runs a call on the leader: locally, or one hop away with the caller's identity. A call that
 * finds no leader has no effect, so it is retried until there is one or the wait times out.
 */
export async function callAtLeader(
  context: ApiContext,
  method: Method,
  call: { readonly caller: Caller; readonly request: Buffer },
): Promise<Result<Uint8Array, NlError>> {
  const { clock } = context.platform;
  const giveUpAt = clock.monotonicMillis() + LEADER_WAIT_MILLIS;
  for (;;) {
    const { version } = context.leadership;
    const answer = await callOnce(context, method, call);
    if (answer.ok || !isLeaderUnavailable(answer.error) || call.caller.forwarded) return answer;
    const left = Math.min(giveUpAt, call.caller.deadlineMillis) - clock.monotonicMillis();
    if (left <= 0 || context.stopping.aborted) return answer;
    await context.leadership.changed(version, Math.min(left, LEADER_POLL_MILLIS));
  }
}

/** The call was rejected without effect, because there is no leader or leadership is changing. */
const isLeaderUnavailable = ({ code }: NlError): boolean =>
  code === "no_leader" || code === "draining";

function callOnce(
  context: ApiContext,
  method: Method,
  call: { readonly caller: Caller; readonly request: Buffer },
): Promise<Result<Uint8Array, NlError>> {
  const { caller, request } = call;
  const route = context.leadership.route();
  if (route.kind === "self") return method.run(context, caller, request);
  if (route.kind === "unknown" || caller.forwarded)
    return Promise.resolve(err(noLeaderAt(context)));
  const left = caller.deadlineMillis - context.platform.clock.monotonicMillis();
  return hop(context, route, {
    ...forwardedAs(caller),
    method: method.path,
    request,
    timeoutMillis: Math.min(Math.max(left, HOP_MILLIS_MIN), HOP_MILLIS_MAX),
  });
}

/** A leader that was deposed because it froze will not answer, so the wait for it is cut short. */
function hop(
  context: ApiContext,
  leader: Extract<LeaderRoute, { kind: "other" }>,
  call: ForwardedCall,
): Promise<Result<Uint8Array, NlError>> {
  return new Promise((resolve) => {
    let cancelGrace = (): void => {};
    const finish = (answer: Result<Uint8Array, NlError>): void => {
      stopListening();
      cancelGrace();
      resolve(answer);
    };
    const stopListening = context.leadership.listen(() => {
      stopListening();
      // A transfer causes the change itself, and is answered only when the election has ended.
      if (call.method === ClusterService.transferLeader.path) return;
      const giveUp = (): void => finish(err(indefinite(`the call to node ${leader.nodeId}`)));
      cancelGrace = context.platform.timers.after(DEPOSED_GRACE_MILLIS, giveUp);
    });
    context.leaderLink.call(leader, call, finish);
  });
}
