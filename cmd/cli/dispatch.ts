import { type ArgsDef, type CommandDef, parseArgs, runCommand } from "citty";
import { nearest } from "../../engine/lib/nearest.ts";
import { TOPIC_ALIASES, TOPICS } from "../help/topics.ts";
import { checkFlags, missingValue, spellingsOf } from "./check-flags.ts";
import {
  type CheckedLine,
  commandSynonyms,
  createInvocation,
  GLOBAL_ARGS,
  isLeaf,
  type NlCommand,
  type RunData,
  resolve,
} from "./command.ts";
import type { Invocation } from "./invocation.ts";
import { UsageError } from "./usage-error.ts";
import { verbSynonyms } from "./verb-synonyms.ts";

/** What a command line asks for. */
export type Dispatch =
  | Runnable
  | {
      readonly kind: "help";
      readonly path: readonly string[];
      readonly command: CommandDef;
      /** Requested with `nl help`, not with `--help`. */
      readonly isComplete?: boolean;
    }
  | { readonly kind: "topic"; readonly name: string };

type Runnable = {
  readonly kind: "run";
  readonly command: NlCommand;
  /** Parses the arguments without running the command. */
  readonly invocation: Invocation;
  /** Has citty parse the arguments and run the command through `start`. Returns the exit code. */
  readonly run: (start: RunData["start"]) => Promise<number>;
};

const ARGUMENT_BYTES_MAX = 256 * 1024;

/** Finds the command and checks its arguments. Throws a `UsageError` if the line is wrong. */
export async function dispatch(root: CommandDef, words: readonly string[]): Promise<Dispatch> {
  for (const word of words) checkWord(word);
  const [first = "", ...rest] = words;
  if (VERSION_FLAGS.has(first) && rest.length === 0) return dispatch(root, ["version"]);
  if (first === "help") return helpOn(root, rest);
  const found = await findCommand(root, words);
  if (found.leaf === null) return { kind: "help", path: found.path, command: found.command };
  return dispatchLeaf(found.leaf, found.path, found.rest);
}

function dispatchLeaf(
  leaf: NlCommand,
  path: readonly string[],
  words: readonly string[],
): Dispatch {
  const line = checkFlags(leaf, words);
  if (line.occurrences.get("help")?.[0] === "true") return { kind: "help", path, command: leaf };
  checkPositionals(leaf, path.join(" "), line);
  return runnable(leaf, line);
}

const runnable = (command: NlCommand, line: CheckedLine): Runnable => ({
  kind: "run",
  command,
  get invocation() {
    return createInvocation(command, parseArgs(line.rawArgs, copyFlags(command.args)), line);
  },
  // Called on the leaf: citty passes neither `data` nor the result through parent commands.
  async run(start) {
    const data: RunData = { line, start };
    const definition = { ...command, args: copyFlags(command.args) };
    const { result } = await runCommand(definition, { rawArgs: line.rawArgs, data });
    return Number(result);
  },
});

const VERSION_FLAGS: ReadonlySet<string> = new Set(["--version", "-V", "-v"]);

/** `nl help`, `nl help run`, `nl help cluster log`, `nl help exit-codes`, `nl help --search WORD`. */
async function helpOn(root: CommandDef, words: readonly string[]): Promise<Dispatch> {
  const [name = ""] = words;
  if (name.startsWith("-") && words.some((word) => /^--search(=|$)/.test(word))) {
    const { searchCommand } = await import("../help/search.ts");
    return dispatchLeaf(searchCommand(root), ["nl", "help"], words);
  }
  if (words.length === 1) {
    const topic = TOPIC_ALIASES.get(name) ?? name;
    if (TOPICS.has(topic)) return { kind: "topic", name: topic };
    const page = await pageMeant(root, name);
    if (page !== null) throw new UsageError(`unknown help page "${name}"`, `nl help ${page}`);
  }
  const { command, path } = await findCommand(root, words);
  return { kind: "help", command, path, isComplete: true };
}

