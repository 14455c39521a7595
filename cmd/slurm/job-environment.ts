import { shellQuote } from "../../engine/lib/text/shell-word.ts";
import { SLURM_PREFIX } from "../../engine/model/ids.ts";
import { isShellName } from "../../engine/model/jobs/variable-name.ts";
import { inheritedValue } from "../cli/input/invalid-utf8.ts";
import type { World } from "../cli/world.ts";
import { SET_ON_NODE } from "../jobs/submit/batch/batch-job.ts";
import { splitExport } from "../jobs/submit/batch/directives.ts";
import { isCredential } from "../jobs/submit/is-credential.ts";

/** The variables of a job from `sbatch`. */

type Variables = Readonly<Record<string, string>>;

export const PARTITION = "nl";

/** For `srun`. Snakemake removes the variables of Slurm before it calls that. */
export const GRANTED_CPUS = "NL_SLURM_CPUS";
export const REQUESTED_CPUS = "NL_SLURM_REQUESTED_CPUS";
export const REQUEST = "NL_SLURM_REQUEST";

const NOT_INHERITED = /^(?:SBATCH_\w+|CUDA_VISIBLE_DEVICES|TRACEPARENT|__proto__)$/;

/** A spec cannot set these, but an `sbatch` within the job must reach the same cluster. */
const CONNECTION = ["NL_ADDR", "NL_CONTEXT", "NL_DATA_DIR", "NL_CA", "NL_CERT", "NL_KEY"];

const ON_NODE: Variables = {
  SLURMD_NODENAME: `\${nl_host%%.*}`,
  HOSTNAME: `\${nl_host%%.*}`,
  SLURM_JOB_USER: "$USER",
  SLURM_JOB_UID: "$(id -u)",
  SLURM_JOB_GID: "$(id -g)",
};

/** Whether a variable that is not in the spec is set on the node, or by `srun`. */
export const isSetLater = (name: string): boolean =>
  name in ON_NODE || name.startsWith("SLURM_STEP");

/** Replaces the hashed ids. A rerun keeps those, so it does not overwrite the original's files. */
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
  const inherited = inheritedNames(option, own).filter((name) => !isCredential(name, own[name]));
  const entries = [...inherited, ...parts].flatMap((part) => {
    const [, name = part, value = inheritedValue(name, own)] = /^([^=]+)=(.*)$/s.exec(part) ?? [];
    return value === undefined ? [] : [[name, value] as const];
  });
  return Object.fromEntries(entries);
}

/** The variables that Slurm would pass on for this value of `--export`, and nl does not. */
export function withheldVariables(option: string, own: World["env"]): readonly string[] {
  const passed = exportedVariables(option, own);
  const names = inheritedNames(option, own);
  return names.filter((name) => !Object.hasOwn(passed, name)).sort();
}

function inheritedNames(option: string, own: World["env"]): readonly string[] {
  if (!splitExport(option).some((part) => /^ALL$/i.test(part))) return [];
  return Object.keys(own).filter(
    (name) => isShellName(name) && !NOT_INHERITED.test(name) && !SET_ON_NODE.test(name),
  );
}

type Setup = {
  /** Variables whose names a spec cannot have. */
  readonly reserved: Variables;
  readonly warnings: readonly string[];
};

/** A command that sets the remaining variables, logs the warnings, and runs its arguments. */
export function setupCommand(own: World["env"], setup: Setup): readonly string[] {
  const connection = CONNECTION.flatMap((name) => (own[name] ? [[name, own[name]] as const] : []));
  const script = [
    SET_IDS,
    "read -r nl_host </proc/sys/kernel/hostname",
    ...Object.entries(ON_NODE).map(([name, value]) => `export ${name}="${value}"`),
    ...[...connection, ...Object.entries(setup.reserved)].map(
      ([name, value]) => `export ${name}=${shellQuote(value)}`,
    ),
    ...setup.warnings.map((warning) => `printf '%s\\n' ${shellQuote(warning)} >&2`),
    'exec "$@"',
  ];
  return ["sh", "-c", script.join("\n"), "nl"];
}
