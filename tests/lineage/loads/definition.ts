import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { specToMessage } from "../../../engine/model/wire/spec-message.ts";
import { specWith } from "../../../engine/state/testing/test-cluster.ts";
import { ScheduleDefinition } from "../../../proto/gen/nl/v1/schedules.ts";
import { cronOf, type Times, timeOfDay, ZONE } from "./calendar.ts";

export const EMPTY_CODE = 99;
export const TEAM_NAME = "data";

/** A step either reads the new rows or takes those of `read`, and writes them to its sinks. */
type Step = { readonly name: string; readonly sinks: string; readonly carry?: true };

/** In every shape, each of the sinks a and b is written once. */
export const SHAPES = {
  single: [{ name: "read", sinks: "ab", carry: true }],
  chain: [
    { name: "read", sinks: "", carry: true },
    { name: "write", sinks: "ab" },
  ],
  fork: [
    { name: "read", sinks: "", carry: true },
    { name: "write", sinks: "a" },
    { name: "mirror", sinks: "b" },
  ],
  carriedLast: [
    { name: "read", sinks: "" },
    { name: "write", sinks: "ab", carry: true },
  ],
} satisfies Record<string, readonly Step[]>;

/** The schedule `load`, and `report`, which needs it. */
export type Definition = {
  readonly owner: string;
  readonly shape: keyof typeof SHAPES;
  readonly polls: boolean;
  readonly times: Times;
  /** In minutes. */
  readonly doneBy: number | null;
  readonly overlap: string;
  readonly catchUpMax: number;
  readonly keepRuns: number | undefined;
  /** Null takes the times of `load`. */
  readonly reportTimes: Times | null;
};

/** A trial has other parameter values, with which it writes to no sink. */
export const stepSpecs = ({ shape, polls }: Definition, isTrial = false) =>
  SHAPES[shape].map(({ name, sinks, carry }: Step): { name: string; spec: JobSpec } => ({
    name,
    spec: specWith({
      name,
      env: { SINKS: isTrial ? "" : sinks },
      result: "/tmp/cursor.json",
      carry: carry === true,
      emptyOnExit: polls && name === "read" ? EMPTY_CODE : 0,
      after: name === "read" ? [] : [{ job: "read", when: "success" }],
    }),
  }));

export function definitionMessages(definition: Definition): readonly ScheduleDefinition[] {
  const { times, doneBy, overlap, catchUpMax, keepRuns, reportTimes } = definition;
  const options = { overlap, catchUpMax, keepRuns, team: TEAM_NAME };
  const load = { name: "load", cron: cronOf(times), timezone: ZONE, ...options };
  const report = { name: "report", triggers: { needs: ["load"] } };
  return [
    {
      ...ScheduleDefinition.fromPartial(load),
      doneBy: doneBy === null ? undefined : timeOfDay(doneBy),
      jobs: stepSpecs(definition).map(({ name, spec }) => ({ name, spec: specToMessage(spec) })),
    },
    {
      ...ScheduleDefinition.fromPartial({
        ...report,
        ...(reportTimes && { cron: cronOf(reportTimes), timezone: ZONE }),
      }),
      jobs: [{ name: "report", spec: specToMessage(specWith({ name: "report" })) }],
    },
  ];
}
