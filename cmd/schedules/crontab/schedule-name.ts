const LENGTH_MAX = 60;

const wordSet = (text: string): ReadonlySet<string> => new Set(text.split(" "));

/** Programs that only run another program, named after their options. */
const WRAPPERS = wordSet(
  "bash chronic cronic dash env exec flock ionice java nice node nohup perl php python python3 ruby " +
    "run-one run-parts setsid sh sudo time timeout zsh",
);

/** Commands that precede the main one: a no-op, a check, a pause or a directory change. */
const PREPARES = wordSet(
  " [ [[ . cd command export false fi mkdir set sleep source test true type umask which",
);

export const isWrapperOrBuiltin = (word: string): boolean =>
  WRAPPERS.has(word) || PREPARES.has(word);

/**
 * Derives a name from the command alone, so that the next import gives the same name: the program,
 * plus as many following words as are needed to differ from `taken`, or else a number. Names appear
 * in messages and metrics, so the words end before anything that can be an option's value.
 */
export function scheduleName(command: string, taken: object): string {
  const [program = "", ...words] = commandWords(command);
  const plainCount = countLeading(words, /^[a-z][a-z:_-]*$/i);
  const optionCount = countLeading(words.slice(plainCount), /^(?:-\w*|--[a-z-]+)$/);
  const first = Math.min(plainCount, 2);
  for (let count = first; count <= plainCount + optionCount; count++) {
    const name = joinName([program, ...words.slice(0, count)]);
    if (!Object.hasOwn(taken, name)) return name;
  }
  return numbered(joinName([program, ...words.slice(0, first)]), taken);
}

/** The program alone, or else with a number. Every user sees a name, and an argument can be a password. */
export function nameWithoutArguments(command: string, taken: object): string {
  const name = joinName(commandWords(command).slice(0, 1));
  return Object.hasOwn(taken, name) ? numbered(name, taken) : name;
}

function numbered(name: string, taken: object): string {
  let number = 2;
  while (Object.hasOwn(taken, `${name}-${number}`)) number += 1;
  return `${name}-${number}`;
}

function countLeading(words: readonly string[], pattern: RegExp): number {
  const other = words.findIndex((word) => !pattern.test(word));
  return other < 0 ? words.length : other;
}

/**
 * The words of the line's main command, starting with the program without directory or extension.
 */
function commandWords(command: string): readonly string[] {
  const parts = command
    // Remove quotes, the user option, redirections and comments.
    .replaceAll(/["'\\]|\s-u\s+\S+|\d?[<>]+&?\s*\S+|\s#.*$/g, (found) =>
      /\s/.test(found) ? " " : "",
    )
    .split(/[|;&]+/)
    .map((part) =>
      withoutWrappers(
        part
          .replace(/^[\s({]+/, "")
          .trimEnd()
          .split(/\s+/),
      ),
    );
  const [program = "", ...words] =
    parts.find(([first = ""]) => !PREPARES.has(first)) ?? parts[0] ?? [];
  return [program.replace(/\.(?:bash|jar|js|php|pl|py|rb|sh)$/, ""), ...words];
}

function withoutWrappers(words: readonly string[]): readonly string[] {
  const at = words.findIndex((word) => !/^(?:\w+=.*|then|else|do|if|!)$/.test(word));
  if (at < 0) return [];
  const [program = "", ...rest] = words.slice(at);
  if (!WRAPPERS.has(baseName(program))) return [baseName(program), ...rest];
  // Numbers are option values or timeouts.
  const begin = rest.findIndex((word) => !/^(?:-.*|\d+[a-z]?|\w+=.*)$/.test(word));
  if (begin < 0) return [baseName(program)];
  const isLock = baseName(program) === "flock";
  return withoutWrappers(rest.slice(isLock ? begin + 1 : begin));
}

const baseName = (path: string): string => path.replace(/\/+$/, "").split("/").at(-1) ?? "";

const joinName = (words: readonly string[]): string =>
  words
    .filter((word) => !/^-\w*$/.test(word))
    .map((word) => word.replace(/^https?:\/\//, "").replaceAll(/[^A-Za-z0-9_.]+/g, "-"))
    .join("-")
    .replaceAll(/-{2,}/g, "-")
    .slice(0, LENGTH_MAX)
    .replace(/^[^A-Za-z0-9]+|[^A-Za-z0-9]+$/g, "") || "job";
