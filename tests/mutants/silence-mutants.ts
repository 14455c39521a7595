import type { Mutant } from "./mutant.ts";

const DUE_ALERTS = "engine/schedules/leader/due-alerts.ts";
const WAITING = "engine/schedules/state/alerts/waiting-times.ts";
const JOBS = "engine/schedules/state/alerts/overdue-jobs.ts";
const GRACES = "engine/schedules/state/alerts/graces.ts";
const DROPPED = "engine/schedules/state/alerts/dropped-times.ts";
const STUCK = "engine/schedules/leader/stuck-alert.ts";
const OVERDUE = "engine/schedules/state/alerts/overdue-times.ts";

const mutant = (
  id: string,
  what: string,
  [file, find, replace]: readonly [string, string, string],
): Mutant => ({
  id,
  what,
  detectedBy: { tests: "tests/silence/silence.test.ts" },
  edits: [{ file, find, replace }],
});

/** Alerts that are too quiet or too noisy. SI3 to SI13 each remove a row of the table of graces. */
export const SILENCE_MUTANTS: readonly Mutant[] = [
  mutant("SI1", "no alert ever begins", [
    DUE_ALERTS,
    "changes.push(...beginnings(watched, late));",
    "",
  ]),
  mutant("SI2", "every schedule is stuck", [
    DUE_ALERTS,
    "const detail = unrunnableDetail(watched.schedule);",
    'const detail: string | undefined = "stuck";',
  ]),
  mutant("SI3", "a failed need has a day", [WAITING, "owed.isBroken || isLong", "isLong"]),
  mutant("SI4", "a wait for a node has a day", [GRACES, "millis >= HOUR_MILLIS &&", "false &&"]),
  mutant("SI5", "a need in progress is never late", [
    WAITING,
    "owed.isBroken || isLong",
    "owed.isBroken",
  ]),
  mutant("SI6", "a turn is never late", [JOBS, ": wait.isLong;", ": false;"]),
  mutant("SI7", "a queued time is never overdue", [
    OVERDUE,
    "...overdueInQueue(review, waits),",
    "",
  ]),
  mutant("SI8", "an undecided time is never overdue", [
    OVERDUE,
    "...overdueUndecided(review),",
    "",
  ]),
  mutant("SI9", "a rare drop has a day", [DROPPED, "!isFrequent(review, at) ||", ""]),
  mutant("SI10", "a second replaced run has a day", [
    DROPPED,
    'drop === "replaced" && followsReplacedRun',
    "false && followsReplacedRun",
  ]),
  mutant("SI11", "an outage is always brief", [DUE_ALERTS, "!leavesGap(watched, run)", "true"]),
  mutant("SI12", "an absence is always brief", [
    DROPPED,
    "return leavesGap(review, run);",
    "return false;",
  ]),
  mutant("SI13", "a frequent drop is never overdue", [OVERDUE, "...droppedForDay(review),", ""]),
  mutant("SI14", "each late run ends the alert", [
    OVERDUE,
    "isSettling: false }).length > 0) return false;",
    "isSettling: false }).length > 0) return false; else return true;",
  ]),
  mutant("SI15", "a message stands for all later times", [STUCK, "movedAt > one.sentAt", "false"]),
  mutant("SI16", "a run never hangs", [JOBS, "millis >= HANG_MILLIS &&", "false &&"]),
];
