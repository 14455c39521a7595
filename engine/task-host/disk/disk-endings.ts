import type { StopCause } from "../../model/disk/plan-host.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { LIMITS } from "../../model/limits.ts";
import type { Ending } from "../tasks/task-end.ts";

const DETAILS: Readonly<Record<StopCause | "tmp", string>> = {
  grown:
    "the node's disk is nearly full, and the job's /work or /tmp had grown the most: " +
    "write less, write to a volume on another disk, or free disk space",
  cache:
    "the node's disk is nearly full, and the job was filling user-cache: " +
    "prune it with a job that mounts user-cache and has no upload or artifacts",
  opaque:
    "the node's disk is full, and nl cannot measure the job's files: " +
    "free disk space, and run the job again",
  tmp: `/tmp is limited to ${LIMITS.diskTmpBytes / 1024 ** 3}Gi: write larger files to /work or a volume`,
};

const OUTPUTS_GROWN =
  "the node's disk is nearly full, and the job's files there, such as $NL_OUTPUTS, had grown the most: " +
  "write less, or free disk space";

/** How an attempt ends that the disk guard has stopped. */
export const diskEnding = (cause: StopCause | "tmp", { outputs }: JobSpec): Ending => ({
  end: "output-limit",
  detail: cause === "grown" && outputs ? OUTPUTS_GROWN : DETAILS[cause],
});
