import { resolve } from "node:path";
import { cleanLine } from "../../../../engine/lib/text/clean-text.ts";
import { shellQuote } from "../../../../engine/lib/text/shell-word.ts";
import type { JobSpec } from "../../../../engine/model/job-spec.ts";
import { TASK_SIGNALS } from "../../../../engine/model/jobs/task-signals.ts";
import { slurmId } from "./slurm-id.ts";

/** The output files of a batch script that runs with `here`, as sbatch(1) names and opens them. */

type Part =
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "symbol"; readonly letter: string; readonly width: number };

/** The options, and sbatch's input variables for them, which `--env` overrides. */
export const STREAM_VARIABLES = {
  output: "SBATCH_OUTPUT",
  error: "SBATCH_ERROR",
  input: "SBATCH_INPUT",
  "open-mode": "SBATCH_OPEN_MODE",
} as const;

/** Slurm's value of `%a` outside an array. */
const NO_INDEX = "4294967294";

const NUMBERS: Readonly<Record<string, string>> = {
  A: `\${SLURM_ARRAY_JOB_ID:-$SLURM_JOB_ID}`,
  a: `\${SLURM_ARRAY_TASK_ID:-${NO_INDEX}}`,
  b: `$((\${SLURM_ARRAY_TASK_ID:-${NO_INDEX}} % 10))`,
  J: "$SLURM_JOB_ID",
  j: "$SLURM_JOB_ID",
  n: "0",
  t: `\${SLURM_PROCID:-0}`,
};

const NAMES: Readonly<Record<string, string>> = {
  N: "$(uname -n | cut -d. -f1)",
  s: `\${SLURM_STEP_ID:-batch}`,
  u: "$(id -un)",
  x: "$SLURM_JOB_NAME",
};

const FORWARDED = TASK_SIGNALS.filter((name) => !["KILL", "STOP", "CONT", "TERM"].includes(name));

/**
 * The script writes to the files itself, and `tail` copies them to the job's output. The shell stays
 * as the main process, because the job would otherwise end before `tail` has read the last lines.
 * It passes signals on, except the SIGTERM of a cancel, which reaches every process: `nl_idle` too.
 * A signal interrupts `wait`; a second `wait` returns 127 if the first had the exit code after all.
 * The script inherits the job's output as descriptor 9, so that nl waits for its background processes.
 */
const RUN = `nl_open() {
  { [ -d "\${1%/*}/" ] || mkdir -p -- "\${1%/*}"; } && true >>"$1" &&
    { [ "$nl_mode" = append ] || true >"$1"; } && return
  echo "cannot write $1; for another file, change --output or --error of the script" >&2; exit 1
}
nl_size() { if [ -f "$1" ]; then wc -c <"$1"; else echo 0; fi; }
nl_copy() {
  [ ! -f "$1" ] || { trap '' TERM; exec tail -c "+$(($2 + 1))" -f -s 0.05 --pid=$nl_job "$1"; }
}
nl_open "$nl_out"; nl_open "$nl_err"
exec 6>>"$nl_out" 7>>"$nl_err" 8<&0
if ! env --default-signal=INT true 2>/dev/null; then
  echo "the output is only in $nl_out: copying it needs GNU coreutils 8.31" >&2
  exec "$@" 9>&1 >&6 2>&7 6>&- 7>&- 8<&-
fi
nl_out_at=$(nl_size "$nl_out") nl_err_at=$(nl_size "$nl_err")
for nl_signal in ${FORWARDED.join(" ")}; do
  trap "nl_again=1; kill -$nl_signal \\$nl_job 2>/dev/null" $nl_signal
done
trap 'nl_again=1; { sleep 1; kill -0 $nl_idle && kill $nl_job; } >/dev/null 2>&1 &' TERM
sleep 2147483647 >/dev/null 2>&1 & nl_idle=$!
env --default-signal=INT,QUIT "$@" 9>&1 <&8 >&6 2>&7 6>&- 7>&- 8<&- & nl_job=$!
nl_copy "$nl_out" "$nl_out_at" 2>/dev/null & nl_copies=$!
[ "$nl_err" -ef "$nl_out" ] || { nl_copy "$nl_err" "$nl_err_at" >&2 2>/dev/null & nl_copies="$nl_copies $!"; }
wait $nl_job 2>/dev/null; nl_code=$?
while [ -n "$nl_again" ] && [ $nl_code -gt 128 ]; do
  nl_again=; wait $nl_job 2>/dev/null; nl_next=$?
  [ $nl_next = 127 ] || nl_code=$nl_next
done
kill -KILL $nl_idle 2>/dev/null
wait $nl_copies 2>/dev/null
exit $nl_code`;

