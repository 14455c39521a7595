import { fstatSync, readFileSync, type Stats, statSync } from "node:fs";
import { basename, join } from "node:path";
import { orNull } from "../../../engine/lib/result.ts";
import { tree } from "../../tree.ts";

/**
 * GNU coreutils has a program called `nl`, which numbers lines. Installed under that name, this one
 * comes first on the PATH of every script on the machine, so it passes their calls on.
 */

const COREUTILS_NL = "/usr/bin/nl";

/** Set for the program at /usr/bin/nl, which may be a wrapper that starts this one again. */
const HANDED_OVER = "NL_HANDED_OVER";

/** A common name of a file, so it is a command only before one of these words. */
const CRONTAB = "crontab";
const CRONTAB_WORDS: ReadonlySet<string> = new Set(["adopt", "sync", "release", "check", "--help"]);

/** Whether each option takes a value. */
const LONG_OPTIONS: Readonly<Record<string, boolean>> = {
  "body-numbering": true,
  "section-delimiter": true,
  "footer-numbering": true,
  "header-numbering": true,
  "line-increment": true,
  "join-blank-lines": true,
  "number-format": true,
  "number-separator": true,
  "starting-line-number": true,
  "number-width": true,
  "no-renumber": false,
  help: false,
  version: false,
};

/** Every short option but `-p` takes a value, attached or as the next argument. */
const SHORT_OPTIONS = /^-(?:p+|p*([bdfhilnsvw])(.*))$/s;

/** Does not return when the call is one for coreutils. An nl command pays no system call for it. */
export async function handOverToCoreutils(words: readonly string[]): Promise<void> {
  if (!isNamedNl() || !isCoreutilsCall(words)) return;
  const isAvailable = process.env[HANDED_OVER] === undefined && isAnotherProgram(COREUTILS_NL);
  if (isAvailable) {
    const { execProgram } = await import("./exec-program.ts");

    const argv = [Buffer.from("nl"), ...rawArguments(words)];
    execProgram(COREUTILS_NL, argv, { ...process.env, [HANDED_OVER]: "1" });
  }
  console.error(
    `error: this nl is a job scheduler, and the nl of coreutils cannot be run from ${COREUTILS_NL}\n` +
      "hint: to number lines, install coreutils or use cat -n; for the scheduler: nl --help",
  );
  process.exit(127);
}

/** From source the runtime is argument 0, and `scripts/nl` reports its own name. */
const isNamedNl = (): boolean =>
  [process.argv0, process.env["NL_PROGRAM"] ?? ""].some((path) => basename(path) === "nl");

function isCoreutilsCall(words: readonly string[]): boolean {
  const [first] = words;
  if (first === undefined) return hasPipeOrFileAsInput();
  if (words.length === 1 && (first === "--help" || first === "--version")) return false;
  // `-h` is help here and takes a value there.
  if (isCommand(first) || (first === "-h" && isCommand(words[1] ?? ""))) return false;
  if (isCrontabCommand(words)) return false;
  const operands = operandIndexes(words);
  if (operands === null || operands.some((at) => isCommand(words[at] ?? ""))) return false;
  const raw = rawArguments(words);
  return operands.every((at) => words[at] === "-" || isFile(raw[at] ?? ""));
}

const isCommand = (word: string): boolean =>
  word === "help" ||
  (Object.hasOwn(tree.subCommands ?? {}, word) && word !== CRONTAB) ||
  Object.hasOwn(tree.words.aliases ?? {}, word);

const isCrontabCommand = (words: readonly string[]): boolean =>
  words.some((word, at) => word === CRONTAB && CRONTAB_WORDS.has(words[at + 1] ?? ""));

/** Reads the options as getopt_long does. Null if one is unknown to coreutils or lacks its value. */
function operandIndexes(words: readonly string[]): readonly number[] | null {
  const operands: number[] = [];
  let at = 0;
  while (at < words.length && words[at] !== "--") {
    const word = words[at] ?? "";
    const isOption = word.startsWith("-") && word !== "-";
    const length = isOption ? optionLength(word) : 1;
    if (length === null || at + length > words.length) return null;
    if (!isOption) operands.push(at);
    at += length;
  }
  return [...operands, ...[...words.keys()].slice(at + 1)];
}

/** How many arguments an option occupies. A long one may be abbreviated to a unique prefix. */
function optionLength(word: string): 1 | 2 | null {
  if (!word.startsWith("--")) {
    const match = SHORT_OPTIONS.exec(word);
    if (match === null) return null;
    return match[1] !== undefined && match[2] === "" ? 2 : 1;
  }
  const [prefix = "", value] = word.slice(2).split("=");
  const [name, other] = Object.keys(LONG_OPTIONS).filter((one) => one.startsWith(prefix));
  if (name === undefined || other !== undefined) return null;
  return LONG_OPTIONS[name] === true && value === undefined ? 2 : 1;
}

/** The runtime decodes arguments as UTF-8, which a file name or a separator need not be. */
function rawArguments(words: readonly string[]): readonly Buffer[] {
  const isDamaged = process.platform === "linux" && words.some((word) => word.includes("\ufffd"));
  if (!isDamaged) return words.map((word) => Buffer.from(word));
  const all = readFileSync("/proc/self/cmdline", "latin1").split("\0").slice(0, -1);
  return all.slice(-words.length).map((word) => Buffer.from(word, "latin1"));
}

/** ksh and Node.js make their pipes of sockets. */
function hasPipeOrFileAsInput(): boolean {
  const input = fstatSync(0);
  return input.isFIFO() || input.isFile() || input.isSocket();
}

function isFile(path: string | Buffer): boolean {
  return statOf(path)?.isDirectory() === false;
}

function isAnotherProgram(path: string): boolean {
  const other = statOf(path);
  const own = [process.execPath, join(import.meta.dir, "../../../scripts/nl")].map(statOf);
  return other !== null && !own.some((one) => one?.ino === other.ino && one.dev === other.dev);
}

/** Null if the path is missing, too long, or behind a directory that cannot be searched. */
function statOf(path: string | Buffer): Stats | null {
  return orNull(() => statSync(path));
}
