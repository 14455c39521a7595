const NAME_LENGTH_MAX = 40;

/** The default job name: the program's base name if it is a plain word. */
export function nameOfProgram(line: string): string {
  const program = line.trim().split(/\s/, 1)[0]?.split("/").at(-1) ?? "";
  return /^[\w.+-]+$/.test(program) ? program.slice(0, NAME_LENGTH_MAX) : "job";
}

/** The script of a job file's `run`; undefined for any other command. */
export const scriptOf = ([shell, flags, script, ...rest]: readonly string[]): string | undefined =>
  shell === "sh" && flags === "-ec" && rest.length === 0 ? script : undefined;

/** Arguments that a user wrote, in a form that no node takes for a script with rules for its pipes. */
export function literalCommand(words: readonly string[]): readonly string[] {
  const script = scriptOf(words) ?? "";
  return script.includes("|") && !script.startsWith("#!") ? ["sh", "-e", "-c", script] : words;
}

type Named = { readonly name: string; readonly command: readonly string[] };

/** Whether the name says no more than the command. A spec does not record who chose its name. */
export const isUnnamed = ({ name, command }: Named): boolean =>
  name === "" ||
  [command[0], scriptOf(command)].some(
    (line) => line !== undefined && nameOfProgram(line) === name,
  );
