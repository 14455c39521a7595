import { nextInstant } from "../../calendar/instants.ts";
import { type Unit, unitOf } from "../../calendar/moved-times.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { hasSeveralMachines } from "../../model/jobs/machine-list.ts";
import type { ScheduleDefinition } from "../../model/schedule.ts";
import { type NamedStep, StepGraph } from "../flows/step-graph.ts";
import { type Warning, warningTexts } from "../warnings.ts";
import { hasCursor } from "./outcome-warnings.ts";

type Schedules = ReadonlyMap<string, ScheduleDefinition>;

/** The checks of a set of schedules that only `nl validate --lint` runs. */
export function lintWarnings(
  schedules: readonly ScheduleDefinition[],
  now: UnixMillis,
): readonly string[] {
  const byName = new Map(schedules.map((schedule) => [schedule.name, schedule]));
  return schedules.flatMap((schedule) => {
    const warnings = [...partialPeriods(schedule, byName, now), ...machineCopies(schedule)];
    const texts = warningTexts(warnings, { accept: schedule.accept, isLint: true });
    return [...new Set(texts)].map((text) => `schedule ${schedule.name}: ${text}`);
  });
}

/** With a cursor, the latest run has also done the work of the days that failed. */
function partialPeriods(dependent: ScheduleDefinition, all: Schedules, now: UnixMillis): Warning[] {
  const { needs = [] } = dependent;
  const unit = needs.length > 0 ? nextUnit(dependent, all, now) : undefined;
  if (unit !== "week" && unit !== "month") return [];
  return needs
    .flatMap((name) => all.get(name) ?? [])
    .filter((needed) => nextUnit(needed, all, now) === "day" && !hasCursor(needed))
    .map(({ name }) => ({
      name: "partial-period",
      sentence:
        `it waits only for the latest run of ${name}, and starts even if other days of the ${unit} ` +
        "have failed; if it requires every day, check the data in its first step",
    }));
}

/** A schedule without times has those of its first need. The needs may still contain a cycle. */
function nextUnit(schedule: ScheduleDefinition, all: Schedules, now: UnixMillis): Unit | undefined {
  const chain = new Set([schedule]);
  for (const one of chain) {
    const calendar = { ...one, startsAt: now };
    const at = nextInstant(calendar, now);
    if (at !== null) return unitOf(calendar, at);
    const first = all.get(one.needs?.[0] ?? "");
    if (first !== undefined) chain.add(first);
  }
  return undefined;
}

/** Each attempt chooses its machine anew, and each machine may have its own copy of the directory. */
function machineCopies(schedule: ScheduleDefinition): Warning[] {
  const { jobs, needs = [] } = schedule;
  const graph = new StepGraph(jobs);
  return jobs
    .filter(({ spec }) => hasSeveralMachines(spec.machine))
    .flatMap((step) =>
      [
        mayReadEarlierStep(step, graph) &&
          "a step can miss the files of an earlier one; pass them as outputs, and read $NL_INPUTS",
        hasCursor(schedule) &&
          "the cursor can pass rows that only the other copy has; load into a database server",
        needs.length > 0 &&
          `a run can miss the files of ${needs.join(", ")}; store them on a server`,
      ]
        .filter((risk) => risk !== false)
        .map((risk) => ({
          name: "machine-copy",
          sentence: `it can switch to another machine's copy of ${step.spec.here}, so ${risk}, or use shared storage`,
        })),
    );
}

const mayReadEarlierStep = (step: NamedStep, graph: StepGraph): boolean =>
  !step.spec.command.some((word) => word.includes("NL_INPUTS")) &&
  (step.spec.isFinally ? graph.steps : graph.upstreamOf(step)).some(
    (other) => other !== step && other.spec.here !== "",
  );
