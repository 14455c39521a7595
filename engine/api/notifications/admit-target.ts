import { checkNotify } from "../../documents/jobs/relation-rules.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { Notify } from "../../model/job-spec.ts";
import { mayNotify } from "../../model/notifications/notification-settings.ts";
import type { Message } from "../../platform/notifier.ts";
import { rejectionError } from "../../state/rejection-table.ts";
import { isUserOf, SECRET } from "../../state/secrets/secret.ts";
import { authorOf, type Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { mayUseAll } from "../secrets/secrets.ts";

/** Checks that the caller may notify this receiver, and returns it with its signing secret. */
export function admitTarget(
  context: ApiContext,
  caller: Caller,
  request: Readonly<Record<"to" | "format" | "secret", string>>,
): Result<{ readonly target: Notify; readonly secret: Message["secret"] }, NlError> {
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
  return ok({ target, secret: secret.value });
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
