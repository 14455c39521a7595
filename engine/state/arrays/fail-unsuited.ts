import { EVERY_NODE_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import { endJob } from "../jobs/end-job.ts";
import type { LogCommand } from "../log-command.ts";

type FailUnsuited = {
  readonly kind: "fail-unsuited";
  readonly jobId: JobId;
  readonly detail: string;
};

/** Fails an element of an `all_nodes` array whose node cannot run it, unless it was assigned since. */
export const FAIL_UNSUITED: LogCommand<FailUnsuited, "failUnsuited"> = {
  kind: "fail-unsuited",
  level: EVERY_NODE_LEVEL,
  describe: ({ jobId }) => `fail ${jobId}, which its node cannot run`,
  apply: (applying, { jobId, detail }) => {
    const job = applying.state.jobs.get(jobId);
    if (job?.state !== "pending") return applying.done(true);
    endJob(applying, job, { state: "failed", reason: "not-started", notBefore: null, detail });
    return applying.done();
  },
};
