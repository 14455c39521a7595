import type { Result } from "../../lib/result.ts";
import { counted, formatCount } from "./format.ts";
import type { Message } from "./ui-state.ts";

type Problem = { readonly code: string; readonly message: string };

/** The progress of a change to many jobs: "cancelling: 1,200 of 2,000 jobs". */
export const bulkProgressText = (
  verb: string,
  { done, total }: { readonly done: number; readonly total: number },
): string => `${verb}: ${formatCount(done)} of ${formatCount(total)} jobs`;

/** The outcome of a change. Among several jobs, one that has finished meanwhile is no error. */
export function bulkOutcome(
  verb: string,
  jobIds: readonly string[],
  results: readonly Result<unknown, Problem>[],
  noun = "job",
): Message {
  const errors = results.flatMap((result) => (result.ok ? [] : result.error));
  if (jobIds.length === 1) {
    const [error] = errors;
    return error
      ? { text: error.message, tone: "error" }
      : { text: `${verb} ${jobIds[0]}`, tone: "ok" };
  }
  const failures = errors.filter(({ code }) => code !== "already_over");
  const [first] = failures;
  if (first !== undefined) {
    const count = `${formatCount(failures.length)} of ${counted(jobIds.length, noun)}`;
    return { text: `${count}: ${first.message}`, tone: "error" };
  }
  const finished = errors.length > 0 ? `; ${formatCount(errors.length)} had already finished` : "";
  return {
    text: `${verb} ${counted(jobIds.length - errors.length, noun)}${finished}`,
    tone: "ok",
  };
}
