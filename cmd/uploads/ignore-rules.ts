import { orNull } from "../../engine/lib/result.ts";

/** The patterns of gitignore(5). nl reads them itself, so that they hold with or without git. */
export type IgnoreRule = {
  /** The directory that the pattern is relative to, with a trailing slash. */
  readonly base: string;
  readonly pattern: RegExp;
  readonly isNegated: boolean;
  readonly onlyDirectories: boolean;
};

export function parseIgnoreRules(text: string, base: string, ignoreCase: boolean): IgnoreRule[] {
  return text
    .replace(/^\uFEFF/, "")
    .split(/\r?\n/)
    .flatMap((line) => {
      const trimmed = line.replace(/(\\.)| +$/gs, "$1");
      if (trimmed === "" || trimmed.startsWith("#")) return [];
      const isNegated = trimmed.startsWith("!");
      const onlyDirectories = trimmed.endsWith("/");
      const glob = trimmed.slice(isNegated ? 1 : 0, onlyDirectories ? -1 : undefined);
      const pattern = compile(glob, ignoreCase);
      return pattern === null ? [] : [{ base, pattern, isNegated, onlyDirectories }];
    });
}

/** The last rule that matches decides. `path` is absolute and below the base of every rule. */
export function isIgnored(rules: readonly IgnoreRule[], path: string, isDirectory: boolean) {
  const rule = rules.findLast(
    ({ base, pattern, onlyDirectories }) =>
      (isDirectory || !onlyDirectories) && pattern.test(path.slice(base.length)),
  );
  return rule?.isNegated === false;
}

const TOKENS = /(?<=^|\/)\*{2,}(?:\/|$)|\*+|\\.|\[[!^]?\]?(?:\[:\w+:\]|\\.|[^\]\\])*\]|./gsu;

/** Null for a malformed pattern, which matches nothing in git either. */
function compile(glob: string, ignoreCase: boolean): RegExp | null {
  const anywhere = glob.includes("/") ? "^" : "(?:^|/)";
  const parts = (glob.replace(/^\//, "").match(TOKENS) ?? []).map(translate);
  return orNull(() => new RegExp(`${anywhere}${parts.join("")}$`, ignoreCase ? "sui" : "su"));
}

function translate(token: string, index: number, tokens: readonly string[]): string {
  if (/^\*{2,}\/$/.test(token)) return "(?:.*/)?";
  if (token.startsWith("*")) {
    const endsPath = index === tokens.length - 1 && (tokens[index - 1] ?? "/").endsWith("/");
    return token.length > 1 && endsPath ? ".+" : "[^/]*";
  }
  if (token === "?") return "[^/]";
  if (token === "[" || token === "\\") return "(?!)";
  return token.startsWith("[") ? characterClass(token.slice(1, -1)) : literal(token);
}

const POSIX_CLASSES: Readonly<Record<string, string>> = {
  "[:alnum:]": "a-zA-Z0-9",
  "[:alpha:]": "a-zA-Z",
  "[:blank:]": " \\t",
  "[:cntrl:]": "\\x00-\\x1f\\x7f",
  "[:digit:]": "0-9",
  "[:graph:]": "!-~",
  "[:lower:]": "a-z",
  "[:print:]": " -~",
  "[:punct:]": "!-/:-@\\[-`{-~",
  "[:space:]": " \\t-\\r",
  "[:upper:]": "A-Z",
  "[:xdigit:]": "0-9a-fA-F",
};

function characterClass(body: string): string {
  const isNegated = /^[!^]/.test(body);
  const members = body
    .slice(isNegated ? 1 : 0)
    .replace(
      /\[:\w+:\]|\\?./gsu,
      (one) => POSIX_CLASSES[one] ?? (one === "-" ? one : literal(one)),
    );
  return `(?!/)[${isNegated ? "^" : ""}${members}]`;
}

/** One character, with or without the backslash that quotes it. */
const literal = (token: string): string =>
  `\\u{${(token.codePointAt(token.startsWith("\\") ? 1 : 0) ?? 0).toString(16)}}`;
