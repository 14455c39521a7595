import { assert } from "../../lib/assert.ts";
import type { NlError } from "../../lib/error-code.ts";
import type { Index } from "../../lib/ids.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import type { Applied } from "../../replica/replica.ts";
import type { CommandBody } from "../../state/command.ts";
import { authorOf, type Caller } from "../caller.ts";
import type { ApiContext } from "../context.ts";
import { hasLimits, isAddition, refuseOverLimit } from "../record-limits.ts";
import { proposeError, refusalError, type Unproposed } from "../refusals.ts";

/** What only adds to a cluster; everything else makes work end, or keeps the cluster going. */
const ADDING: ReadonlySet<CommandBody["kind"]> = new Set([
  "submit-jobs",
  "submit-flow",
  "fire-schedule",
  "create-join-token",
]);

/**
 * Proposes in the caller's name; answered after commit and apply. A leader that is low on disk takes
 * nothing that only adds.
 */
export function propose(
  context: ApiContext,
  caller: Caller,
  body: CommandBody,
): Promise<Result<Applied, Unproposed>> {
  const shortage = ADDING.has(body.kind) ? context.diskShortage() : null;
  if (shortage !== null && context.leadership.leads) {
    return Promise.resolve(err({ kind: "low-disk", shortage }));
  }
  if (!isAddition(body) || !hasLimits(caller)) return toLog(context, caller, body);
  // One at a time, or concurrent requests would all see the same free place.
  return context.turns.run(`records ${authorOf(caller.principal)}`, async () => {
    const error = refuseOverLimit(context.replica.view, caller, body);
    return error === null ? toLog(context, caller, body) : err({ kind: "rejected", error });
  });
}

function toLog(
  context: ApiContext,
  caller: Caller,
  body: CommandBody,
): Promise<Result<Applied, Unproposed>> {
  return new Promise((resolve) => {
    context.replica.propose({ principal: authorOf(caller.principal), body }, resolve);
  });
}

/** Proposes a command with one outcome. `subject` names in errors what may still happen. */
export async function proposeOne(
  context: ApiContext,
  caller: Caller,
  proposal: { readonly body: CommandBody; readonly subject: string },
): Promise<Result<{ readonly index: Index; readonly existed: boolean }, NlError>> {
  const applied = await propose(context, caller, proposal.body);
  if (!applied.ok) return err(proposeError(applied.error, proposal.subject));
  const [outcome] = applied.value.outcomes;
  assert(outcome !== undefined, "an applied command has an outcome");
  return outcome.kind === "ok" ? ok(outcome) : err(refusalError(outcome.refusal));
}
