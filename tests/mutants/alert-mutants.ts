import type { Edit, Mutant } from "./mutant.ts";

const DUE_ALERTS = "engine/schedules/leader/due-alerts.ts";
const DEADLINE = "engine/schedules/leader/deadline.ts";

const mutant = (id: string, what: string, edit: Edit): Mutant => ({
  id,
  what,
  detectedBy: { tests: "tests/lineage/shell/shell.test.ts" },
  edits: [edit],
});

/** Bugs by which a schedule is noisier, quieter or less exact than a script under cron. */
export const ALERT_MUTANTS: readonly Mutant[] = [
  mutant("AL1", "no alert ever begins", {
    file: DUE_ALERTS,
    find: "changes.push(...beginnings(watched, late));",
    replace: "",
  }),
  mutant("AL2", "every schedule is stuck", {
    file: DUE_ALERTS,
    find: "const detail = unrunnableDetail(watched.schedule);",
    replace: 'const detail: string | undefined = "stuck";',
  }),
  mutant("AL3", "every deadline alerts", {
    file: DEADLINE,
    find: "if (isDeadlineMet(",
    replace: "if (false && isDeadlineMet(",
  }),
  mutant("AL4", "the cursor never advances", {
    file: "engine/schedules/state/runs/conclude-run.ts",
    find: "heldBy ? run : finishCarrying",
    replace: "true ? run : finishCarrying",
  }),
  mutant("AL5", "NL_PREVIOUS_AT never advances", {
    file: "engine/schedules/state/runs/carry.ts",
    find: "if (!carries(definition)) return { previousAt };",
    replace: "if (!carries(definition)) return {};",
  }),
  mutant("AL6", "a held cursor raises no alert", {
    file: "engine/schedules/state/alerts/owed-times.ts",
    find: "heldCursor(view, schedule)",
    replace: "undefined",
  }),
  mutant("AL7", "a late file meets the next deadline despite done_from", {
    file: DEADLINE,
    find: "doneFrom === undefined ?",
    replace: "true ?",
  }),
  mutant("AL8", "an active alert begins again at every review", {
    file: DUE_ALERTS,
    find: "health.alerts.some((one) => one.kind === kind) ? undefined : find(watched)",
    replace: "find(watched)",
  }),
];
