import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import type { RunEffect } from "../../engine/records/schedule-record.ts";
import type { PrintedStep } from "./plan.ts";

/** The fields that decide which run of another schedule a run follows. */
const RELATING_FIELDS = ["cron", "every", "at", "timezone", "needs", "owner"];

/** By the kind of an effect on another schedule: the changes of that schedule that can undo it. */
const UNDOING_FIELDS: Readonly<Record<string, readonly string[]>> = {
  stale: RELATING_FIELDS,
  held: RELATING_FIELDS,
};

/** The cluster sees one step at a time. This leaves out the effects that another step undoes. */
export function withNetEffects(steps: readonly PrintedStep[]): readonly PrintedStep[] {
  const byName = new Map(steps.map((step) => [`${step.kind} ${step.name}`, step]));
  const isUndone = ({ kind, schedule, claim }: RunEffect, own: PrintedStep): boolean => {
    if (claim) return (byName.get(`resource ${claim.name}`)?.amountMax ?? 0) >= claim.amount;
    const other = byName.get(`schedule ${schedule}`) ?? own;
    const fields = other === own ? undefined : UNDOING_FIELDS[kind];
    if (fields === undefined) return false;
    return other.change === "removed" || other.fields.some((field) => fields.includes(field));
  };
  return steps.map((step) => ({
    ...step,
    effects: step.effects?.filter((one) => !isUndone(one, step)),
  }));
}

export const effectLines = (effects: readonly RunEffect[] = []): string =>
  [...new Set(effects.map(({ message }) => `warning: ${cleanLine(message)}\n`))].join("");
