/**
 * Which arguments of a command line a program evaluates as code. The same table serves the items of
 * arrays and the parameters of templates, in `command:` lists and in the commands of a shell line.
 */

/** An argument that is evaluated. An index past the last word means standard input. */
export type CodeArgument = {
  readonly index: number;
  /** Index of the program that evaluates it. */
  readonly reader: number;
  /** A whole POSIX shell script, in which a placeholder can become a quoted variable. */
  readonly isScript: boolean;
};

type Found = Omit<CodeArgument, "reader">;
/** Indexes are relative to `args`, the words after the program. */
type Finder = (args: readonly string[]) => readonly Found[];

type Reader = {
  readonly name: RegExp;
  /** Names that are also ordinary words (`train.py eval`) count only where a program can stand. */
  readonly position: "anywhere" | "program" | "builtin";
  readonly find: Finder;
  /** For the other positions: options that identify the program even behind an unknown wrapper. */
  readonly findElsewhere?: Finder;
};

/** Bounds the work for a command line that consists of interpreter names. */
const READERS_MAX = 16;

/** Each argument is listed once, for its outermost reader: `ssh host sh -c …` is no local script. */
export function codeArguments(words: readonly string[]): readonly CodeArgument[] {
  const programs = words.map(programOf);
  const found = new Map<number, CodeArgument>();
  for (const [count, { at, find }] of readersIn(words).entries()) {
    const keepsVariables = !CLEARS_ENVIRONMENT.test(programs.slice(0, at).join(" "));
    for (const one of (count < READERS_MAX ? find : everyArgument)(words.slice(at + 1))) {
      const index = at + 1 + one.index;
      if (found.has(index)) continue;
      found.set(index, { index, reader: at, isScript: one.isScript && keepsVariables });
    }
  }
  return [...found.values()];
}

export const programOf = (word: string): string => word.slice(word.lastIndexOf("/") + 1);

type Occurrence = { readonly at: number; readonly find: Finder };

/** At most one more than `READERS_MAX`. */
function readersIn(words: readonly string[]): readonly Occurrence[] {
  const isWrapped = WRAPPERS.test(programOf(words[0] ?? ""));
  const readers: Occurrence[] = [];
  for (const [at, word] of withoutData(words).entries()) {
    const reader = findReader(programOf(word));
    if (reader === undefined) continue;
    const isProgram = isWrapped || /^(?:--|-exec(?:dir)?)$/.test(words[at - 1] ?? "");
    const find = at === 0 ? reader.find : laterFinder(reader, isProgram);
    if (find !== undefined) readers.push({ at, find });
    if (readers.length > READERS_MAX) break;
  }
  return readers;
}

/** For a name that is not the first word. */
function laterFinder(reader: Reader, isProgram: boolean): Finder | undefined {
  const counts = { anywhere: true, program: isProgram, builtin: false }[reader.position];
  return counts ? reader.find : reader.findElsewhere;
}

const findReader = (program: string): Reader | undefined =>
  ANY_READER.test(program) ? READERS.find(({ name }) => name.test(program)) : undefined;

/** Drops the arguments of a program that runs none of them, as in `timeout 5 grep awk FILE`. */
function withoutData(words: readonly string[]): readonly string[] {
  const at = words.findIndex(
    (word, position) =>
      !(WRAPPERS.test(programOf(word)) || (position > 0 && WRAPPER_ARGUMENT.test(word))),
  );
  const before = words[at - 1] ?? "";
  const mayBeValue = before.startsWith("-") || TAKES_OPERAND.test(programOf(before));
  const isData = !mayBeValue && RUNS_NOTHING.test(programOf(words[at] ?? ""));
  return isData ? words.slice(0, at + 1) : words;
}

/** An option, a number or a variable between a wrapper and its program. */
const WRAPPER_ARGUMENT = /^[-\d]|=/;

/** Wrappers that take a file or a user before the program. */
const TAKES_OPERAND = /^(?:flock|chroot|gosu|su-exec)$/;

const RUNS_NOTHING = /^(?:[efz]?grep|echo|printf|cat|ls|cp|mv|wc|diff)$/;

/** Programs that run their arguments as another command. */
const WRAPPERS =
  /^(?:env|exec|sudo|doas|gosu|su-exec|runuser|setpriv|chroot|unshare|nsenter|nice|ionice|chrt|taskset|nohup|setsid|stdbuf|time|timeout|flock|xargs|busybox|tini|dumb-init|sshpass|strace|docker|podman|kubectl|srun|mpirun|mpiexec|prlimit|numactl|systemd-run|xvfb-run|fakeroot|apptainer|singularity|uv|conda|mamba|micromamba|pipenv|poetry)$/;

/** A shell behind one of these does not see the job's variables. */
const CLEARS_ENVIRONMENT =
  /(?:^| )(?:sudo|doas|ssh|docker|podman|kubectl|env (?:-|-i|--ignore-environment))(?: |$)/;

const code = (index: number): Found => ({ index, isScript: false });

const everyArgument: Finder = (args) => args.map((_, index) => code(index));

const standardInput: Finder = (args) => [code(args.length)];

