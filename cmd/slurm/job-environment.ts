import { SLURM_PREFIX } from "../../engine/model/ids.ts";
import { shellQuote } from "../../engine/model/script-file.ts";
import { isShellName } from "../../engine/model/variable-name.ts";
import { inheritedValue } from "../cli/input/invalid-utf8.ts";
import type { World } from "../cli/world.ts";
import { SET_ON_NODE } from "../jobs/submit/batch/batch-job.ts";
import { splitExport } from "../jobs/submit/batch/directives.ts";

/** The variables of a job from `sbatch`. */

type Variables = Readonly<Record<string, string>>;

export const TASK_OPTIONS: readonly string[] = ["ntasks", "nodes", "ntasks-per-node"];

/** Set to the option that requested several tasks, so that `srun` does not run one instead. */
export const IGNORED_TASKS = "SBATCH_IGNORED_TASKS";

/** A job's variables are stored in the cluster and its backups, so these are passed only by name. */
const CREDENTIAL_NAME =
  /TOKEN(?!IZ)|SECRET|PASS(?:W|PHRASE|_|$)|KEY(?:S?$|_)|CREDENTIAL|AUTH(?!OR_)|COOKIE|WEBHOOK|PRIVATE|_(?:PWD|PAT|DSN)$/i;
const CREDENTIAL_VALUE = /:\/\/[^\s/@]+@|PRIVATE KEY|password=/i;
const TOKEN_COUNT = /^\w*TOKENS\w*=\d{1,9}$/i;

const NOT_INHERITED = /^(?:SBATCH_\w+|CUDA_VISIBLE_DEVICES|TRACEPARENT|__proto__)$/;

/** A spec cannot set these, but an `sbatch` within the job must reach the same cluster. */
const CONNECTION = ["NL_ADDR", "NL_CONTEXT", "NL_DATA_DIR", "NL_CA", "NL_CERT", "NL_KEY"];

/** Replaces the hashed ids. A rerun has an ordinary job id, and keeps them. */
const SET_IDS = `nl_id=\${NL_ARRAY_ID:-$NL_JOB_ID}
case $nl_id in ${SLURM_PREFIX}${"[0-9]".repeat(10)})
  SLURM_JOB_ID=$((1\${nl_id#${SLURM_PREFIX}} - 10000000000))
  [ -z "$NL_ARRAY_ID" ] ||
    SLURM_ARRAY_JOB_ID=$SLURM_JOB_ID SLURM_JOB_ID=$((SLURM_JOB_ID + 1 + NL_ARRAY_INDEX))
  SLURM_JOBID=$SLURM_JOB_ID
esac`;

/** The variables for a value of `--export`, such as `ALL,NAME,NAME=VALUE`. */
export function exportedVariables(option: string, own: World["env"]): Variables {
  const parts = splitExport(option).filter((part) => !/^(?:ALL|NONE|NIL)$/i.test(part));
  const inheritsAll = splitExport(option).some((part) => /^ALL$/i.test(part));
  const inherited = Object.keys(own).filter((name) => inheritsAll && isInherited(name, own));
  const entries = [...inherited, ...parts].flatMap((part) => {
    const [, name = part, value = inheritedValue(name, own)] = /^([^=]+)=(.*)$/s.exec(part) ?? [];
    return value === undefined ? [] : [[name, value] as const];
  });
  return Object.fromEntries(entries);
}

const isInherited = (name: string, own: World["env"]): boolean =>
  isShellName(name) &&
  !NOT_INHERITED.test(name) &&
  !SET_ON_NODE.test(name) &&
  (!CREDENTIAL_NAME.test(name) || TOKEN_COUNT.test(`${name}=${own[name]}`)) &&
  !CREDENTIAL_VALUE.test(own[name] ?? "");

/** A command that sets the remaining variables, logs `warnings`, and runs its arguments. */
export function setupCommand(own: World["env"], warnings: readonly string[]): readonly string[] {
  const script = [
    SET_IDS,
    ...CONNECTION.flatMap((name) => (own[name] ? `export ${name}=${shellQuote(own[name])}` : [])),
    ...warnings.map((warning) => `printf '%s\\n' ${shellQuote(warning)} >&2`),
    'exec "$@"',
  ];
  return ["sh", "-c", script.join("\n"), "nl"];
}
