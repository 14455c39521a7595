import { ok } from "../../lib/result.ts";
import { failWith } from "../../model/error-code.ts";
import { formatOfTarget } from "../../model/notifications/notification-format.ts";
import { TO_COMMAND } from "../../model/notifications/notification-settings.ts";
import type { DeliveryError, Message } from "../../platform/notifier.ts";
import { FAILING_RECEIVER, receiverId } from "../../state/notifications/failing-receiver.ts";
import { successfulDelivery } from "../../state/notifications/record-delivery.ts";
import { isAdmin } from "../access/node-account.ts";
import type { Handler } from "../operations/handler.ts";
import { authorOf, type Caller } from "../pipeline/caller.ts";
import { propose } from "../pipeline/propose.ts";
import { admitTarget } from "./admit-target.ts";

/** Runs on the leader, which sends the real notifications too. It can do no more than a job can. */
export const testNotification: Handler<"testNotification"> = async (context, caller, request) => {
  const admitted = admitTarget(context, caller, request);
  if (!admitted.ok) return admitted;
  const { target, secret } = admitted.value;

  const { view } = context.replica;
  const message: Message = {
    ...target,
    event: "test",
    secret,
    cluster: view.clusterName,
    jobs: [],
    alerts: [],
  };
  const error = await new Promise<DeliveryError | null>((done) => {
    context.notifier.send(message, done);
  });
  if (error !== null) {
    const hint = `check the URL, and that the receiver accepts the format ${formatOfTarget(target)}`;
    return failWith(
      "refused",
      error.problem,
      target.to === TO_COMMAND ? commandHint(caller, error) : hint,
    );
  }
  const id = receiverId(authorOf(caller.principal), target);
  const failing = view.records(FAILING_RECEIVER).get(id);
  if (failing !== undefined) await propose(context, caller, successfulDelivery(failing));
  return ok({ format: formatOfTarget(target), nodeId: context.nodeId });
};

function commandHint(caller: Caller, { stderr = "" }: DeliveryError): string {
  if (stderr === "") return "";
  if (isAdmin(caller)) return `its standard error: ${stderr}`;
  return "an admin can see its standard error with nl notify test command";
}
