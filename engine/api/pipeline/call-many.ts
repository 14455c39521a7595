import type { ManyAnswer, ManyRequest, ManyResponse } from "../../../proto/gen/nl/v1/calls.ts";
import { asBuffer } from "../../lib/bytes/as-buffer.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import { waitForQueueSpace } from "../jobs/submit/submit-job.ts";
import { noteRejection } from "./admit-caller.ts";
import { type Caller, rejectMethod } from "./caller.ts";
import type { ApiContext } from "./context.ts";
import type { Method, RpcHandler } from "./method.ts";

const CALLS_MAX = 1_024;
/** Half of the proposal queue, which leaves capacity for other callers. */
const AT_ONCE = 128;

/** Runs a batch of calls to one method. Each call is authorized and answered separately. */
export const callMany =
  (methods: ReadonlyMap<string, Method>): RpcHandler<ManyRequest, ManyResponse> =>
  async (context, caller, { method: path, requests }) => {
    const one = methods.get(path);
    if (one?.runsOn !== "leader") return err(notForMany());
    const rejection = rejectMethod(caller, path);
    if (rejection !== null) return err(rejection);
    if (requests.length > CALLS_MAX) return err(tooMany(requests.length));
    const answers: ManyAnswer[] = [];
    for (let at = 0; at < requests.length; at += AT_ONCE) {
      const some = requests.slice(at, at + AT_ONCE);
      answers.push(
        ...(await Promise.all(some.map((bytes) => callOne(context, caller, one, bytes)))),
      );
    }
    return ok({ answers });
  };

async function callOne(
  context: ApiContext,
  caller: Caller,
  one: Method,
  bytes: Uint8Array,
): Promise<ManyAnswer> {
  const answer = await answerWithCapacity(context, caller, one, asBuffer(bytes));
  if (answer.ok) return { response: asBuffer(answer.value), failure: undefined };
  noteRejection(context, caller, { path: one.path, rejection: answer.error });
  return { response: Buffer.alloc(0), failure: { ...answer.error } };
}

/**
 * Waits for capacity instead of failing, because other calls of the batch are already in the log.
 */
async function answerWithCapacity(
  context: ApiContext,
  caller: Caller,
  one: Method,
  bytes: Buffer,
): Promise<Result<Uint8Array, NlError>> {
  if (bytes.length > one.limitBytes) return failWith("too_large", "the request is too large");
  for (;;) {
    const answer = await one.run(context, caller, bytes);
    if (answer.ok || answer.error.code !== "overloaded") return answer;
    if (!(await waitForQueueSpace(context, caller.deadlineMillis))) return answer;
  }
}

const notForMany = (): NlError =>
  nlError("invalid_argument", "this method cannot be batched", "call it separately");

const tooMany = (count: number): NlError =>
  nlError(
    "too_large",
    `too many calls in one batch: ${count} (limit: ${CALLS_MAX})`,
    "send smaller batches",
  );
