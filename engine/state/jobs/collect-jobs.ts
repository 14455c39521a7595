import type { JobId } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import { type LogCommand, summarize } from "../log-command.ts";
import { parseEnum } from "../parse-enum.ts";
import type { ExpiryRule } from "../store/expired-jobs.ts";
import { isJobFinished } from "./attempts/attempt-lifecycle.ts";

type CollectJobs = {
  readonly kind: "collect-jobs";
  readonly jobIds: readonly JobId[];
  /** `request`: the elements of an array that a user removes. */
  readonly rule: ExpiryRule;
};

const RULES = ["age", "room", "request"] as const satisfies readonly ExpiryRule[];

export const COLLECT_JOBS: LogCommand<CollectJobs, "collectJobs"> = {
  kind: "collect-jobs",
  wireCase: "collectJobs",
  level: 2,
  encode: ({ jobIds, rule }) => ({ jobIds: [...jobIds], rule }),
  decode: ({ jobIds, rule }) => ({
    kind: "collect-jobs",
    jobIds: jobIds as JobId[],
    rule: parseEnum(RULES, rule),
  }),
  describe: ({ jobIds, rule }) => `let go for ${rule}: ${summarize(jobIds, String)}`,
  apply: applyCollectJobs,
};

/**
 * Lets go of what the leader has chosen. It names the jobs, so that every node lets go of the same
 * ones; any that somebody has removed meanwhile are none of its business.
 */
function applyCollectJobs(applying: Applying, command: CollectJobs): Outcome {
  for (const jobId of command.jobIds) {
    const job = applying.state.jobs.get(jobId);
    if (job === undefined || !isJobFinished(job)) continue;
    // Where there is no room, new jobs count more.
    const stays = command.rule === "age" && applying.state.neededBy(job) !== null;
    if (!stays) applying.removeJob(job, command.rule);
  }
  return applying.done();
}
