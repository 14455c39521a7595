import type { CallResult } from "../engine/client/client.ts";
import type { NlError } from "../engine/model/error-code.ts";
import { formatCount } from "../engine/ui/view/format.ts";
import type { Message } from "../engine/ui/view/ui-state.ts";

const IN_FLIGHT_MAX = 64;

/** Applies one call to each job, a few at a time, and summarises the results. Errors do not stop it. */
export async function changeJobs(
  jobIds: readonly string[],
  done: string,
  call: (jobId: string) => CallResult<unknown>,
  /** The same jobs in dependency order: each wave finishes before the next starts. */
  waves: readonly (readonly string[])[] = [jobIds],
): Promise<Message> {
  const rejections: NlError[] = [];
  for (const wave of waves) {
    const waiting = wave[Symbol.iterator]();
    const next = async (): Promise<void> => {
      for (const jobId of waiting) {
        const answer = await call(jobId);
        if (!answer.ok) rejections.push(answer.error);
      }
    };
    await Promise.all(Array.from({ length: IN_FLIGHT_MAX }, next));
  }
  const [first] = rejections;
  const [only = ""] = jobIds;
  const many = `${formatCount(jobIds.length)} jobs`;
  if (first === undefined) {
    return { text: `${done} ${jobIds.length === 1 ? only : many}`, tone: "ok" };
  }
  const count = jobIds.length === 1 ? "" : `${formatCount(rejections.length)} of ${many}: `;
  return { text: `${count}${first.message}`, tone: "error" };
}