/** Indexes of the arguments that are neither an option nor the value of one. */
function operandsOf(args: readonly string[], valueCount: (option: string) => number): number[] {
  const operands: number[] = [];
  for (let at = 0; at < args.length; at++) {
    const word = args[at] ?? "";
    if (/^[-+]/.test(word)) at += valueCount(word);
    else operands.push(at);
  }
  return operands;
}

const oneValue = (options: RegExp) => (option: string) => (options.test(option) ? 1 : 0);

/** `option` matches the option alone; its value is attached (`-cCODE`, `--eval=CODE`) or follows. */
const optionValues =
  (option: RegExp): Finder =>
  (args) => {
    const values: Found[] = [];
    for (const [index, word] of args.entries()) {
      const found = word.startsWith("-") ? option.exec(word) : null;
      if (found !== null) values.push(code(found[0] === word ? index + 1 : index));
    }
    return values;
  };

const shell: Finder = (args) => {
  const [first = args.length] = operandsOf(args, oneValue(/^[-+][a-z]*[oO]$|^--\w*-?file$/));
  const has = (flag: RegExp) => args.slice(0, first).some((word) => flag.test(word));
  if (has(/^-(?=[A-Za-z]*$).*c/)) return [{ index: first, isScript: true }];
  const readsInput = (args[first] ?? "/dev/stdin") === "/dev/stdin" || has(/^-(?=[a-z]*$).*s/);
  return readsInput ? standardInput(args) : [];
};

const commandOption = optionValues(/^-[a-z]*?c|^--(?:session-)?command\b/);

/** A second operand starts a command, whose options are its own: `flock FILE wc -c`. */
const commandAfterFile: Finder = (args) =>
  commandOption(
    args.slice(
      0,
      operandsOf(args, oneValue(/^-[wEc]$|^--(?:timeout|wait|conflict-exit-code)$/))[1],
    ),
  );

const splitString: Finder = (args) => {
  const [first = args.length] = operandsOf(args, oneValue(/^-[uC]$|^--(?:unset|chdir)$/));
  const splits = args.slice(0, first).some((word) => /^-\w*S|^--split/.test(word));
  return splits ? everyArgument(args) : [];
};

const switchUser: Finder = (args) => {
  if (args.includes("-u")) return [];
  const isLogin = args.some(
    (word) => word.startsWith("-") && /^-$|^-(?=[a-z]*$).*l|^--login$/.test(word),
  );
  const found = commandOption(args).map(({ index }) => ({
    index,
    isScript: !isLogin && args[index]?.startsWith("-") !== true,
  }));
  return found.length === 0 ? standardInput(args) : found;
};

const SCRIPT_FILE = /\.(?:py|pl|rb|[cm]?[jt]sx?|php|lua|[Rr]|jl|ps1)$/;

/** Options after the script's file name belong to the script. */
const interpreter =
  (option: RegExp): Finder =>
  (args) => {
    const file = args.findIndex((word, at) => {
      const before = args[at - 1] ?? "";
      if (word.startsWith("-") || option.exec(before)?.[0] === before) return false;
      if (/^(?:-r|--require|--import|--preload|--(?:experimental-)?loader)$/.test(before))
        return false;
      return !before.startsWith("-") || before === "-m" || SCRIPT_FILE.test(word);
    });
    const found = optionValues(option)(file < 0 ? args : args.slice(0, file));
    return file < 0 && found.length === 0 ? standardInput(args) : found;
  };

/** The program is the first operand, unless an option gives it or names its file. */
const filter =
  (option: RegExp, valueCount: (option: string) => number): Finder =>
  (args) => {
    const found = optionValues(option)(args);
    const hasFile = args.some((word) => /^-[nrE]*f|^--(?:from-)?file\b/.test(word));
    return found.length > 0 || hasFile ? found : operandsOf(args, valueCount).slice(0, 1).map(code);
  };

const sqlClient =
  (option: RegExp): Finder =>
  (args) => {
    const found = optionValues(option)(args);
    return found.length > 0 || args.includes("-f") ? found : standardInput(args);
  };

const jqValues = (option: string): number => {
  if (/^--(?:arg|argjson|slurpfile|rawfile)$/.test(option)) return 2;
  return /^(?:--indent|-[Lop])$/.test(option) ? 1 : 0;
};

/** Everything after the host is joined into one line for the remote shell. */
const ssh: Finder = (args) => {
  const [, command] = operandsOf(args, oneValue(/^-[a-zA-Z46]*[BbcDEeFIiJLlmOoPpQRSWw]$/));
  const isCode = (word: string, at: number) =>
    at >= (command ?? args.length) || /^(?:-o)?\w+Command\b/i.test(word);
  const found = args.flatMap((word, at) => (isCode(word, at) ? code(at) : []));
  const remote = command === undefined ? ["sh"] : args.slice(command).join(" ").split(/\s+/);
  const readsInput = /^(?:sudo )?\S*sh(?: -\w*)*$/.test(remote.join(" "));
  return readsInput ? [...found, ...standardInput(args)] : found;
};

