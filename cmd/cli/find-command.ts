import { type CommandDef, runCommand, type SubCommandsDef } from "citty";
import { nearest } from "../../engine/lib/text/nearest.ts";
import { GLOBAL_ARGS } from "./args.ts";
import { missingValue, spellingsOf } from "./check-flags.ts";
import { commandSynonyms, isLeaf, type NlCommand, resolve } from "./command.ts";
import { UsageError } from "./usage-error.ts";
import { verbSynonyms } from "./verb-synonyms.ts";

type Found = {
  readonly command: CommandDef;
  readonly leaf: NlCommand | null;
  readonly path: readonly string[];
  /** The words without the command's names. Global flags may come before those. */
  readonly rest: readonly string[];
};

/** Where citty's descent through the tree has ended. */
type Descent = {
  command: CommandDef;
  /** The first word after the command's name that is no flag. */
  next: string | undefined;
  /** The positions of the names that led to the command. */
  readonly names: Set<number>;
};

export const GLOBAL_SPELLINGS = spellingsOf(GLOBAL_ARGS);

/** Has citty resolve the words to a command or a group, loading only what is on the path. */
export async function findCommand(root: CommandDef, words: readonly string[]): Promise<Found> {
  const head = headOf(words);
  const { command, next, names } = await descend(root, head);
  const path = ["nl", ...words.filter((_, at) => names.has(at))];
  const rest = words.filter((_, at) => !names.has(at));
  if (isLeaf(command)) return { command, leaf: command, path, rest };
  if (next !== undefined) throw await unknownCommand(command, next, path);
  const stray = words[head.length];
  if (stray !== undefined) throw strayFlag(stray);
  return { command, leaf: null, path, rest };
}

/**
 * The words before the first flag that is not global, with blank values. citty parses all that it
 * gets at every level, and the user's text can make it throw (ADR-0095).
 */
function headOf(words: readonly string[]): string[] {
  const head: string[] = [];
  for (let word = words[0]; word !== undefined; word = words[head.length]) {
    if (word.startsWith("-") && !GLOBAL_SPELLINGS.has(word.split("=")[0] ?? "")) break;
    if (GLOBAL_SPELLINGS.get(word)?.sets !== null) head.push(word.replace(/^(-.*?=).*/s, "$1"));
    else if (head.length + 1 < words.length) head.push(word, "");
    else break;
  }
  return head;
}

/** citty does not return the command that it finds, so each level reports itself from `setup`. */
async function descend(root: CommandDef, words: string[]): Promise<Descent> {
  const descent: Descent = { command: root, next: undefined, names: new Set() };
  const level = (entry: SubCommandsDef[string], alias: string[]): CommandDef => ({
    meta: { alias },
    args: () => structuredClone(GLOBAL_ARGS),
    async setup({ rawArgs, args }) {
      descent.command = await resolve<CommandDef>(entry);
      descent.next = args._[0];
      if (entry !== root) descent.names.add(words.length - rawArgs.length - 1);
    },
    async subCommands() {
      const { aliases = {} } = commandSynonyms(descent.command);
      // With a prototype, citty would find a command named "valueOf".
      const table: SubCommandsDef = Object.create(null);
      const children = await resolve(descent.command.subCommands ?? {});
      for (const [name, child] of Object.entries(children)) {
        const others = () => Object.keys(aliases).filter((word) => aliases[word] === name);
        table[name] = () => level(child, others());
      }
      return table;
    },
  });
  await runCommand(level(root, []), { rawArgs: words }).catch((error: { code?: string }) => {
    if (error.code !== "E_UNKNOWN_COMMAND" && error.code !== "E_NO_COMMAND") throw error;
  });
  return descent;
}

async function unknownCommand(
  parent: CommandDef,
  word: string,
  path: readonly string[],
): Promise<UsageError> {
  const { aliases = {}, guesses = {}, hints = {} } = commandSynonyms(parent);
  const message = `unknown command "${[...path.slice(1), word].join(" ")}"`;
  if (Object.hasOwn(hints, word)) return new UsageError(message, hints[word]);
  const known = Object.keys({ ...(await resolve(parent.subCommands ?? {})), ...aliases });
  const close = Object.hasOwn(guesses, word)
    ? word
    : (verbSynonyms(word, known) ?? nearest(word, [...known, ...Object.keys(guesses)]));
  const guess = close === null ? null : (guesses[close] ?? close);
  return new UsageError(message, guess === null ? "" : `did you mean "${guess}"?`);
}

function strayFlag(word: string): UsageError {
  if (word === "--") return new UsageError("no command before --", "try: nl run -- echo hello");
  const flag = GLOBAL_SPELLINGS.get(word);
  if (flag !== undefined) return missingValue(word, flag.name);
  return new UsageError(`unknown flag ${word} before a command`);
}
