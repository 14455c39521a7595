import type { FieldCheck } from "./checks.ts";
import type { Fields } from "./document-error.ts";

/** Commands that can hide a failure. `job` includes its defaults. */
export function commandLints(job: Fields): FieldCheck[] {
  const field = job["run"] === undefined ? "command" : "run";
  const script = [job[field] ?? []].flat().join(" ").replaceAll("\\\n", " ").trim();
  if (!isSetsidWithoutWait(script.split(/[\n;|&]/).at(-1) ?? "")) return [];
  const sentence = "setsid can exit with 0 although its command fails; use setsid --wait";
  return [{ name: "detached-command", path: [field], sentence }];
}

/** setsid(1) forks if it leads a process group, as the last command of a job can. */
function isSetsidWithoutWait(command: string): boolean {
  const options = /^\s*(?:\S+ -\w*c )?(?:exec )?(?:\S*\/)?setsid((?: +-\S+)*) /.exec(command)?.[1];
  return options !== undefined && !options.includes("w");
}
