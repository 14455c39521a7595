import type { Edit, Mutant } from "./mutant.ts";

const mutant = (id: string, what: string, edit: Edit): Mutant => ({
  id,
  what,
  detectedBy: { tests: "engine/leader/notify.test.ts" },
  edits: [edit],
});

/** Bugs in the delivery of notifications. */
export const NOTIFICATION_MUTANTS: readonly Mutant[] = [
  mutant("W1", "a notification is lost when its job is removed", {
    file: "engine/state/notifications/add-notifications.ts",
    find: "const isStored = state.featureLevel >= PIPELINES_LEVEL;",
    replace: "const isStored = false;",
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
];
