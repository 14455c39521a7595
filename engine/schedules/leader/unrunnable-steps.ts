import { removedFieldText } from "../../model/jobs/removed-fields.ts";
import type { Schedule } from "../state/schedule.ts";
import { scheduledSpecs } from "../state/start-run.ts";

const NAMED_STEPS_MAX = 5;

/** A schedule is reviewed as often as each second, and decoding its steps is slow. */
const details = new WeakMap<Schedule["jobs"], string | undefined>();

/** The text of the alert `stuck` for a schedule with steps that nl does not run (ADR-0172). */
export const unrunnableDetail = ({ jobs }: Schedule): string | undefined =>
  details.getOrInsertComputed(jobs, describe);

function describe(jobs: Schedule["jobs"]): string | undefined {
  const [first, ...others] = scheduledSpecs(jobs).flatMap(({ name, spec }) => {
    const text = removedFieldText(spec);
    return text === null ? [] : { name, text };
  });
  if (first === undefined) return undefined;
  const detail = `step ${first.name} cannot run: ${first.text}`;
  if (others.length === 0) return detail;
  const names = others.slice(0, NAMED_STEPS_MAX).map(({ name }) => name);
  return `${detail}; also change ${names.join(", ")}${others.length > names.length ? ", …" : ""}`;
}
