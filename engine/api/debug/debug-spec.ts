import { commandLine } from "../../model/job-fields/item-rules.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import { type JobSpec, STDOUT_RESULT } from "../../model/job-spec.ts";
import { DEBUG_LABEL } from "../../model/jobs/debug-label.ts";
import { removedField } from "../../model/jobs/removed-fields.ts";
import { LESSER_LABEL, RESTRICTED_LABEL } from "../../model/jobs/restricted.ts";
import { RUNTIME_PATH } from "../../model/node/runtime-path.ts";
import type { Job } from "../../state/cluster-state.ts";
import { PROJECT_LABEL } from "../../state/quotas/quota.ts";
import { DEBUG_NAME_PREFIX } from "./debug-mark.ts";

const HOUR_MILLIS = 3_600_000;
/** A job's own timeout may be seconds, which would end the shell. */
const SESSION_MILLIS_MIN = 12 * HOUR_MILLIS;
const NAME_LENGTH_MAX = 100;

/** Other labels would put the debug job into the selections of its original. */
const KEPT_LABELS: ReadonlySet<string> = new Set([PROJECT_LABEL, RESTRICTED_LABEL, LESSER_LABEL]);

/**
 * The spec of a job that has the sandbox of `job`, whose task ran with `spec`, and idles in it for
 * exec sessions. It only reads its streamed input, so its node stops it when the client is silent.
 */
export function debugSpec(job: Job, spec: JobSpec, withSecrets: boolean): JobSpec {
  const labels = Object.entries(spec.labels).filter(([name]) => KEPT_LABELS.has(name));
  // A node mounts nl's runtime only for a command that names it.
  const runtime = commandLine(spec).some((word) => word.includes(RUNTIME_PATH));
  return {
    ...spec,
    name: DEBUG_NAME_PREFIX + [...(spec.name || job.id)].slice(0, NAME_LENGTH_MAX).join(""),
    labels: { ...Object.fromEntries(labels), [DEBUG_LABEL]: job.id },
    entrypoint: [""],
    command: ["sh", "-c", "read -r _", ...(runtime ? [RUNTIME_PATH] : [])],
    stdin: "",
    // It prints nothing, which is no valid result.
    ...(spec.result === STDOUT_RESULT && { result: "", resultFormat: SPEC_DEFAULTS.resultFormat }),
    // A stored job can name files in its `here` directory, which a new one cannot.
    ...(removedField(spec) && {
      artifacts: [],
      result: "",
      resultFormat: SPEC_DEFAULTS.resultFormat,
    }),
    resumes: undefined,
    callerEnv: undefined,
    interactive: true,
    once: true,
    held: false,
    lacksInput: false,
    mayLackArtifacts: false,
    multilineCursor: false,
    secrets: withSecrets ? spec.secrets : [],
    // The node that ran the job has the same image, and its inputs.
    prefer: job.run?.nodeId ? [`node=${job.run.nodeId}`] : spec.prefer,
    pull: spec.pull === "always" ? "missing" : spec.pull,
    resources: { ...spec.resources, memoryMaxBytes: 0 },
    submittedMemoryBytes: 0,
    timeoutMillis: Math.max(spec.timeoutMillis, SESSION_MILLIS_MIN),
    // A job that never starts cannot detect that its client has disconnected.
    pendingTimeoutMillis: HOUR_MILLIS,
    killGraceMillis: 0,
    retries: SPEC_DEFAULTS.retries,
    onLost: "fail",
    notify: [],
    approve: "",
    // Keeps it out of the dead-letter queue.
    allowFailure: true,
    after: spec.after.map(({ job: id }) => ({ job: id, when: "any" })),
    array: null,
    concurrency: null,
    carry: false,
    emptyOnExit: 0,
    isFinally: false,
    flowTimeoutMillis: 0,
  };
}
