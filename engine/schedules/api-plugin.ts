/** The entry point for assembling the API, and the server around it. */

export { awaitedNeed } from "./api/backfill/need-verdicts.ts";
export { noteOversized, type OversizedDelivery } from "./api/hooks/deliver-webhook.ts";
export { HOOK_OPERATIONS } from "./api/hooks/operations.ts";
export { SCHEDULE_OPERATIONS } from "./api/operations.ts";
export { planBackfillRun } from "./api/reruns/plan-backfill-run.ts";
