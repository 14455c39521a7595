import type { Client } from "../../../engine/client/client.ts";
import { CALLER_ENV_LEVEL } from "../../../engine/model/feature-level.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import {
  environmentVariables,
  plainEnvironment,
  submittedEnvironment,
  withListedVariables,
} from "../../../engine/model/jobs/caller-environment.ts";
import { GPU_IDS_VARIABLE } from "../../../engine/model/node/gpus.ts";
import { variableBytes } from "../../cli/input/invalid-utf8.ts";
import { nlFailure, orFail } from "../../cli/nl-failure.ts";
import type { World } from "../../cli/world.ts";

/** These describe the caller's own job, or its access to nl. The node sets PWD. */
const OWN = /^(?:NL_|SLURM_|(?:PWD|TRACEPARENT)$)/;
const GPUS = /^(?:(?:CUDA|NVIDIA|ROCR|HIP)_VISIBLE_DEVICES|GPU_DEVICE_ORDINAL)$/;
/** Every shell sets these anew. */
const OF_SHELL = /^(?:_|SHLVL|OLDPWD)$/;

/** The `callerEnv` of a submission. */
export function wholeEnvironment(env: World["env"]): string {
  const hasAssignedGpus = GPU_IDS_VARIABLE in env || "SLURM_JOB_ID" in env;
  const isOwn = (name: string, value: string): boolean =>
    OWN.test(name) ||
    (hasAssignedGpus && GPUS.test(name)) ||
    // It is deleted with the caller's job.
    (name === "TMPDIR" && value.startsWith("/tmp/nl-task-"));
  const entries = Object.entries(env).flatMap(([name, value]) =>
    value === undefined || isOwn(name, value) ? [] : [variableBytes(name, value), Buffer.of(0)],
  );
  return plainEnvironment(Buffer.concat(entries));
}

/** A cluster that cannot encrypt the environment accepts the job only if it would lack nothing. */
export async function fitEnvironment(
  spec: JobSpec,
  client: Pick<Client, "hasLevel">,
): Promise<JobSpec> {
  const entries = submittedEnvironment(spec.callerEnv ?? "");
  if (entries === null || orFail(await client.hasLevel(CALLER_ENV_LEVEL))) return spec;
  const variables = environmentVariables(entries);
  const listed = withListedVariables(spec, variables);
  const lacking = Object.keys(variables).some(
    (name) => !(name in listed.env || OF_SHELL.test(name)),
  );
  if (!lacking) return listed;
  throw nlFailure(
    "refused",
    `--here cannot pass your environment until the cluster is at feature level ${CALLER_ENV_LEVEL}`,
    'finish the upgrade, or pass only what the job needs: env -i HOME="$HOME" PATH="$PATH" nl … -e NAME=VALUE',
  );
}
