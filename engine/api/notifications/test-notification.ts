import { checkNotify } from "../../documents/jobs/relation-rules.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { Notify } from "../../model/job-spec.ts";
import { formatOfTarget } from "../../model/notifications/notification-format.ts";
import { mayNotify } from "../../model/notifications/notification-settings.ts";
import type { DeliveryError, Message } from "../../platform/notifier.ts";
import { FAILING_RECEIVER, receiverId } from "../../state/notifications/failing-receiver.ts";
import { successfulDelivery } from "../../state/notifications/record-delivery.ts";
import { rejectionError } from "../../state/rejection-table.ts";
import { isUserOf, SECRET } from "../../state/secrets/secret.ts";
import { isAdmin } from "../access/node-account.ts";
import type { Handler } from "../operations/handler.ts";
import { authorOf, type Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { propose } from "../pipeline/propose.ts";
import { mayUseAll } from "../secrets/secrets.ts";

/** Runs on the leader, which sends the real notifications too. It can do no more than a job can. */
export const testNotification: Handler<"testNotification"> = async (context, caller, request) => {
  const { to, format } = request;
  const target: Notify = { to, when: "any", secret: request.secret, format: format || undefined };
  const invalid = checkNotify({ notify: [target] });
  if (invalid !== null) {
    return failWith("invalid_argument", `${invalid.field}: ${invalid.message}`, invalid.suggestion);
  }
  const secret = secretFor(context, caller, target.secret);
  if (!secret.ok) return secret;
  const allowed = mayNotify(to, context.notifications());
  if (!allowed.ok) return failWith("invalid_argument", allowed.error);

  const { view } = context.replica;
  const message: Message = {
    ...target,
    event: "test",
    secret: secret.value,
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
      allowed.value === null ? commandHint(caller, error) : hint,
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

function secretFor(
  { replica }: ApiContext,
  caller: Caller,
  name: string,
): Result<Message["secret"], NlError> {
  if (name === "") return ok(null);
  const secret = replica.view.records(SECRET).get(name);
  if (secret === undefined) return err(rejectionError({ kind: "unknown-secret", name }));
  if (!mayUseAll(caller) && !isUserOf(secret, authorOf(caller.principal))) {
    return err(rejectionError({ kind: "secret-of-others", name }));
  }
  return ok({ name, sealed: secret.sealed, sealedBy: secret.sealedBy });
}
