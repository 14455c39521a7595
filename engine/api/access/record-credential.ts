import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { Index } from "../../model/ids.ts";
import { CREDENTIAL, holderOf } from "../../state/access/credential.ts";
import type { CommandBody } from "../../state/command.ts";
import { auditedAs, type Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { proposeOne } from "../pipeline/propose.ts";
import { readView } from "../pipeline/read.ts";
import { rejectRecord } from "./credential-limits.ts";

const NOTE_LENGTH_MAX = 200;

/**
 * Adds a record to the table of credentials, within its limits. A new credential is handed out only
 * after this has succeeded, so that it can be listed and revoked.
 */
export async function recordCredential(
  context: ApiContext,
  caller: Caller,
  body: Extract<CommandBody, { kind: "add-credential" | "revoke-credential" }>,
): Promise<Result<{ readonly index: Index }, NlError>> {
  // A new leader may not have applied all that its predecessor added.
  const reading = await readView(context, caller, false);
  if (!reading.ok) return reading;
  const { principal } = caller;
  const { credentialId: id, expiresAt } = body;
  const { user, member } = body.kind === "add-credential" ? body : { user: "", member: undefined };
  const record = { id, user, member, principal: auditedAs(caller).by, expiresAt };
  // One at a time for each user, or concurrent requests would all pass the same check.
  return context.turns.run(`credentials ${holderOf(record) || record.principal}`, async () => {
    const { view } = context.replica;
    const rejection = rejectRecord(record, {
      byAdmin: principal.kind === "user" && principal.role === "admin",
      records: view.records(CREDENTIAL).values(),
      now: context.platform.clock.now(),
    });
    if (rejection !== null) return err(rejection);
    const subject = user === "" ? `revoking ${id}` : `the ${id.split("/", 1)[0]}`;
    return proposeOne(context, caller, { body, subject });
  });
}

export const readNote = (note: string): Result<string, NlError> =>
  note.length <= NOTE_LENGTH_MAX
    ? ok(note.toWellFormed())
    : failWith("invalid_argument", `note: must be at most ${NOTE_LENGTH_MAX} characters`);
