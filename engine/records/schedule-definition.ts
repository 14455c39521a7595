import type { Schedule, ScheduleDefinition } from "../../proto/gen/nl/v1/schedules.ts";
import type { Values } from "../model/job-fields/field.ts";
import { formatNumber } from "../model/job-fields/format-value.ts";
import { PARAMETER_PREFIX } from "../model/run-parameters.ts";
import { CATCH_UP_ALL, SCHEDULE_DEFAULTS } from "../model/schedule.ts";
import { triggersToWire } from "../model/triggers/triggers.ts";
import { definitionOf, withoutEmpty } from "./definition.ts";

const CATCH_UPS: Readonly<Record<number, string>> = { 0: "none", 1: "", [CATCH_UP_ALL]: "all" };

/**
 * A schedule in the fields of a schedule file, without default values. Its jobs are as they run with
 * the default parameter values. Null in a list, which has no specs.
 */
export function scheduleDefinition({ definition, parameters }: Schedule): Values | null {
  const [first] = definition?.jobs ?? [];
  if (definition === undefined || first?.spec === undefined) return null;
  const { description, cron, everyMillis, at, timezone, overlap, catchUpMax = 1 } = definition;
  const triggers = triggersToWire(definition.triggers);
  const inheritsTimes = cron === "" && everyMillis === 0 && at === 0 && triggers.needs.length > 0;
  return withoutEmpty({
    description,
    cron,
    every: duration(everyMillis),
    at: at === 0 ? "" : new Date(at).toISOString(),
    timezone: inheritsTimes || timezone === SCHEDULE_DEFAULTS.timezone ? "" : timezone,
    ...triggers,
    overlap: overlap === SCHEDULE_DEFAULTS.overlap ? "" : overlap,
    catch_up: CATCH_UPS[catchUpMax] ?? catchUpMax,
    jitter: duration(definition.jitterMillis),
    alert: withoutEmpty({
      no_success_for: duration(definition.noSuccessForMillis),
      running_for: duration(definition.runningForMillis),
      failing: definition.alertFailing || undefined,
    }),
    timeout: duration(first.spec.flowTimeoutMillis),
    parameters: parameters.map(({ required, ...one }) =>
      withoutEmpty({ ...one, required: required || undefined }),
    ),
    jobs: steps(definition, false),
    finally: steps(definition, true),
  });
}

const duration = (millis = 0): string | number =>
  millis === 0 ? "" : formatNumber("duration", millis);

/** A step's key gives its name, and the declarations give the variables of the parameters. */
const steps = ({ jobs }: ScheduleDefinition, isFinally: boolean): Values =>
  Object.fromEntries(
    jobs.flatMap(({ name, spec }) => {
      if (spec === undefined || spec.isFinally !== isFinally) return [];
      const own = Object.entries(spec.env).filter(([key]) => !key.startsWith(PARAMETER_PREFIX));
      const env = Object.fromEntries(own);
      return [[name, definitionOf({ ...spec, env, name: spec.name === name ? "" : spec.name })]];
    }),
  );
