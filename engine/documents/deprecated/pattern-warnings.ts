import { hasHerePatterns } from "../../model/deprecated/has-here-patterns.ts";
import { type JobSpec, STDOUT_RESULT } from "../../model/job-spec.ts";
import type { NamedStep } from "../flows/step-graph.ts";
import type { Warning } from "../warnings.ts";

/** A longer script is shortened to an ellipsis. */
const SCRIPT_LENGTH_MAX = 120;

/** One warning for a schedule, which shows its first such step with `outputs`. */
export function hereArtifacts(steps: readonly NamedStep[]): readonly Warning[] {
  const [step, ...others] = followedWithPatterns(steps);
  if (step === undefined) return [];
  const { name, spec } = step;
  const removed = spec.resumes === undefined ? "artifacts" : "artifacts and resumes";
  const run = `${scriptOf(spec)} && cp -R --parents ${filesOf(spec)} "$NL_OUTPUTS"`;
  const more =
    others.length === 0 ? "" : `; change ${others.map((one) => one.name).join(", ")} too`;
  const sentence =
    `${name} passes on files with artifacts, which is deprecated with here; remove ${removed}, keep its other fields, and set ` +
    `{outputs: required, run: '${run.replaceAll("'", "''")}'}, which passes on every match, ` +
    `also older ones (nl help deprecated)${more}`;
  return [{ name: "here-artifacts", sentence }];
}

/** The cursor of a later run can pass the rows in the files that a failed run has left. */
export function missingResumes(steps: readonly NamedStep[]): readonly Warning[] {
  const names = followedWithPatterns(steps)
    .filter(({ spec }) => spec.resumes === undefined)
    .map(({ name }) => name);
  if (names.length === 0 || !steps.some(({ spec }) => spec.carry)) return [];
  const sentence =
    `if ${names.join(" or ")} skips the files that a failed run has left, the cursor passes their ` +
    "rows; after the upgrade, replace artifacts with outputs (nl help deprecated)";
  return [{ name: "missing-resumes", sentence }];
}

function followedWithPatterns(steps: readonly NamedStep[]): readonly NamedStep[] {
  const followers = steps.filter(({ spec }) => !spec.isFinally);
  const followed = new Set(followers.flatMap(({ spec }) => spec.after.map(({ job }) => job)));
  return steps.filter(({ name, spec }) => hasHerePatterns(spec) && followed.has(name));
}

/** The script, if it is a short line after which `&&` can follow. */
function scriptOf({ command: [shell, flags, script = "", ...rest] }: JobSpec): string {
  const line = script.trim();
  const isScript = shell === "sh" && flags === "-ec" && rest.length === 0;
  return isScript && line.length <= SCRIPT_LENGTH_MAX && !/[\n#]|[;&]$/.test(line) ? line : "…";
}

/** The patterns as words of sh, which has neither `**` nor braces. */
function filesOf({ artifacts, result }: JobSpec): string {
  const patterns = result === "" || result === STDOUT_RESULT ? artifacts : [...artifacts, result];
  const words = [...new Set(patterns)].map((pattern) => pattern.replace(/\/\*\*$/, ""));
  const isPlain = (word: string): boolean =>
    /^(?!-)[\w./*?=+-]+$/.test(word) && !word.includes("**");
  return words.every(isPlain) ? words.join(" ") : "FILES";
}
