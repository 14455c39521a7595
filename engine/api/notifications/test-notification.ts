import {
  NotificationsService,
  type TestNotificationRequest,
  type TestSender,
} from "../../../proto/gen/nl/v1/notifications.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { ERROR_CODES, failWith, type NlError, nlError } from "../../model/error-code.ts";
import { groupByMachine } from "../../model/node/group-by-machine.ts";
import { hostNameOf } from "../../model/node/node-labels.ts";
import { TO_COMMAND } from "../../model/notifications/receiver.ts";
import type { DeliveryError, Message } from "../../platform/notifier.ts";
import type { NodeRecord } from "../../state/cluster-state.ts";
import { targetOf } from "../../state/notifications/default-receivers.ts";
import { FAILING_RECEIVER, receiverId } from "../../state/notifications/failing-receiver.ts";
import { successfulDelivery } from "../../state/notifications/record-delivery.ts";
import { isAdmin } from "../access/node-account.ts";
import type { Handler } from "../operations/handler.ts";
import { withView } from "../operations/handler.ts";
import { callNode } from "../pipeline/call-node.ts";
import { authorOf, type Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { propose } from "../pipeline/propose.ts";
import { admitTarget } from "./admit-target.ts";

/** The part of the caller's time that is kept for the response. */
const RESPONSE_MILLIS = 2_000;
/** The leader must still be able to report a server that does not respond. */
const HOP_MILLIS = 500;

/** Runs on the leader. Any server may lead next, and its settings, CAs and network may differ. */
export const testNotification: Handler<"testNotification"> = async (context, caller, request) => {
  const { view } = context.replica;
  const servers = [...view.commonNodes.values()].filter(({ roles }) => roles.includes("server"));
  const machines = groupByMachine(servers).filter((nodes) =>
    nodes.every(({ id }) => id !== context.nodeId),
  );
  const senders = machines.flatMap(
    (nodes) => nodes.find((node) => isUp(context, node)) ?? nodes.slice(0, 1),
  );
  const [own, others] = await Promise.all([
    sendHere(context, caller, request),
    Promise.all(senders.map((node) => sendFrom(context, caller, { node, request }))),
  ]);
  const failure = combinedError([view.nodes.get(context.nodeId), ...senders], [own, ...others]);
  if (failure !== null) return err(failure);
  if (!own.ok) return own;
  const id = receiverId(authorOf(caller.principal), targetOf({ ...request, output: 0 }));
  const failing = view.records(FAILING_RECEIVER).get(id);
  if (failing !== undefined) await propose(context, caller, successfulDelivery(failing));
  return ok({ ...own.value, others: others.flatMap((one) => (one.ok ? one.value : [])) });
};

/** The read lets a follower see a secret that was set just before. */
export const sendTestNotification = withView<"sendTestNotification">(
  ({ context, caller, request }) => sendHere(context, caller, request),
);

function isUp({ digests }: ApiContext, { id, liveness }: NodeRecord): boolean {
  const contact = digests.contacts().get(id);
  return liveness === "alive" && !contact?.suspect && !contact?.isPeerDown;
}

async function sendFrom(
  context: ApiContext,
  caller: Caller,
  { node, request }: { readonly node: NodeRecord; readonly request: TestNotificationRequest },
): Promise<Result<TestSender, NlError>> {
  const nodeId = node.id;
  if (!isUp(context, node)) return ok({ nodeId, untested: "it is down" });
  const leftMillis = caller.deadlineMillis - context.platform.clock.monotonicMillis();
  const timeoutMillis = Math.ceil(Math.max(leftMillis - HOP_MILLIS, 1));
  const rpc = NotificationsService.sendTestNotification;
  const answer = await callNode(context, caller, { node, rpc, request, timeoutMillis });
  if (answer.ok) return ok({ nodeId, status: answer.value.status, untested: "" });
  const { code } = answer.error;
  const isSilent = ERROR_CODES[code].exit === ERROR_CODES.unreachable.exit;
  return isSilent ? failWith("refused", "the server did not respond") : answer;
}

/**
 * Null if none has failed, or all for the reason that the leader gives. The code is one that no client
 * retries, because the other servers would send again.
 */
function combinedError(
  senders: readonly (NodeRecord | undefined)[],
  results: readonly Result<{ readonly nodeId: string; readonly untested?: string }, NlError>[],
): NlError | null {
  const failed = senders.flatMap((node, at) => {
    const result = results[at];
    return node && result?.ok === false
      ? { name: `${node.id} on ${hostNameOf(node)}`, ...result.error }
      : [];
  });
  const delivered = results.flatMap((one) =>
    one.ok && !one.value.untested ? one.value.nodeId : [],
  );
  const byProblem = [...Map.groupBy(failed, ({ message }) => message)];
  const isCommon =
    byProblem.length === 1 || failed.every(({ code }) => code === "invalid_argument");
  if (failed[0] === undefined || (delivered.length === 0 && isCommon)) return null;
  const parts = byProblem.map(
    ([problem, group]) => `from ${group.map(({ name }) => name).join(", ")}: ${problem}`,
  );
  const rest = delivered.length === 0 ? "" : `; it was delivered from ${delivered.join(", ")}`;
  const hints = ["nl status shows whether the settings of the servers differ", failed[0].hint];
  const hint = hints.filter((one) => one !== "").join("; ");
  return nlError("refused", `the test failed ${parts.join("; ")}${rest}`, hint);
}

/** It can do no more than a job can. */
const sendHere: Handler<"sendTestNotification"> = async (context, caller, request) => {
  const target = targetOf({ ...request, output: 0 });
  const admitted = await admitTarget(context, caller, target);
  if (!admitted.ok) return admitted;
  const { secrets, format } = admitted.value;

  const { view } = context.replica;
  const leftMillis = caller.deadlineMillis - context.platform.clock.monotonicMillis();
  const message: Message = {
    ...target,
    event: "test",
    ...secrets,
    cluster: view.clusterName,
    jobs: [],
    alerts: [],
    timeoutMillis: Math.ceil(Math.max(leftMillis - RESPONSE_MILLIS, leftMillis / 2, 1)),
  };
  const [error, status] = await new Promise<[DeliveryError | null, (number | undefined)?]>(
    (done) => {
      context.notifier.send(message, (...result) => done(result));
    },
  );
  if (error !== null) {
    const hint =
      format === "email"
        ? mailHint(caller, error)
        : `check the URL, and that the receiver accepts the format ${format}`;
    return failWith(
      "refused",
      error.problem,
      target.to === TO_COMMAND ? commandHint(caller, error) : hint,
    );
  }
  return ok({ format, nodeId: context.nodeId, status, others: [] });
};

function mailHint(caller: Caller, { reply, isUnconfirmed }: DeliveryError): string {
  if (isUnconfirmed) return "it may still arrive: check the mailbox";
  if (reply === undefined) return "check the mail settings of the nodes: nl help email";
  if (isAdmin(caller)) return `its reply: ${reply}`;
  return "check the address; an admin can see the server's reply with the same command";
}

function commandHint(caller: Caller, { stderr = "" }: DeliveryError): string {
  if (stderr === "") return "";
  if (isAdmin(caller)) return `its standard error: ${stderr}`;
  return "an admin can see its standard error with nl notify test command";
}
