import { join } from "node:path";
import { EXECUTABLE_PATH } from "../../../engine/task-host/executable.ts";

/** True inside the compiled binary, where the program is its own runtime. */
const isCompiled = import.meta.path.startsWith("/$bunfs/");

/**
 * The argv that starts this nl again. From source, bunfig.toml is passed explicitly, so that
 * nothing in the current directory is loaded.
 */
export function selfCommand(...words: readonly string[]): readonly string[] {
  if (isCompiled) return [EXECUTABLE_PATH, ...words];
  const root = join(import.meta.dir, "../../..");
  return [
    EXECUTABLE_PATH,
    `--config=${join(root, "bunfig.toml")}`,
    "--no-env-file",
    join(root, "cmd", "nl.ts"),
    ...words,
  ];
}

/** A file that starts this nl, also through a link. */
export const selfProgram = (): string =>
  isCompiled ? EXECUTABLE_PATH : join(import.meta.dir, "../../../scripts/nl");

/** Replaces this process with a new run of nl, keeping its pid and open files. */
export function reexec(
  env: Readonly<Record<string, string | undefined>>,
  rewrite = (word: string): string => word,
): void {
  const words = process.argv.slice(isCompiled ? 2 : 1).map((word) => rewrite(word));
  process.execve?.(EXECUTABLE_PATH, [EXECUTABLE_PATH, ...process.execArgv, ...words], env);
}
