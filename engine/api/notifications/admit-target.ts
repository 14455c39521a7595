import { Notify as NotifyMessage } from "../../../proto/gen/nl/v1/spec.ts";
import { checkNotify } from "../../documents/jobs/relation-rules.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import type { Notify } from "../../model/job-spec.ts";
import { formatOfTarget } from "../../model/notifications/notification-format.ts";
import { allowedSecretUrl, mayNotify } from "../../model/notifications/notification-settings.ts";
import { TO_NONE, urlSecretOf } from "../../model/notifications/receiver.ts";
import type { SealedSecret, TargetSecrets } from "../../platform/notifier.ts";
import type { SubmittedJob } from "../../state/command.ts";
import { wireFields } from "../../state/jobs/spec-wire-fields.ts";
import { rejectionError } from "../../state/rejection-table.ts";
import { isUserOf, SECRET } from "../../state/secrets/secret.ts";
import { authorOf, type Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { mayUseAll } from "../secrets/secrets.ts";

type Admitted = {
  readonly secrets: TargetSecrets;
  /** `email`, or the format of the webhook's body. */
  readonly format: string;
};

/** Checks that the caller may notify this receiver. */
export async function admitTarget(
  context: ApiContext,
  caller: Caller,
  target: Notify,
): Promise<Result<Admitted, NlError>> {
  if (target.to === TO_NONE) {
    const hint = "to remove a receiver, use --off; to silence a schedule, set notify: none in it";
    return failWith("invalid_argument", "none is not a receiver", hint);
  }
  const invalid = checkNotify({ notify: [target] });
  if (invalid !== null) {
    return failWith("invalid_argument", `${invalid.field}: ${invalid.message}`, invalid.suggestion);
  }
  const secret = secretFor(context, caller, target.secret);
  if (!secret.ok) return secret;
  const urlSecret = secretFor(context, caller, urlSecretOf(target.to));
  if (!urlSecret.ok) return urlSecret;
  const to = urlSecret.value === null ? ok(target.to) : await openUrl(context, urlSecret.value);
  if (!to.ok) return failWith("invalid_argument", to.error);
  const allowed = mayNotify(to.value, context.notifications());
  if (!allowed.ok) return failWith("invalid_argument", allowed.error);
  const isMail = allowed.value.kind === "mail";
  return ok({
    secrets: { secret: secret.value, urlSecret: urlSecret.value },
    format: isMail ? "email" : formatOfTarget({ ...target, to: to.value }),
  });
}

/** Checks the URLs in secrets. A secret that the caller cannot use is left for apply to reject. */
export async function rejectSecretUrls(
  context: ApiContext,
  caller: Caller,
  targets: readonly Pick<Notify, "to">[],
): Promise<NlError | null> {
  for (const name of new Set(targets.map(({ to }) => urlSecretOf(to)))) {
    const secret = secretFor(context, caller, name);
    const url = secret.ok && secret.value !== null ? await openUrl(context, secret.value) : null;
    if (url?.ok === false) return nlError("invalid_spec", `notify: ${url.error}`);
  }
  return null;
}

/** Without decoding the rest of the spec. Empty for a job without secrets. */
export const targetsWithSecrets = ({ spec, secrets = [] }: SubmittedJob): NotifyMessage[] =>
  secrets.length === 0
    ? []
    : wireFields(spec, "notify").map((bytes) => NotifyMessage.decode(bytes));

async function openUrl(context: ApiContext, secret: SealedSecret): Promise<Result<string, string>> {
  const value = await context.vault.open(secret.name, secret);
  return value.ok ? allowedSecretUrl(secret.name, value.value, context.notifications()) : value;
}

function secretFor(
  { replica }: ApiContext,
  caller: Caller,
  name: string,
): Result<SealedSecret | null, NlError> {
  if (name === "") return ok(null);
  const secret = replica.view.records(SECRET).get(name);
  if (secret === undefined) return err(rejectionError({ kind: "unknown-secret", name }));
  if (!mayUseAll(caller) && !isUserOf(secret, authorOf(caller.principal))) {
    return err(rejectionError({ kind: "secret-of-others", name }));
  }
  return ok({ name, sealed: secret.sealed, sealedBy: secret.sealedBy });
}
