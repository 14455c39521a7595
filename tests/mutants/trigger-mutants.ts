import type { Edit, Mutant } from "./mutant.ts";

const STATUS = "engine/schedules/state/needs-status.ts";
const DELIVERY = "engine/schedules/state/start-delivery.ts";

const trigger = (id: string, what: string, edit: Edit): Mutant => ({
  id,
  what,
  detectedBy: "triggers",
  edits: [edit],
});

const zone = (id: string, what: string, edit: Edit): Mutant => ({
  ...trigger(id, what, edit),
  detectedBy: "zones",
});

/** Bugs of the triggers of schedules. */
export const TRIGGER_MUTANTS: readonly Mutant[] = [
  trigger("TR1", "a run starts while the needed run is still running", {
    file: STATUS,
    find: 'if (state === "running") return { kind: "waiting", detail: run };',
    replace: 'if (state === "running") return READY;',
  }),
  trigger("TR2", "a failure skips the waiting run, so no rerun releases it", {
    file: STATUS,
    find: 'if (state === "failed") return { kind: "stuck"',
    replace: 'if (state === "failed") return { kind: "skipped"',
  }),
  trigger("TR3", "a needed time that is not decided yet counts as missed", {
    file: "engine/schedules/state/needed-run.ts",
    find: 'if (at > needed.lastAt) return "waiting";',
    replace: "",
  }),
  trigger("TR4", "a repeated delivery is another run", {
    file: DELIVERY,
    find: "if (isDelivered(state, schedule, runId)) return applying.done(true);",
    replace: "",
  }),
  trigger("TR5", "the overlap policy drops a delivery", {
    file: DELIVERY,
    find: "if (isDelivered(state, schedule, runId))",
    replace:
      "if (isDelivered(state, schedule, runId) || schedule.running.some((id) => isLive(state, id)))",
  }),
  zone("ZN1", "a leader keeps the instant that other time zone rules have planned", {
    file: "engine/schedules/calendar/planned-time.ts",
    find: "if (nextAt > lastAt) return movedInstant(schedule, nextAt);",
    replace: "if (nextAt > lastAt) return nextAt;",
  }),
  zone("ZN2", "a run that new time zone rules move into the past counts as late", {
    file: "engine/schedules/leader/next-firing.ts",
    find: "Math.max(0, (schedule.nextAt ?? 0) - nextAt);",
    replace: "0;",
  }),
  zone("ZN3", "a firing does not store the next wall time", {
    file: "engine/schedules/state/fire-schedule.ts",
    find: "nextAt, nextWall: command.nextWall };",
    replace: "nextAt };",
  }),
];
