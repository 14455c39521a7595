import { cronOf, type Times, timeOfDay } from "./calendar.ts";
import { EMPTY_CODE, handlesRows, type Step } from "./graph.ts";

export const TEAM_NAME = "data";

/** The schedule `load`, and `report`, which needs it. */
export type Definition = {
  readonly owner: string;
  readonly steps: readonly Step[];
  readonly times: Times;
  readonly timezone: string;
  /** In minutes. */
  readonly doneBy: number | null;
  readonly doneFrom?: string;
  readonly overlap: string;
  readonly catchUp: string;
  /** A number of runs, or a period that outlasts the history. */
  readonly keep: number | "1y" | null;
  /** The default of the parameter `version`; null = `load` has no parameters. */
  readonly version: string | null;
  /** Null takes the times of `load`. */
  readonly reportTimes: Times | null;
  /** `report` also needs the poll `rates`, which is sometimes quiet. */
  readonly needsRates: boolean;
};

/** The schedules as in a file, each after those that it needs. */
export function documentsOf(definition: Definition): Readonly<Record<string, object>> {
  const { timezone, reportTimes, needsRates } = definition;
  const timing = reportTimes && { cron: cronOf(reportTimes), timezone };
  const job = { ...timing, run: "true", notify: "command" };
  return {
    load: loadDocument(definition),
    ...(needsRates && { rates: { ...job, empty_on_exit: EMPTY_CODE } }),
    report: { ...job, needs: needsRates ? ["load", "rates"] : ["load"] },
  };
}

function loadDocument(definition: Definition): object {
  const { times, timezone, doneBy, doneFrom, overlap, catchUp, keep } = definition;
  return {
    cron: cronOf(times),
    timezone,
    overlap,
    catch_up: catchUp,
    team: TEAM_NAME,
    notify: "command",
    ...(keep !== null && { keep }),
    ...(doneBy !== null && {
      alert: { done_by: timeOfDay(doneBy), ...(doneFrom && { done_from: doneFrom }) },
    }),
    ...jobFields(definition),
  };
}

function jobFields({ steps, version }: Definition): object {
  const [first] = steps;
  if (first !== undefined && steps.length === 1 && version === null) return stepFields(first);
  const byName = (some: readonly Step[]) =>
    Object.fromEntries(some.map((step) => [step.name, stepFields(step)]));
  const last = steps.filter(({ isFinally }) => isFinally);
  return {
    jobs: byName(steps.filter(({ isFinally }) => !isFinally)),
    ...(last.length > 0 && { finally: byName(last) }),
    ...(version !== null && {
      parameters: [
        { name: "version", default: version },
        { name: "target", default: "main" },
      ],
    }),
  };
}

const stepFields = (step: Step): object => ({
  run: "true",
  env: { PROGRAM: JSON.stringify(step.program) },
  ...(step.after.length > 0 && { after: step.after }),
  ...(handlesRows(step) && { result: "result.json", artifacts: ["rows"] }),
  ...step.fields,
});
