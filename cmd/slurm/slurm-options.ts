import { UsageError } from "../cli/usage-error.ts";
import { expandOption, type Option, optionsIn } from "../jobs/submit/batch/directives.ts";

type Syntax = {
  readonly options: readonly Option[];
  /** The first operand is a program, and the words after it are its arguments. */
  readonly takesCommand?: boolean;
};

/** Takes tables of `NAME` and `NAME:LETTER`. */
export const declareOptions = (switches: string, withValue: string): readonly Option[] => [
  ...optionsIn(switches, false),
  ...optionsIn(withValue, true),
];

export const unsupported = (what: string, hint = "nl help slurm"): UsageError =>
  new UsageError(`${what} is not supported`, hint);

/** A command line, read as getopt_long does. */
export class SlurmOptions {
  readonly operands: readonly string[];
  /** Long names and values, in order. A switch has an empty value. */
  readonly given: readonly (readonly [name: string, value: string])[];

  constructor(words: readonly string[], { options, takesCommand = false }: Syntax) {
    const rest = words.toReversed();
    const operands: string[] = [];
    const given: (readonly [string, string])[] = [];
    for (let word = rest.pop(); word !== undefined && word !== "--"; word = rest.pop()) {
      if (/^-./s.test(word)) given.push(readOption(word, rest, options));
      else operands.push(word);
      if (takesCommand && operands.length > 0) break;
    }
    this.operands = [...operands, ...rest.reverse()];
    this.given = given;
  }

  has(name: string): boolean {
    return this.last(name) !== undefined;
  }

  last(name: string): string | undefined {
    return this.given.findLast(([option]) => option === name)?.[1];
  }

  /**
   * The comma-separated items of all values. A comma within brackets is part of an item. An option
   * without items is rejected, so that an empty shell variable does not select every job, or none.
   */
  list(name: string): readonly string[] {
    const items = this.given.flatMap(([option, value]) =>
      option === name ? splitList(value) : [],
    );
    if (items.length > 0 || !this.has(name)) return items;
    throw new UsageError(`the option --${name} needs a value`);
  }
}

export const splitList = (text: string): readonly string[] =>
  text.match(/(?:\[[^[\]]*\]|[^,])+/g) ?? [];

/** Takes a separate value from the end of `rest`, and puts the other letters of `-hr` there. */
function readOption(
  word: string,
  rest: string[],
  options: readonly Option[],
): readonly [string, string] {
  const isLong = word.startsWith("--");
  const [, written = "", attached] =
    (isLong ? /^(--[^=]*)(?:=(.*))?$/s : /^(-.)(.+)?$/s).exec(word) ?? [];
  const option = findOption(written, options);
  // `-K1` has an optional value.
  if (!option.hasValue && (isLong || /^\d+$/.test(attached ?? "")))
    return [option.name, attached ?? ""];
  if (!option.hasValue) {
    if (attached !== undefined) rest.push(`-${attached}`);
    return [option.name, ""];
  }
  const value = attached ?? rest.pop();
  if (value === undefined) throw new UsageError(`the option ${written} needs a value`);
  return [option.name, value];
}

function findOption(written: string, options: readonly Option[]): Option {
  const option = written.startsWith("--")
    ? expandOption(written.slice(2), options)
    : options.find(({ letter }) => `-${letter}` === written);
  if (option === undefined) throw unsupported(`the option ${written}`);
  return option;
}
