import type { ApiContext } from "../../api/pipeline/context.ts";
import type { Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { SCHEDULE } from "../state/schedule.ts";

/**
 * A request to start runs is authorized for one revision of its schedule, so apply rejects it if an
 * edit or a pause has come first. It is then checked and proposed once more.
 */
export async function retryOvertaken<T>(
  { replica }: ApiContext,
  name: string,
  start: () => Promise<Result<T, NlError>>,
): Promise<Result<T, NlError>> {
  const revision = () => replica.view.records(SCHEDULE).get(name)?.revision;
  const before = revision();
  const started = await start();
  const isOvertaken = !started.ok && started.error.code === "wrong_state" && revision() !== before;
  return isOvertaken ? start() : started;
}
