import type {
  CreateLoginRequest,
  CreateLoginResponse,
  CreateTokenRequest,
  CreateTokenResponse,
  WhoAmIRequest,
  WhoAmIResponse,
} from "../../../proto/gen/nl/v1/access.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import { credentialOf } from "../../security/presented-credential.ts";
import { CREDENTIAL } from "../../state/access/credential.ts";
import { authorizeCaller } from "../pipeline/authorize-caller.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { readView } from "../pipeline/read.ts";
import { grantCredential, ONLY_USERS } from "./credential-grant.ts";
import { readUser } from "./read-user.ts";
import { readNote, recordCredential } from "./record-credential.ts";

const LIFETIME_MILLIS_MAX = 366 * 24 * 3_600_000;

/** Runs on the leader, which records the token. Every server can sign and verify tokens. */
export async function createToken(
  context: ApiContext,
  caller: Caller,
  request: CreateTokenRequest,
): Promise<Result<CreateTokenResponse, NlError>> {
  const { principal } = caller;
  if (principal.kind !== "user") return err(ONLY_USERS);
  const { lifetimeMillis } = request;
  const user = readUser(context.replica.view, {
    user: request.user || principal.name,
    role: request.role || principal.role,
  });
  if (!user.ok) return user;
  const grant = grantCredential(context, caller, {
    kind: "token",
    user: user.value,
    lifetimeMillis,
  });
  if (!grant.ok) return grant;
  if (lifetimeMillis > LIFETIME_MILLIS_MAX) {
    return failWith("invalid_argument", "the maximum lifetime of a token is one year", "--ttl 90d");
  }
  const note = readNote(request.note);
  if (!note.ok) return note;
  const issued = await context.access.issueToken(grant.value);
  if (!issued.ok) return issued;
  const { token, id, expiresAt } = issued.value;
  const { name, role } = grant.value.user;
  // A cluster that is being upgraded has no credentials table yet.
  if (context.replica.view.featureLevel >= CREDENTIAL.level) {
    const listed = await recordCredential(context, caller, {
      kind: "add-credential",
      credentialId: credentialOf({ kind: "token", id }),
      user: name,
      role,
      note: note.value,
      expiresAt,
    });
    if (!listed.ok) return listed;
  }
  return ok({ token, tokenId: id, user: name, role, expiresAt });
}

/** Only this node knows the login code, so the response has this node's address. */
export function createLogin(
  context: ApiContext,
  caller: Caller,
  _request: CreateLoginRequest,
): Promise<Result<CreateLoginResponse, NlError>> {
  const grant = grantCredential(context, caller, { kind: "session" });
  if (!grant.ok) return Promise.resolve(grant);
  const address = context.proxyUrl ?? context.webAddress();
  if (address === "") {
    const sentence = "the dashboard is not enabled on this node";
    return Promise.resolve(failWith("refused", sentence, "use another node: --addr HOST:PORT"));
  }
  const { user, maxRole, expiresAt: until } = grant.value;
  const made = context.access.createCode({
    user,
    maxRole,
    serial: caller.credential?.id ?? "",
    until,
  });
  if (!made.ok) return Promise.resolve(made);
  const { code, expiresAt } = made.value;
  const node = context.proxyUrl === null ? "" : `&node=${context.nodeId}`;
  return Promise.resolve(ok({ url: `${address}/login?code=${code}${node}`, expiresAt }));
}

/** Returns the caller's identity after a linearizable read, so every node gives the same answer. */
export async function describeCaller(
  context: ApiContext,
  caller: Caller,
  _request: WhoAmIRequest,
): Promise<Result<WhoAmIResponse, NlError>> {
  const reading = await readView(context, caller, false);
  if (!reading.ok) return reading;
  const authorized = authorizeCaller(caller, reading.value.view, context.platform.clock.now());
  if (!authorized.ok) return authorized;
  const { principal, credential } = authorized.value;
  if (principal.kind !== "user" || credential === null) return err(ONLY_USERS);
  return ok({
    user: principal.name,
    role: principal.role,
    expiresAt: credential.expiresAt,
    shown: credential.kind,
    shownId: credential.id,
    shownRole: credential.role,
  });
}