/** The values after `:::` are quoted by parallel itself, unless there is no command before them. */
const parallel: Finder = (args) => {
  const end = args.indexOf(":::");
  return everyArgument(end > 0 ? args.slice(0, end) : args);
};

const onlyWith =
  (flag: RegExp): Finder =>
  (args) => {
    const [first = args.length] = operandsOf(args, oneValue(/^-[ug]$/));
    return args.slice(0, first).some((word) => flag.test(word)) ? everyArgument(args) : [];
  };

/** Bash evaluates the subscript in a variable name, as in `a[$(…)]`. */
const variableNames: Finder = (args) => [
  ...args.flatMap((word, at) => (/^[^=]*\$/.test(word) && args[at - 1] !== "-p" ? code(at) : [])),
  ...onlyWith(/^-[a-z]*[inaA]/)(args),
];

const conditional: Finder = (args) =>
  args.flatMap((word, at) => {
    if (word === "-v") return code(at + 1);
    return /^-(?:eq|ne|[lg][te])$/.test(word) ? [code(at - 1), code(at + 1)] : [];
  });

/** A program in a variable is unknown: `$CC -c` takes a file name, `$PYTHON -c` a statement. */
const unknownProgram: Finder = (args) =>
  optionValues(/^-[a-z]*c$/)(args).filter(({ index }) => /[\s(]/.test(args[index] ?? ""));

const anywhere = (name: RegExp, find: Finder): Reader => ({ name, position: "anywhere", find });
const program = (name: RegExp, find: Finder): Reader => ({ name, position: "program", find });
const builtin = (name: RegExp, find: Finder): Reader => ({ name, position: "builtin", find });

const READERS: readonly Reader[] = [
  anywhere(/^(?:(?:r?ba|da|a|z|m?k|ya)?sh|\$\{?(?:SHELL|BASH|0)\b.*)$/, shell),
  anywhere(/^(?:su|runuser)$/, switchUser),
  anywhere(/^fish$/, interpreter(/^-[a-z]*?c|^--command\b/)),
  anywhere(/^t?csh$/, (args) => shell(args).map(({ index }) => code(index))),
  anywhere(/^(?:i?python|pypy|expect)[\d.]*$/, interpreter(/^-[A-Za-z]*?c/)),
  anywhere(/^(?:perl|ruby)[\d.]*$/, interpreter(/^-(?![IMmr])\w*?[eE]/)),
  anywhere(/^(?:node|nodejs|bun|tsx)$/, interpreter(/^-(?:pe|[ep])|^--(?:eval|print)\b/)),
  anywhere(/^deno$/, (args) => (args[0] === "eval" ? everyArgument(args) : [])),
  anywhere(/^php[\d.]*$/, interpreter(/^-[rBRE]|^--run\b/)),
  anywhere(/^(?:lua[\d.]*|luajit|Rscript|R|julia)$/, interpreter(/^-[eE]|^--eval\b/)),
  anywhere(/^(?:pwsh|powershell)$/, onlyWith(/^-c(?:ommand)?$/i)),
  anywhere(/^psql$/, sqlClient(/^-[AtqX]*c|^--command\b/)),
  anywhere(/^(?:mysql|mariadb)$/, sqlClient(/^-[BNs]*e|^--execute\b/)),
  program(/^(?:mongosh|mongo|octave|gnuplot)$/, optionValues(/^-e$|^--eval\b/)),
  program(/^(?:sqlite3|duckdb)$/, (args) =>
    operandsOf(args, () => 0)
      .slice(1)
      .map(code),
  ),
  program(/^[gmn]?awk$/, filter(/^-e|^--source\b/, oneValue(/^-[Fv]$/))),
  program(
    /^g?sed$/,
    filter(/^-[nrEsuz]*e|^--expression\b/, () => 0),
  ),
  program(/^jq$/, filter(/^$/, jqValues)),
  program(/^yq$/, (args) =>
    operandsOf(args, jqValues)
      .filter((at) => !/^(?:e|eval|ea|eval-all)$/.test(args[at] ?? ""))
      .slice(0, 1)
      .map(code),
  ),
  program(/^(?:ssh|autossh|rsh)$/, ssh),
  anywhere(/^flock$/, commandAfterFile),
  anywhere(/^script$/, commandOption),
  { ...program(/^sg$/, everyArgument), findElsewhere: commandOption },
  anywhere(/^env$/, splitString),
  program(/^sudo$/, onlyWith(/^-[A-Za-z]*[is]$|^--(?:login|shell)$/)),
  program(/^(?:watch|tmux)$/, everyArgument),
  program(/^parallel$/, parallel),
  program(/^\$/, unknownProgram),
  builtin(/^(?:at|batch|crontab|source|\.)$/, standardInput),
  builtin(/^(?:eval|trap|let|alias)$/, everyArgument),
  builtin(/^(?:declare|typeset|local|export|readonly|read|unset)$/, variableNames),
  builtin(/^printf$/, (args) => (args[0] === "-v" ? [code(1)] : [])),
  builtin(/^\[\[$/, conditional),
];

/** Most words name no reader, and one test finds that out. */
const ANY_READER = new RegExp(READERS.map(({ name }) => name.source).join("|"));
