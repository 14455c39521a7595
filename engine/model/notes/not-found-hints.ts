export type HintSpec = {
  readonly command: readonly string[];
  readonly artifacts: readonly string[];
  readonly image: string;
  readonly upload: string;
  readonly here?: string | undefined;
};

type Ended = {
  readonly spec: HintSpec;
  readonly driver: string;
  readonly detail: string;
  readonly exitCode?: number | null | undefined;
};

type Hint = { readonly text: string; readonly localFile: string };

/** The shell's exit code for a program that was not found. */
const EXIT_NOT_FOUND = 127;

/** An absolute path outside the system's directories, at the start of a command. */
const OWN_PATH = /^\/(?!(?:usr|s?bin|lib\w*|etc|run)\/)[\w./-]+(?=\s|$)/;

/** The possible hints for a job whose program was not found, best first. */
export function notFoundHints(ended: Ended): readonly Hint[] {
  const { exitCode, spec, driver } = ended;
  if (exitCode !== EXIT_NOT_FOUND) return [];
  const [program = "", ...rest] = spec.command;
  // One word with spaces is probably a shell command line, as ssh accepts.
  if (rest.length === 0 && /\s/.test(program)) {
    return [hint("to run a shell command line: nl run -- sh -c LINE")];
  }
  if (/\.(?:ya?ml|json|sbatch|slurm)$/.test(program)) {
    return [hint("pass a job file with -f: nl submit --wait -f FILE")];
  }
  if (needsNoGuess(ended)) return [];
  if (/^\.\.?\//.test(program) && spec.upload === "") {
    return [hint("jobs cannot see your current directory: use --here, or send it with --upload .")];
  }
  const local = `${program} is in your current directory: use --upload . and run it as ./${program}`;
  const image =
    "the job ran in the node's default image: choose another with --image NAME, or use the " +
    "node's programs with --driver process";
  return [
    ...unseenPathHints(spec.command),
    ...(program.includes("/") ? [] : [hint(local, program)]),
    ...(spec.image === "" && driver === "docker" ? [hint(image)] : []),
  ];
}

function unseenPathHints([program = "", flag = "", line = ""]: readonly string[]): readonly Hint[] {
  const [path] = OWN_PATH.exec(program === "sh" && /^-e?c$/.test(flag) ? line : program) ?? [];
  if (path === undefined) return [];
  return [hint(`${path} exists, but a sandbox does not see your files: use --here`, path)];
}

const hint = (text: string, localFile = ""): Hint => ({ text, localFile });

/** Whether the job had no sandbox, or its node has found the cause, such as a link out of it. */
const needsNoGuess = ({ detail, spec }: Ended): boolean =>
  Boolean(spec.here) || (detail !== "" && spec.artifacts.length === 0);
