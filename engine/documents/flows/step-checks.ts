import type { FailedCheck } from "../checks.ts";
import type { NamedStep } from "./step-graph.ts";

/** The exit codes of most errors, of wrong usage, and of a program that cannot be started. */
const FAILURE_CODES: ReadonlySet<unknown> = new Set([1, 2, 126, 127]);

/** The checks of this file for the specs of a schedule, whose steps may come from a template. */
export function specChecks(steps: readonly NamedStep[]): readonly FailedCheck[] {
  const listsItems = (job: string): boolean =>
    steps.some(({ name, spec }) => name === job && spec.array?.itemsFrom);
  return steps.flatMap(({ name, spec }) => {
    const code = commonExitCode(spec.emptyOnExit);
    const alone = notFailedAlone(name, spec.after, listsItems);
    return [
      ...(code ? [{ name: "common-exit-code", sentence: `in ${name}, ${code}` } as const] : []),
      ...(alone ? [{ name: "not-failed-alone", sentence: alone } as const] : []),
    ];
  });
}

export const commonExitCode = (code: unknown): string | false =>
  FAILURE_CODES.has(code) &&
  `ordinary errors also exit with ${code}, so they would count as "nothing to do"; ` +
    "give empty_on_exit a code of its own, such as 99";

/** Several such conditions usually join alternatives, of which one runs. Arrays can all be empty. */
export function notFailedAlone(
  step: string,
  after: readonly { readonly job: string; readonly when: unknown }[],
  listsItems: (job: string) => boolean,
): string | false {
  if (after.length === 0 || after.some(({ when }) => when !== "not_failed")) return false;
  const isOne = after.length === 1;
  if (!isOne && !after.every(({ job }) => listsItems(job))) return false;
  const names = after.map(({ job }) => job).join(" and ");
  return (
    `${step} is skipped whenever ${names} ${isOne ? "is" : "are"} skipped, because not_failed ` +
    "is its only condition; add a step that always runs to its after list"
  );
}
