import { existsSync } from "node:fs";
import { orNull } from "../../engine/lib/result.ts";
import { ARRAY_COUNT_MAX } from "../../engine/model/job-spec.ts";
import { integerFlag, switchFlag, valueFlag } from "../cli/args.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { MapArgs } from "./map.ts";

/** What the command line specifies about the command and its items. */
export type MapInput = {
  /** Empty if each item is a script. */
  readonly words: readonly string[];
  /** None if the items are on standard input. */
  readonly lists: readonly (readonly string[])[];
  readonly endsWithNul: boolean;
  /** One character, or a pattern. */
  readonly separator: string | RegExp | null;
  readonly isCsv: boolean;
  readonly hasHeader: boolean;
  /** Items for each run. */
  readonly batch: number;
  readonly isScript: boolean;
};

export const INPUT_ARGS = {
  null: switchFlag("Items on standard input end with NUL, as from find -print0", "0"),
  colsep: valueFlag(
    "SEP",
    "Split each item into {1}, {2}, … at this character or regular expression",
  ),
  csv: switchFlag("Read standard input as CSV, with one item per row"),
  header: switchFlag("The first row names the columns, as in {sample}"),
  "max-args": integerFlag(
    "Pass up to N items to each command",
    { min: 1, max: ARRAY_COUNT_MAX },
    "n",
  ),
  shell: switchFlag("Run the command as a script of sh; without a command, each item is a script"),
};

const FROM_FILE = "read the items from standard input: nl map -- COMMAND <FILE";

/** Flags of `nl run`, GNU parallel and xargs that `nl map` lacks, by their equivalent. */
const EQUIVALENTS: Readonly<Record<string, string>> = {
  "--array": "nl map has one element per item: seq 200 | nl map -- COMMAND",
  "--all-nodes --onall --nonall": "nl run --all-nodes -- COMMAND",
  "--jobs -P --max-procs": "-j N",
  "--halt --halt-on-error": "--max-failures N",
  "--resume --resume-failed --retry-failed": "nl rerun ID --failed",
  "--joblog": "nl ps --array ID --all",
  "--results --res --files": "the output is kept: nl logs ID/INDEX, or nl map --attach ID",
  "-I -i --replace": "the placeholder is always {}: nl map -- cp {} {}.bak",
  "-N -L -l --max-lines --max-replace-args -X -m --xargs -s --max-chars": "-n N",
  "-C --col-sep": "--colsep SEP",
  "--arg-file": FROM_FILE,
  "--delimiter": "separate the items with NUL: tr , '\\0' | nl map -0 -- COMMAND",
  "--link --xapply": "pair the lists first: paste A B | nl map --colsep '\\t' -- COMMAND",
  "--lb --linebuffer --line-buffered -u --ungroup": "--line-buffer",
  "--dryrun -t -v --verbose -p --interactive": "--dry-run prints the commands",
  "--keeporder": "-k",
  "--tagstring --tag-string": "--tag",
  "--bar --progress --eta": "leave it out: a terminal always has a progress line",
  "--group --quote --will-cite -x --exit": "leave it out: that is the default",
  "-r --no-run-if-empty": "nothing runs without items; to skip empty lines: grep . | nl map",
  "--skip-first-line": "--header, or tail -n +2 FILE | nl map",
  "--pipe --pipepart --pipe-part --block": "split the input into files, and map over those",
  "-S --sshlogin --sshloginfile --slf": "every node is used; select some with --require KEY=VALUE",
  "--transfer --transferfile --basefile --return --trc": "--upload DIR and --artifact GLOB",
  "--wd": "--here, or --workdir DIR",
  "--memfree": "--memory SIZE",
  "--load --delay": "limit the load with -j N or --cpu CORES",
  "--shuf": "shuf FILE | nl map -- COMMAND",
  "--bg --semaphore": "-d",
  "--plus --rpl": "use --shell, and the shell's own expansions or commands",
};

export const FOREIGN_FLAGS: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries(EQUIVALENTS).flatMap(([flags, hint]) =>
    flags.split(" ").map((one) => [one, hint]),
  ),
);

