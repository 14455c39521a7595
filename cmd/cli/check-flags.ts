import type { ArgsDef } from "citty";
import { nearest } from "../../engine/lib/nearest.ts";
import { isJobId } from "../../engine/model/ids.ts";
import type { CheckedLine, NlCommand } from "./command.ts";
import { UsageError } from "./usage-error.ts";

type Flag = {
  readonly name: string;
  /** What a boolean flag sets in this spelling. Null if the flag takes a value. */
  readonly sets: boolean | null;
};

type Given = { readonly name: string; readonly value: string | boolean };

/** Every accepted spelling: `--output`, `-o`, `--no-color`. */
type Spellings = ReadonlyMap<string, Flag>;

export function spellingsOf(args: ArgsDef): Spellings {
  const declared = Object.entries(args).flatMap(([name, definition]): [string, Flag][] => {
    const flag = { name, sets: definition.type === "boolean" ? true : null };
    const aliases = "alias" in definition ? [definition.alias ?? []].flat() : [];
    return [name, ...aliases].map((word) => [word.length === 1 ? `-${word}` : `--${word}`, flag]);
  });
  const negated = declared
    .filter(([word, { sets }]) => sets === true && isLong(word))
    .map(([word, { name }]): [string, Flag] => [`--no-${word.slice(2)}`, { name, sets: false }]);
  return new Map([...negated, ...declared]);
}

const isLong = (word: string): boolean => word.startsWith("--");

/**
 * Rejects what citty would accept silently: unknown flags, missing values and conflicting values.
 * Also finds where the job's command starts (ADR-0026).
 */
export function checkFlags(leaf: NlCommand, words: readonly string[]): CheckedLine {
  const { repeat, takesCommand, positionals: wanted } = leaf.strict;
  const spellings = spellingsOf(leaf.args);
  const flags: string[] = [];
  const positionals: string[] = [];
  const occurrences = new Map<string, string[]>();
  const rest = [...words];
  for (let word = rest.shift(); word !== undefined && word !== "--"; word = rest.shift()) {
    if (/^-./s.test(word)) {
      rest.unshift(...unbundle(word, spellings, leaf));
      const given = takeFlag(rest, spellings, leaf);
      record(occurrences, given, repeat);
      flags.push(forCitty(given));
    } else if (takesCommand && positionals.length >= wanted.max) {
      rest.unshift(word);
      break;
    } else positionals.push(word);
  }
  const commandHint = leaf.strict.foreign["--"];
  if (commandHint !== undefined && positionals.length > 0 && !rest.every(isJobId)) {
    throw new UsageError("unexpected command after --", commandHint);
  }
  const all = takesCommand ? positionals : [...positionals, ...rest];
  return {
    rawArgs: [...flags, "--", ...all],
    occurrences,
    positionals: all,
    command: takesCommand ? rest : [],
  };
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

/** Removes the first flag and its value from `words`. */
function takeFlag(words: string[], spellings: Spellings, leaf: NlCommand): Given {
  const word = words.shift() ?? "";
  const alone = leaf.strict.alone[word];
  if (alone !== undefined && !HAS_PORT.test(words[0] ?? "")) return { name: alone, value: true };
  const [written = "", inline] = word.split(/=(.*)/s);
  const flag = spellings.get(written);
  if (flag === undefined) throw unknownFlag(written, spellings, leaf, words.includes("--"));
  const { name, sets } = flag;
  if (sets !== null && inline === undefined) return { name, value: sets };
  if (sets !== null) return removedSwitch(word, name, leaf);
  const value = inline ?? (words[0] === "--" ? undefined : words.shift());
  if (!isValue(name, value, leaf)) throw missingValue(written, name, leaf.strict.foreign[written]);
  return { name, value };
}

/** The only value that a switch can take is the empty one that removes it. */
function removedSwitch(word: string, name: string, { strict }: NlCommand): Given {
  if (word === `--${name}=` && strict.removable.includes(name)) return { name, value: false };
  throw new UsageError(`${word.split("=")[0]} takes no value`);
}

/** An empty value usually comes from an unset shell variable, so few flags accept it. */
const isValue = (name: string, value: string | undefined, leaf: NlCommand): value is string =>
  value !== undefined &&
  (value !== "" || name === "entrypoint" || leaf.strict.removable.includes(name));

function record(
  occurrences: Map<string, string[]>,
  { name, value }: Given,
  repeat: readonly string[],
): void {
  const values = occurrences.get(name) ?? [];
  values.push(String(value));
  if (!repeat.includes(name) && values[0] !== values.at(-1)) {
    throw new UsageError(`--${name} is given twice, with different values`);
  }
  occurrences.set(name, values);
}

/**
 * citty reads every word that starts with `--no-` as a negation. Values are therefore attached with
 * `=`, and a flag such as `--no-campaign` is passed under the camel-case alias that citty gives it.
 */
function forCitty({ name, value }: Given): string {
  if (value === false) return `--no-${name}`;
  const camelCase = (text: string) => text.replace(/-(.)/g, (_, next) => next.toUpperCase());
  const flag = `--${name.startsWith("no-") ? camelCase(name) : name}`;
  return value === true ? flag : `${flag}=${value}`;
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
  const guess = nearest(written, similar) ?? (isTiny ? null : (completed[0] ?? null));
  const hint =
    strict.takesCommand && !hasSeparator ? "flags of your command go after --" : "see --help";
  const instead = guess === null ? hint : `did you mean ${guess}?`;
  // A short flag may have its value attached: `-I{}`.
  const foreign = strict.foreign[isLong(written) ? written : written.slice(0, 2)];
  return new UsageError(`unknown flag ${written}`, strict.foreign[written] ?? foreign ?? instead);
}
