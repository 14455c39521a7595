import type { Schedule } from "../../../client/client.ts";
import { NOW } from "./sample-model.ts";

/** One schedule whose last job failed, and a paused one with a missed run. */
export const sampleSchedules = (): readonly Schedule[] => [
  {
    ...schedule("backup", { cron: "15 2 * * *" }, [
      {
        instant: NOW - 86_400_000,
        outcome: "started",
        detail: "",
        jobs: [COMPLETED],
        flowState: "",
      },
      { instant: NOW, outcome: "started", detail: "", jobs: [FAILED], flowState: "" },
    ]),
    state: "failed",
  },
  {
    ...schedule("report", { everyMillis: 600_000, paused: true }, [
      { instant: NOW, outcome: "missed", detail: "", jobs: [], flowState: "" },
    ]),
    state: "paused",
  },
];

const COMPLETED = { id: "01j9xk1pdddd", state: "completed" };
/** The state comes from the sample model's job with this ID. */
const FAILED = { id: "01j9xk4tcccc", state: "running" };

function schedule(
  name: string,
  when: Partial<NonNullable<Schedule["definition"]>>,
  history: Schedule["history"],
): Schedule {
  return {
    definition: {
      name,
      cron: "",
      everyMillis: 0,
      at: 0,
      timezone: "UTC",
      overlap: "skip",
      catchUpMax: 1,
      jitterMillis: 0,
      noSuccessForMillis: 0,
      runningForMillis: 0,
      alertFailing: false,
      paused: false,
      jobs: [],
      source: "",
      ...when,
    },
    principal: "user/alice",
    updatedAt: NOW,
    nextAt: NOW + 3_723_000,
    lastAt: NOW,
    lastSuccessAt: 0,
    missedRuns: 0,
    alerts: [],
    parameters: [],
    history,
    waiting: [],
  };
}