export function parseMapInput(args: MapArgs): MapInput {
  const [words = [], ...lists] = splitAtLists(args.jobCommand);
  const input: MapInput = {
    words,
    lists,
    endsWithNul: args.null === true,
    separator: parseSeparator(args.colsep ?? null),
    isCsv: args.csv === true,
    hasHeader: args.header === true,
    batch: args["max-args"] ?? 1,
    isScript: args.shell === true,
  };
  const error = foreignUsage(args, input) ?? conflict(input);
  if (error !== null) throw error;
  return input;
}

function splitAtLists(all: readonly string[]): readonly (readonly string[])[] {
  const groups: string[][] = [[]];
  for (const word of all) {
    if (word === ":::") groups.push([]);
    else if (word === "::::") throw new UsageError(":::: is not supported", FROM_FILE);
    else if (/^::::?\+$/.test(word)) {
      throw new UsageError(`${word} is not supported`, FOREIGN_FLAGS["--link"]);
    } else groups.at(-1)?.push(word);
  }
  return groups;
}

/** GNU parallel knows these, and JavaScript would read them as plain letters. */
const PERL_ESCAPE = /\\(?![bBcdDfnrsStvwW]|[xu][\da-fA-F]{2})[a-zA-Z]/;

function parseSeparator(text: string | null): string | RegExp | null {
  if (text === "\\t") return "\t";
  if (text === null || text.length === 1) return text;
  const rejected = (problem: string): UsageError =>
    new UsageError(
      `--colsep ${text} ${problem}`,
      "use a character, '\\t', or a pattern like '\\s+'",
    );
  if (/\[:\w+:\]/.test(text)) throw rejected("has a POSIX character class");
  const [perlEscape] = PERL_ESCAPE.exec(text.replaceAll("\\\\", "")) ?? [];
  if (perlEscape !== undefined) throw rejected(`has the unsupported escape ${perlEscape}`);
  const pattern = orNull(() => new RegExp(text, "g"));
  if (pattern === null) throw rejected("is not a valid regular expression");
  if ("".search(pattern) === 0) throw rejected("matches between any two characters");
  return pattern;
}

/** A flag that nl has, used as in another program: its value would be taken for something else. */
function foreignUsage(args: MapArgs, input: MapInput): UsageError | null {
  const [first = ""] = input.words;
  const address = args.addr ?? "";
  // A host can have the name of a file, but hardly of one with a directory or such an extension.
  if (/\/|\.(?:txt|[ct]sv|li?st)$/.test(address) && existsSync(address)) {
    return new UsageError(`-a is --addr, but ${address} is a file`, FROM_FILE);
  }
  if (input.hasHeader && /^(?::|\d+)$/.test(first)) {
    return new UsageError("--header takes no value", `remove "${first}"`);
  }
  if (input.isCsv && /\.[ct]sv$/i.test(first)) {
    return new UsageError("--csv takes no value", FROM_FILE);
  }
  if (args.detach && /^(?:[,;| \t\n]|\\[nt0])$/.test(first)) {
    return new UsageError("-d is --detach, and takes no delimiter", FOREIGN_FLAGS["--delimiter"]);
  }
  return null;
}

function conflict(input: MapInput): UsageError | null {
  const { words, lists, endsWithNul, isCsv, batch, isScript } = input;
  if (words.length === 0 && !isScript) {
    const hint = "try: nl map -- echo {} ::: a b c; to run each line as a script: nl map --shell";
    return new UsageError("no command specified", hint);
  }
  if (lists.length > 0 && endsWithNul)
    return new UsageError("-0 applies to standard input, not to :::");
  if (batch > 1 && hasColumns(input)) {
    const hint = "each run gets one row; remove -n";
    return new UsageError("-n cannot be used with columns or several lists", hint);
  }
  return isCsv ? csvConflict(input) : null;
}

function csvConflict({ lists, endsWithNul, separator }: MapInput): UsageError | null {
  if (lists.length > 0) return new UsageError("--csv applies to standard input, not to :::");
  if (endsWithNul) return new UsageError("--csv cannot be used with -0");
  if (!(separator instanceof RegExp)) return null;
  return new UsageError("with --csv, --colsep must be one character", "--colsep ';'");
}

export const hasColumns = ({ lists, separator, isCsv, hasHeader }: MapInput): boolean =>
  lists.length > 1 || separator !== null || isCsv || hasHeader;
