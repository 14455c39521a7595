/** The shell that cron starts exits here, before the line's command (ADR-0176). */
const PREFIX = /\bNL_LINE=([\w.-]+)[ \t]+exit[ \t]*; ?/;
/** The prefix of 1.6.0 makes the whole line a comment. Comment signs may precede it. */
const OLD_PREFIX = /^([ \t#]*)#nl:([\w.-]+)[ \t]/;
/** The times, and cronie's options. */
const BEFORE_COMMAND = /^[ \t]*(?:-?@\w+|(?:[^ \t]+[ \t]+){4}[^ \t]+)[ \t]+(?:-[nqs]+[ \t]+)*/;

/** The shells that exit at the prefix, as a pattern that grep reads too. */
export const SHELLS = "(a|ba|da|k|mk|z)?sh";

const nameIn = (line: string): string | null =>
  OLD_PREFIX.exec(line)?.[2] ?? PREFIX.exec(line)?.[1] ?? null;

const isCommentedOut = (line: string): boolean => /^[ \t]*#/.test(withoutPrefix(line));

/** The name in a line's prefix. Null if it has none, or is commented out. */
export const prefixOf = (line: string): string | null =>
  isCommentedOut(line) ? null : nameIn(line);

/** The names in the prefixes of lines that are commented out. */
export const commentedPrefixes = (lines: readonly string[]): readonly string[] =>
  lines.filter(isCommentedOut).flatMap((line) => nameIn(line) ?? []);

export const hasOldPrefix = (line: string): boolean =>
  OLD_PREFIX.test(line) && !isCommentedOut(line);

/** Whether a part of the command precedes the prefix, so that cron runs that part. */
export const hasLatePrefix = (line: string): boolean =>
  (PREFIX.exec(line)?.index ?? -1) > (BEFORE_COMMAND.exec(line)?.[0].length ?? 0);

export const withPrefix = (name: string, line: string): string =>
  line.replace(BEFORE_COMMAND, `$&NL_LINE=${name} exit; `);

export const withOldPrefix = (name: string, line: string): string => `#nl:${name} ${line}`;

/** A second prefix goes too, because the job would exit there and succeed. */
export const withoutPrefix = (line: string): string =>
  line.replace(OLD_PREFIX, "$1").replaceAll(new RegExp(PREFIX, "g"), "");
