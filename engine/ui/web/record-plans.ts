import { JOB, JOB_WITH_ATTEMPTS } from "../../records/job-record.ts";
import { ATTENTION } from "../../records/overview-record.ts";
import type { Shape } from "../../records/record-table.ts";

/**
 * What `records.ts` must do to turn a record back into its message. `bundle.ts` replaces this module
 * with its values, because the tables and their descriptions would add 12 kB to the page.
 */

/** A plan for a record has a step for each field whose name or value differs from the message's. */
export type Plan = "time" | "job" | readonly Step[];

export type Step = {
  readonly key: string;
  readonly source?: string;
  /** The value of the message if the record has null. */
  readonly zero?: string | number;
  /** For a list, the plan of its items. */
  readonly plan?: Plan;
};

export const JOB_PLAN = planOf(JOB_WITH_ATTEMPTS.rules.shape) as readonly Step[];
export const ATTENTION_PLAN = planOf(ATTENTION.rules.shape);

/** Undefined if the value is the same in both. A computed field has no inverse, and is left as it is. */
function planOf(shape: Shape): Plan | undefined {
  if (shape === JOB.rules.shape) return "job";
  if (shape.kind === "time") return "time";
  if (shape.kind === "list") return planOf(shape.item.shape);
  if (shape.kind !== "record") return undefined;
  const steps = Object.entries(shape.columns).flatMap(([key, { rules }]): Step[] => {
    const { source, absent, toJson } = rules;
    const plan = planOf(rules.shape);
    const isNullable = absent?.json === null;
    if (toJson !== undefined || !(source || plan || isNullable)) return [];
    const zero = isNullable &&
      absent.includesZero && { zero: rules.shape.kind === "text" ? "" : 0 };
    return [{ key, ...(source && { source }), ...zero, ...(plan && { plan }) }];
  });
  return steps.length === 0 ? undefined : steps;
}
