import { nearest, onlyMisspelt } from "../../engine/lib/text/nearest.ts";
import { isJobId } from "../../engine/model/ids.ts";
import type { Flags } from "./args.ts";
import type { NlCommand } from "./command.ts";
import { UsageError } from "./usage-error.ts";

type Flag = {
  readonly name: string;
  /** What a boolean flag sets in this spelling. Null if the flag takes a value. */
  readonly sets: boolean | null;
};

type CheckedLine = {
  /** The words for citty: all but the job's command. */
  readonly own: string[];
  /** For each flag that is given, the words of each of its occurrences. */
  readonly occurrences: ReadonlyMap<string, readonly string[][]>;
  readonly command: readonly string[];
};

/** A flag or a bundle of flags, with its value. */
type Occurrence = { readonly names: readonly string[]; readonly words: string[] };

type ValueFlagUse = {
  readonly name: string;
  /** The flag's spelling in `word`: `-o` in `-qo` or `-o=json`. */
  readonly written: string;
  readonly word: string;
  /** The following word, if there is one. Null if the value is part of `word`. */
  readonly next: string | null | undefined;
};

/** Every accepted spelling: `--output`, `-o`, `--no-color`. */
type Spellings = ReadonlyMap<string, Flag>;

export function spellingsOf(args: Flags): Spellings {
  const declared = Object.entries(args).flatMap(([name, definition]): [string, Flag][] => {
    const flag = { name, sets: definition.type === "boolean" ? true : null };
    const aliases = definition.alias ?? [];
    return [name, ...aliases].map((word) => [word.length === 1 ? `-${word}` : `--${word}`, flag]);
  });
  const negated = declared
    .filter(([word, { sets }]) => sets === true && isLong(word))
    .map(([word, { name }]): [string, Flag] => [`--no-${word.slice(2)}`, { name, sets: false }]);
  return new Map([...negated, ...declared]);
}

const isLong = (word: string): boolean => word.startsWith("--");

/**
 * Rejects what citty would accept silently: unknown flags, and missing or surplus values. Also finds
 * where the job's command starts (ADR-0095).
 */
export function checkFlags(leaf: NlCommand, words: readonly string[]): CheckedLine {
  const { takesCommand, positionals } = leaf.strict;
  const spellings = spellingsOf(leaf.args);
  const own: string[] = [];
  const occurrences = new Map<string, string[][]>();
  const rest = [...words];
  let positionalCount = 0;
  for (let word = rest[0]; word !== undefined && word !== "--"; word = rest[0]) {
    if (/^-./s.test(word)) {
      const given = takeFlag(rest, spellings, leaf);
      for (const name of given.names) occurrences.getOrInsert(name, []).push(given.words);
      own.push(...given.words);
    } else if (takesCommand && positionalCount >= positionals.max) break;
    else {
      own.push(word);
      rest.shift();
      positionalCount += 1;
    }
  }
  const command = checkCommand(rest, positionalCount, leaf);
  return { own: takesCommand ? own : [...own, ...rest], occurrences, command };
}

/** The job's command in the words that follow the flags. */
function checkCommand(rest: string[], positionalCount: number, { strict }: NlCommand): string[] {
  const command = rest[0] === "--" ? rest.slice(1) : rest;
  const hint = strict.foreign["--"];
  if (hint !== undefined && positionalCount > 0 && !command.every(isJobId)) {
    throw new UsageError("unexpected command after --", hint);
  }
  return strict.takesCommand ? command : [];
}

/** `-aq` means `-a -q`, and `-j4` means `-j 4`. Only the last letter may take a value. */
function unbundle(word: string, spellings: Spellings, { strict }: NlCommand): readonly string[] {
  const [, short = "", number = ""] = /^(-[A-Za-z])(\d+)$/.exec(word) ?? [];
  if (spellings.get(short)?.sets === null) return [short, number];
  if (!/^-[A-Za-z0]{2,}$/.test(word)) return [word];
  const letters = [...word.slice(1)].map((letter) => `-${letter}`);
  const isSwitch = (letter: string) => spellings.get(letter)?.sets ?? letter in strict.alone;
  const isBundle = letters.slice(0, -1).every(isSwitch) && spellings.has(letters.at(-1) ?? "");
  return isBundle ? letters : [word];
}

const HAS_PORT = /:\d+(?:,|$)/;

