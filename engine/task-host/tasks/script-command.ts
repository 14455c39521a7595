import {
  PRIVATE_DIRECTORY,
  readInterpreter,
  runScriptFile,
  shellQuote,
} from "../../model/jobs/script-file.ts";
import type { TaskLaunch } from "../drivers/task-driver.ts";

/** Every sandbox and container has its own, and unlike /tmp it is never kept or shared. */
const SANDBOX_DIRECTORY = "/dev/shm/nl";

/**
 * Makes a job file's `run`, which arrives as `sh -ec SCRIPT`, obey its `#!` line. Only a shell inside
 * the sandbox can find out whether the line's shell is installed. If not, it prints a note, which
 * is also passed to `onNote`.
 */
export function withInterpreter(
  launch: TaskLaunch,
  { hasSandbox, onNote }: { readonly hasSandbox: boolean; readonly onNote: (note: string) => void },
): TaskLaunch {
  const [program, flags, script = "", ...rest] = launch.spec.command;
  const isScript = program === "sh" && flags === "-ec" && rest.length === 0;
  const interpreter = isScript ? readInterpreter(script) : null;
  if (interpreter === null) return launch;
  const { words, shellIndex } = interpreter;
  const running = (code: string): TaskLaunch => ({
    ...launch,
    spec: { ...launch.spec, command: ["sh", "-c", code, "nl", script] },
  });
  if (shellIndex === null) {
    const directory = hasSandbox ? SANDBOX_DIRECTORY : PRIVATE_DIRECTORY;
    return running(
      runScriptFile({ directory, print: 'printf %s "$1"; shift', interpreter: words }),
    );
  }
  const note = `sh ran the script, because ${words[shellIndex]} of its #! line is not installed`;
  let isFirst = true;
  return {
    ...running(runShell(words, shellIndex, note)),
    onOutput(stream, bytes) {
      if (stream === "stderr" && isFirst) {
        isFirst = false;
        if (Buffer.from(bytes).includes(note)) onNote(note);
      }
      return launch.onOutput(stream, bytes);
    },
  };
}

/** A shell that is not at its path may be elsewhere, as bash is in /usr/local/bin in some images. */
function runShell(words: readonly string[], shellIndex: number, note: string): string {
  const path = words[shellIndex] ?? "";
  const candidates = [path, path.slice(path.lastIndexOf("/") + 1)].map(shellQuote);
  const wrapper = words.slice(0, shellIndex).map(shellQuote);
  // `-` and `--` end the options, and more follow.
  const options = words.slice(shellIndex + 1).filter((word) => !/^--?$/.test(word));
  const command = [...wrapper, '"$nl_shell"', ...options.map(shellQuote)];
  return `for nl_shell in ${candidates.join(" ")}; do
  command -v "$nl_shell" >/dev/null && exec ${command.join(" ")} -ec "$1"
done
printf '%s\\n' ${shellQuote(`nl: ${note}`)} >&2
exec sh -ec "$1"`;
}
