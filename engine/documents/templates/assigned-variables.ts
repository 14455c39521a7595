export const ASSIGNMENT = /^([A-Za-z_]\w*)(?:\[.*\])?\+?=/s;

/** The variables that a shell builtin with these words sets, such as `read -r a b`. */
export function assignedVariables([program = "", ...args]: readonly string[]): readonly string[] {
  if (/^(?:for|select)$/.test(program)) return args.slice(0, 1);
  if (program === "getopts" || (program === "printf" && args[0] === "-v")) return args.slice(1, 2);
  if (/^(?:read|mapfile|readarray|unset)$/.test(program)) return args;
  if (/^(?:local|declare|typeset|let)$/.test(program)) {
    return args.map((word) => ASSIGNMENT.exec(word)?.[1] ?? word);
  }
  // Without a value, these only change the attributes of a variable.
  if (!/^(?:export|readonly)$/.test(program)) return [];
  return args.flatMap((word) => ASSIGNMENT.exec(word)?.[1] ?? []);
}
