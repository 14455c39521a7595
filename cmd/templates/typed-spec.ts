import { statSync } from "node:fs";
import { plainSpec } from "../../engine/documents/jobs/plain-spec.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import { shellWord } from "../cli/program-name.ts";
import { UsageError } from "../cli/usage-error.ts";

/** The job of a command line. A job file in the place of a program would only fail on its node. */
export function typedSpec(words: readonly string[]): JobSpec {
  const [file = ""] = words;
  if (words.length === 1 && isJobFile(file)) {
    const lines = file.endsWith(".jsonl") ? "--jsonl " : "";
    throw new UsageError(`${file} is no program`, `nl submit ${lines}-f ${shellWord(file)}`);
  }
  return plainSpec(words);
}

/** Programs may have such names, too: those can be executed. */
function isJobFile(path: string): boolean {
  if (!/\.(?:ya?ml|jsonl?)$/.test(path)) return false;
  const found = statSync(path, { throwIfNoEntry: false });
  return found?.isFile() === true && (found.mode & 0o111) === 0;
}
