import { UpkeepService } from "../../../proto/gen/nl/v1/upkeep.ts";
import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { AccountMail } from "../../model/notifications/account-mail.ts";
import { callNamedNode } from "../pipeline/call-node.ts";
import { nodeCaller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";

type Mailed = Promise<Result<object, NlError>>;

const CALL_MILLIS = 15_000;

/** Hands an email to this node's `sendmail`. */
export async function mailHere(
  { mailAccount }: Pick<ApiContext, "mailAccount">,
  mail: AccountMail,
): Mailed {
  const sent = await mailAccount(mail);
  return sent.ok ? ok({}) : failWith("refused", sent.error);
}

/** Hands an email to the `sendmail` of any node. */
export function mailOnNode(context: ApiContext, nodeId: string, mail: AccountMail): Mailed {
  if (nodeId === context.nodeId) return mailHere(context, mail);
  const deadlineMillis = context.platform.clock.monotonicMillis() + CALL_MILLIS;
  const call = { rpc: UpkeepService.mailAccount, request: { nodeId, ...mail } };
  return callNamedNode(context, nodeCaller(context.nodeId, deadlineMillis, null), call);
}
