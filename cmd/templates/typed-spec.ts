import { statSync } from "node:fs";
import { plainSpec } from "../../engine/documents/jobs/plain-spec.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import { literalCommand } from "../../engine/model/jobs/default-name.ts";
import { shellWord } from "../cli/program-name.ts";
import { UsageError } from "../cli/usage-error.ts";

/** The job of a command line. Rejects a job file given as the program, which would fail later. */
export function typedSpec(words: readonly string[]): JobSpec {
  const [file = ""] = words;
  if (words.length === 1 && isJobFile(file)) {
    const lines = file.endsWith(".jsonl") ? "--jsonl " : "";
    throw new UsageError(
      `${file} is a job file, not a program`,
      `nl submit ${lines}-f ${shellWord(file)}`,
    );
  }
  return plainSpec(literalCommand(words));
}

/** An executable file is a program, whatever its extension. */
function isJobFile(path: string): boolean {
  if (!/\.(?:ya?ml|jsonl?)$/.test(path)) return false;
  const found = statSync(path, { throwIfNoEntry: false });
  return found?.isFile() === true && (found.mode & 0o111) === 0;
}