/** Removes the first flag and its value from `rest`. */
function takeFlag(rest: string[], spellings: Spellings, leaf: NlCommand): Occurrence {
  const { alone } = leaf.strict;
  const word = rest.shift() ?? "";
  const meant = HAS_PORT.test(rest[0] ?? "") ? undefined : alone[word];
  if (meant !== undefined) return { names: [meant], words: [`--${meant}`] };
  const parts = unbundle(word, spellings, leaf);
  if (parts.length > 1 && parts.some((part) => part in alone)) {
    rest.unshift(...parts);
    return takeFlag(rest, spellings, leaf);
  }
  const flags = parts.flatMap((part) => /^-[^=]*/.exec(part) ?? []);
  const written = flags.at(-1) ?? "";
  const flag = spellings.get(written);
  if (flag === undefined) throw unknownFlag(written, spellings, leaf, rest.includes("--"));
  const names = flags.flatMap((one) => spellings.get(one)?.name ?? []);
  if (flag.sets !== null) return { names, words: [checkSwitch(word, flag, leaf)] };
  const isAttached = parts.at(-1) !== written;
  const use = { name: flag.name, written, word, next: isAttached ? null : rest.shift() };
  return { names, words: checkValue(use, leaf) };
}

/** The only value that a switch can take is the empty one that removes it. */
function checkSwitch(word: string, { name }: Flag, { args }: NlCommand): string {
  if (word === `--${name}=` && args[name]?.removable) return `--no-${name}`;
  if (word.includes("=")) throw new UsageError(`${word.split("=")[0]} takes no value`);
  if (word !== `--${name}` || !name.startsWith("no-")) return word;
  // citty reads `--no-campaign` as a negation, but not the camel-case alias that it gives the flag.
  return `--${name.replace(/-(.)/g, (_, letter) => letter.toUpperCase())}`;
}

function checkValue(
  { name, written, word, next }: ValueFlagUse,
  { args, strict }: NlCommand,
): string[] {
  const isEmpty = next === "" || word === `${written}=`;
  const isRemovable = args[name]?.removable === true;
  // An empty value usually comes from an unset shell variable, so few flags accept it.
  const mayBeEmpty = name === "entrypoint" || (isRemovable && next === null);
  if (next === undefined || next === "--" || (isEmpty && !mayBeEmpty)) {
    const removal = `to remove the saved value, use --${name}=`;
    throw missingValue(written, name, isRemovable && isEmpty ? removal : strict.foreign[written]);
  }
  // citty keeps the `=` of `-o=json`, and takes a separate value such as `--no-op` for a flag.
  if (next === null) return [word.replace(/^-\w=/, `--${name}=`)];
  if (!next.startsWith("--no-")) return [word, next];
  return [isLong(word) ? `${word}=${next}` : `${word}${next}`];
}

/** Names the long form too, because the same letter may mean something else in other tools. */
export const missingValue = (written: string, name: string, hint = ""): UsageError =>
  new UsageError(`${isLong(written) ? written : `${written} (--${name})`} needs a value`, hint);

/** One letter from `--data`, which every command has, but never a typing error for it. */
const DATE_HINT =
  "for the jobs of a scheduled run: nl ps SCHEDULE --date DATE; to run for a date: nl flow run --date DATE FILE, or nl schedule backfill";

function unknownFlag(
  written: string,
  spellings: Spellings,
  { strict }: NlCommand,
  hasSeparator: boolean,
): UsageError {
  if (written === "--date") return new UsageError(`unknown flag ${written}`, DATE_HINT);
  const known = [...spellings].filter(([word, { sets }]) => isLong(word) && sets !== false);
  // No suggestions for short flags: every letter is one edit away from every other.
  const words = isLong(written) ? known.map(([word]) => word) : [];
  // Two edits turn a name of two letters into an unrelated one, so it can only be incomplete.
  const isTiny = written.length <= "--at".length;
  const completed = words.filter((word) => word.startsWith(written));
  const similar = isTiny || completed.length > 0 ? completed : words;
  const guess = nearestFlag(written, similar) ?? (isTiny ? null : (completed[0] ?? null));
  const hint = strict.takesCommand && !hasSeparator ? "flags of your command go after --" : "";
  const instead = guess === null ? hint : `did you mean ${guess}?`;
  // A short flag may have its value attached: `-I{}`.
  const foreign = strict.foreign[isLong(written) ? written : written.slice(0, 2)];
  return new UsageError(`unknown flag ${written}`, strict.foreign[written] ?? foreign ?? instead);
}

/** Two edits also turn a name of three letters into an unrelated one: `--set` into `--at`. */
const nearestFlag = (written: string, flags: readonly string[]): string | null =>
  written.length === "--set".length ? onlyMisspelt(written, flags) : nearest(written, flags);