/** A command that runs its arguments with the job's files. */
export function outputCommand(spec: JobSpec): readonly string[] {
  const { output, error } = outputPatterns(spec);
  const input = streamOption(spec, "input");
  const script = [
    `nl_out=${patternWord(output)} nl_err=${patternWord(error)}`,
    `nl_mode=${/^a/i.test(streamOption(spec, "open-mode")) ? "append" : "truncate"}`,
    ...(input === "" ? [] : [`exec <${patternWord(input)}`]),
    RUN,
  ];
  return ["sh", "-c", script.join("\n"), "nl"];
}

export function describeOutputFiles(spec: JobSpec, jobId: string): string {
  const { output, error } = outputPatterns(spec);
  const path = (pattern: string) => resolve(spec.here, knownName(pattern, spec, jobId));
  const errors = error === output ? "" : `, and its errors to ${path(error)}`;
  return cleanLine(`the script writes its output to ${path(output)}${errors}`);
}

function outputPatterns(spec: JobSpec): { readonly output: string; readonly error: string } {
  const output =
    streamOption(spec, "output") || (spec.array === null ? "slurm-%j.out" : "slurm-%A_%a.out");
  return { output, error: streamOption(spec, "error") || output };
}

const streamOption = ({ env }: JobSpec, option: keyof typeof STREAM_VARIABLES): string =>
  (env[STREAM_VARIABLES[option]] ?? "").replace(/^none$/i, "/dev/null");

/** A backslash turns all symbols off, and an unknown symbol stands for itself. */
function parsePattern(pattern: string): readonly Part[] {
  if (pattern.includes("\\")) return [{ kind: "text", text: pattern.replace(/\\(.?)/g, "$1") }];
  return pattern.split(/(%%|%\d*[AabJjNnstux])/).map((text, at): Part => {
    if (at % 2 === 0 || text === "%%") return { kind: "text", text: at % 2 === 0 ? text : "%" };
    const width = Math.min(Number(text.slice(1, -1)), 10);
    return { kind: "symbol", letter: text.slice(-1), width };
  });
}

/** The shell word for a file name pattern. It has a slash, so that it cannot be read as an option. */
export function patternWord(pattern: string): string {
  const words = parsePattern(pattern.startsWith("/") ? pattern : `./${pattern}`).map((part) => {
    if (part.kind === "text") return shellQuote(part.text);
    const number = NUMBERS[part.letter];
    if (number === undefined) return `"${NAMES[part.letter]}"`;
    const step = part.letter === "J" ? `\${SLURM_STEP_ID:+.$SLURM_STEP_ID}` : "";
    return `"${part.width === 0 ? number : `$(printf %0${part.width}d "${number}")`}${step}"`;
  });
  return words.join("");
}

/** Fills in the symbols that are known at submission. */
function knownName(pattern: string, { array, name }: JobSpec, jobId: string): string {
  const id = slurmId(jobId);
  const ofOneJob = array === null ? { J: id, j: id, a: NO_INDEX } : {};
  const numbers: Readonly<Record<string, string | undefined>> = { A: id, ...ofOneJob };
  const texts = parsePattern(pattern).map((part) => {
    if (part.kind === "text") return part.text;
    if (part.letter === "x") return name;
    return numbers[part.letter]?.padStart(part.width, "0") ?? `%${part.width || ""}${part.letter}`;
  });
  return texts.join("");
}
