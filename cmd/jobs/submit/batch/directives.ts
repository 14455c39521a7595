type Word = { readonly text: string; readonly startsLine: boolean };

type StrayWord = {
  readonly word: string;
  /** The option before the word on its line; empty if there is none. */
  readonly after: string;
};

export type Directives = {
  /** Values by long option name. As in sbatch, the last one wins. */
  readonly options: Map<string, string>;
  /** Words that are neither an option nor its value. */
  readonly stray: readonly StrayWord[];
  /** Numbers of the `#SBATCH` lines that sbatch does not read either. */
  readonly unreadLines: readonly number[];
};

const DIRECTIVE = /^#SBATCH(?=[\s-])/;

/** Probably meant as a directive, unlike `##SBATCH` and `# SBATCH`, which disable one. */
const LIKE_DIRECTIVE = /^\s*#(?:SBATCH[\s-]|S?B[ATCH]{3,5}:?\s+-)/i;

export const hasDirectives = (text: string): boolean => /^#SBATCH[\s-]/m.test(text);

/** The options of sbatch(1) that take no separate value, with their letters. */
const SWITCHES = `contiguous exclusive get-user-env hold:H ignore-pbs nice no-kill:k no-requeue
overcommit:O oversubscribe:s parsable propagate quiet:Q reboot requeue spread-job test-only
use-min-nodes verbose:v wait:W`;

const WITH_VALUE = `account:A acctg-freq array:a batch bb bbf begin:b chdir:D cluster-constraint
clusters:M comment constraint:C container core-spec:S cores-per-socket cpu-freq cpus-per-gpu
cpus-per-task:c deadline delay-boot dependency:d distribution:m error:e exclude:x export export-file
extra-node-info:B gid gpu-bind gpu-freq gpus:G gpus-per-node gpus-per-socket gpus-per-task gres
gres-flags hint input:i job-name:J kill-on-invalid-dep licenses:L mail-type mail-user mcs-label mem
mem-bind mem-per-cpu mem-per-gpu mincpus network nodefile:F nodelist:w nodes:N ntasks:n
ntasks-per-core ntasks-per-gpu ntasks-per-node ntasks-per-socket open-mode output:o partition:p
prefer priority profile qos:q reservation signal sockets-per-node switches thread-spec
threads-per-core time:t time-min tmp tres-per-task uid wait-all-nodes wckey wrap`;

export type Option = {
  readonly name: string;
  readonly letter: string | undefined;
  readonly hasValue: boolean;
};

/** Reads a table of `NAME` and `NAME:LETTER`. */
export const optionsIn = (table: string, hasValue: boolean): readonly Option[] =>
  table.split(/\s/).map((entry) => {
    const [name = "", letter] = entry.split(":");
    return { name, letter, hasValue };
  });

export const SBATCH_OPTIONS: readonly Option[] = [
  ...optionsIn(SWITCHES, false),
  ...optionsIn(WITH_VALUE, true),
];

export const isKnownOption = (name: string): boolean =>
  SBATCH_OPTIONS.some((one) => one.name === name);

/** Reads `#SBATCH` lines as sbatch does: unindented, and only before the first command. */
export function readDirectives(text: string): Directives {
  const lines = text.split("\n");
  const command = lines.findIndex((line) => !/^\s*(?:#|$)/.test(line));
  const isRead = (line: string, at: number) =>
    DIRECTIVE.test(line) && (command < 0 || at < command);
  const words = lines.filter(isRead).flatMap(splitWords);
  const unreadLines = lines.flatMap((line, at) =>
    LIKE_DIRECTIVE.test(line) && !isRead(line, at) ? [at + 1] : [],
  );
  return { ...parseWords(words), unreadLines };
}

const WORD = /(?:\\.|[^\s"'#]|"[^"]*"|'[^']*')+|#.*/g;

function splitWords(line: string): Word[] {
  // `--time = 10` means `--time=10`.
  const options = line.replace(DIRECTIVE, "").replaceAll(/(\s--[\w-]+)\s+=/g, "$1=");
  return (options.match(WORD) ?? [])
    .filter((word) => !word.startsWith("#"))
    .map((word) => word.replaceAll(/\\(.)|"([^"]*)"|'([^']*)'/g, "$1$2$3"))
    .map((text, at) => ({ text, startsLine: at === 0 }));
}

function parseWords(words: Word[]): Pick<Directives, "options" | "stray"> {
  const options = new Map<string, string>();
  const stray: StrayWord[] = [];
  let after = "";
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (word.startsLine) after = "";
    const option = readOption(word.text, words);
    if (option === null) stray.push({ word: word.text, after });
    else options.set(...option);
    after = option?.[0] ?? after;
  }
  return { options, stray };
}

/** Takes a separate value from `rest`, and puts the other letters of `-vH` back there. */
function readOption(word: string, rest: Word[]): [name: string, value: string] | null {
  const [, long, letter, attached = ""] = /^-(?:-([^=]+)|(\w))=?(.*)$/.exec(word) ?? [];
  const written = long ?? letter;
  if (written === undefined) return null;
  const known =
    long === undefined
      ? SBATCH_OPTIONS.find((one) => one.letter === letter)
      : expandOption(long, SBATCH_OPTIONS);
  const { name, hasValue } = known ?? { name: written, hasValue: true };
  if (long === undefined && !hasValue && attached !== "") {
    rest.unshift({ text: `-${attached}`, startsLine: false });
    return [name, ""];
  }
  const isSeparate = hasValue && attached === "" && rest[0]?.text.startsWith("-") === false;
  return [name, isSeparate ? (rest.shift()?.text ?? "") : attached];
}

/** Splits `--export` as sbatch does: not within quotes, which it removes only around a whole part. */
export const splitExport = (text: string): readonly string[] =>
  (text.match(/(?:"[^"]*"|'[^']*'|[^,])+/g) ?? []).map((part) =>
    part.replace(/^(["'])(.*)\1$/s, "$2"),
  );

/** As with getopt_long, an unambiguous prefix stands for the option. */
export function expandOption(prefix: string, options: readonly Option[]): Option | undefined {
  // Slurm still accepts --tasks-per-node, the former name of --ntasks-per-node.
  const isFormer = prefix.length > 1 && "tasks-per-node".startsWith(prefix);
  const matches = options.filter(({ name }) =>
    name.startsWith(isFormer ? "ntasks-per-node" : prefix),
  );
  return matches.length === 1 ? matches[0] : matches.find(({ name }) => name === prefix);
}
