import type { Edit, Mutant } from "./mutant.ts";

const detectedBy =
  (tests: string) =>
  (id: string, what: string, edit: Edit): Mutant => ({
    id,
    what,
    detectedBy: { tests },
    edits: [edit],
  });

const mutant = detectedBy("engine/leader/notify.test.ts");
const mailMutant = detectedBy("tests/mail/random-failures.test.ts");

/** Bugs in the delivery of notifications. */
export const NOTIFICATION_MUTANTS: readonly Mutant[] = [
  mutant("W1", "a notification is lost when its job is removed", {
    file: "engine/state/flows/job-notifications.ts",
    find: "JSON.stringify({ ...contentOfJob(state, job, target), ...route })",
    replace: '""',
  }),
  mutant("W2", "a new leader ignores Retry-After", {
    file: "engine/leader/notify.ts",
    find: "if (notBefore > replica.time())",
    replace: "if (false)",
  }),
  mutant("W3", "a message is sent unsigned when its secret is unavailable", {
    file: "engine/leader/notification-message.ts",
    find: 'err("its signing secret was removed, or the owner may no longer use it")',
    replace: "ok({ secret: null, urlSecret })",
  }),
  mutant("W4", "a rejected message is retried", {
    file: "engine/leader/notify.ts",
    find: "isPermanent || isLate(one)",
    replace: "isLate(one)",
  }),
  mutant("W5", "each failed step of a flow gets its own message", {
    file: "engine/leader/notify.ts",
    find: "return !overdueFlows.has(flow.id);",
    replace: "return false;",
  }),
  mailMutant("W6", "schedules share an email", {
    file: "engine/leader/mail-pacing.ts",
    find: "one.topic.key === first.topic.key &&",
    replace: "",
  }),
  mailMutant("W7", "a storm gets any number of summaries", {
    file: "engine/leader/mail-pacing.ts",
    find: "if (window.hasSummary) return null;",
    replace: "",
  }),
  mailMutant("W8", "a subject ends an alert that has begun again", {
    file: "engine/notifications/headline.ts",
    find: 'changes.at(-1)?.state === "resolved"',
    replace: 'changes.some(({ state }) => state === "resolved")',
  }),
];
