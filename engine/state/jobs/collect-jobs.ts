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
  decode: ({ jobIds, rule }) => ({
    kind: "collect-jobs",
    jobIds: jobIds as JobId[],
    rule: parseEnum(RULES, rule),
  }),
  describe: ({ jobIds, rule }) =>
    `delete finished jobs (${rule === "room" ? "capacity" : rule}): ${summarize(jobIds, String)}`,
  apply: applyCollectJobs,
};

/**
 * Deletes the finished jobs that the leader selected. The command lists them so that every node
 * deletes the same ones. Jobs that were already removed are skipped.
 */
function applyCollectJobs(applying: Applying, command: CollectJobs): Outcome {
  for (const jobId of command.jobIds) {
    const job = applying.state.jobs.get(jobId);
    if (job === undefined || !isJobFinished(job)) continue;
    // When the cluster is full, new jobs take precedence over needed files.
    const stays = command.rule === "age" && applying.state.neededBy(job) !== null;
    if (!stays) applying.removeJob(job, command.rule);
  }
  return applying.done();
}