/** The manual page closest to `word`. Null if `word` is a command or no page is close. */
async function pageMeant(root: CommandDef, word: string): Promise<string | null> {
  const { aliases = {}, guesses = {} } = commandSynonyms(root);
  const commands = { ...(await resolve(root.subCommands ?? {})), ...aliases, ...guesses };
  return Object.hasOwn(commands, word) ? null : nearest(word, TOPICS.keys());
}

type Found = {
  readonly command: CommandDef;
  readonly leaf: NlCommand | null;
  readonly path: readonly string[];
  /** The remaining words: global flags from before the command's name, then all that follows it. */
  readonly rest: readonly string[];
};

/** Follows the words down the tree to a command or a group, loading only what is on the path. */
export async function findCommand(root: CommandDef, words: readonly string[]): Promise<Found> {
  const early: string[] = [];
  const path = ["nl"];
  let command = root;
  let at = 0;
  while (!isLeaf(command)) {
    const word = words[at];
    if (word === undefined || word === "--") break;
    if (word.startsWith("-")) {
      const used = globalFlagLength(words, at, path);
      early.push(...words.slice(at, at + used));
      at += used;
      continue;
    }
    command = await subCommand(command, word, path);
    path.push(word);
    at += 1;
  }
  if (isLeaf(command))
    return { command, leaf: command, path, rest: [...early, ...words.slice(at)] };
  if (words[at] === "--") throw new UsageError("no command before --", "try: nl run -- echo hello");
  return { command, leaf: null, path, rest: early };
}

async function subCommand(
  parent: CommandDef,
  word: string,
  path: readonly string[],
): Promise<CommandDef> {
  const table = await resolve(parent.subCommands ?? {});
  const { aliases = {}, guesses = {} } = commandSynonyms(parent);
  const name = Object.hasOwn(aliases, word) ? (aliases[word] ?? word) : word;
  if (Object.hasOwn(table, name)) {
    const entry = table[name];
    if (entry !== undefined) return resolve<CommandDef>(entry);
  }
  const known = [...Object.keys(table), ...Object.keys(aliases)];
  const close = Object.hasOwn(guesses, word)
    ? word
    : (verbSynonyms(word, known) ?? nearest(word, [...known, ...Object.keys(guesses)]));
  const guess = close === null ? null : (guesses[close] ?? close);
  throw new UsageError(
    `unknown command "${[...path.slice(1), word].join(" ")}"`,
    guess === null ? `see: ${path.join(" ")} --help` : `did you mean "${guess}"?`,
  );
}

/** How many words the flag at `at` takes. Only global flags may come before a command's name. */
function globalFlagLength(words: readonly string[], at: number, path: readonly string[]): number {
  const word = words[at] ?? "";
  const flag = spellingsOf(GLOBAL_ARGS).get(word.split("=")[0] ?? "");
  if (flag === undefined) {
    throw new UsageError(`unknown flag ${word} before a command`, `see: ${path.join(" ")} --help`);
  }
  if (flag.sets !== null || word.includes("=")) return 1;
  if (words[at + 1] === undefined) throw missingValue(word, flag.name);
  return 2;
}

function checkPositionals(
  leaf: NlCommand,
  path: string,
  { positionals: given, occurrences }: CheckedLine,
): void {
  const { name, min, max, orFlags = [] } = leaf.strict.positionals;
  if (given.length < min && !orFlags.some((flag) => occurrences.has(flag))) {
    throw new UsageError(`${path} needs ${name}`, `see: ${path} --help`);
  }
  if (given.length > max) {
    throw new UsageError(`unexpected argument "${given[max] ?? ""}"`, `see: ${path} --help`);
  }
}

function checkWord(word: string): void {
  if (word.includes("\0")) throw new UsageError("an argument contains a NUL byte");
  if (Buffer.byteLength(word) > ARGUMENT_BYTES_MAX) {
    throw new UsageError(`an argument is longer than ${ARGUMENT_BYTES_MAX} bytes`);
  }
}

/** citty appends camelCase spellings to the alias arrays that it is given, and commands share those. */
function copyFlags(args: ArgsDef): ArgsDef {
  const copy = { ...args };
  for (const [name, flag] of Object.entries(args)) {
    if ("alias" in flag && Array.isArray(flag.alias))
      copy[name] = { ...flag, alias: [...flag.alias] };
  }
  return copy;
}
