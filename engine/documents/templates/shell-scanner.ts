import { PLACEHOLDER, variableOf } from "./placeholder.ts";

export type Placeholders = {
  readonly isParameter: (name: string) => boolean;
  /** Its type allows arbitrary text, which a program could mistake for code. */
  readonly isFreeText: (name: string) => boolean;
};

/**
 * A free-text parameter whose value can reach some part of a script, or null. One is enough to
 * reject the script, and following all of them would multiply the work by their number.
 */
export type TaintingParameter = string | null;

export type Word = {
  /** Without quotes; expansions stay as written. */
  text: string;
  /** What can end up in it: directly, by a substitution or by a variable. */
  parameter: TaintingParameter;
};

export type ShellCommand = {
  /** Without leading keywords, assignments and redirections. */
  readonly words: readonly Word[];
  /** What can reach its standard input. */
  readonly input: TaintingParameter;
  /** Files that it is redirected to. */
  readonly outputs: readonly string[];
};

/** A placeholder in a construct where quoting does not keep its value as data. */
export type Hazard = { readonly parameter: string; readonly where: string };

type Summary = { readonly first: string | null; readonly parameter: TaintingParameter };

const DEPTH_MAX = 64;

const SEPARATOR = /\|\||&&|\|&?|./sy;
const REDIRECTION = /\d*(?:&>>?|[<>]&|>[>|]?|<>?)(?!\()[ \t]*/y;
const BLANKS = /(?:[ \t]|\\\n)*(?:#[^\n]*)?/y;
const WORD_END = /[ \t\n;&|()<>]/;
const KEYWORD = /^(?:[!{]|if|then|elif|else|while|until|do|time|command|builtin)$/;
const BLOCK_END = /^(?:\}|done|fi|esac)$/;
const ASSIGNMENT = /^([A-Za-z_]\w*)(?:\[.*\])?\+?=/s;
const ARITHMETIC =
  /\(\(.{0,999}?\)\)|\$\[[^\]]{0,999}|\$\{[#!]?\w+(?:\[[^\]]{0,999}|:(?![-=+?])[^"\n]{0,999}?\}(?![:}]))|\w+\[[^\]]{0,999}\]\+?=/sy;

/**
 * Splits a shell script into commands and words, and rewrites each placeholder to a quoted variable.
 * It knows quoting, substitutions and pipelines; it does not validate the script.
 */
export class ShellScanner {
  readonly commands: ShellCommand[] = [];
  readonly hazards: Hazard[] = [];
  /** The script with variables in place of the placeholders. */
  output = "";
  readonly #script: string;
  readonly #placeholders: Placeholders;
  /** Shell variables that were assigned the value of a parameter. */
  readonly #variables = new Map<string, TaintingParameter>();
  #seen: TaintingParameter = null;
  #at = 0;
  #depth = 0;
  #isInBackticks = false;

  constructor(script: string, placeholders: Placeholders) {
    this.#script = script;
    this.#placeholders = placeholders;
    this.#list(null);
  }

  /** Reads commands up to and including `end`, and returns a parameter in them. */
  #list(end: ")" | "`" | null): TaintingParameter {
    if (++this.#depth > DEPTH_MAX) {
      this.#hazard(this.#rest(), "in substitutions that are nested too deeply");
    }
    let found: TaintingParameter = null;
    let piped: TaintingParameter = null;
    let openCases = 0;
    while (this.#at < this.#script.length) {
      const { first, parameter } = this.#command(piped);
      found ??= parameter;
      openCases += Number(first === "case") - Number(first === "esac");
      // In a case statement a parenthesis ends a pattern.
      if (this.#next === end && (end === "`" || openCases <= 0)) break;
      piped = this.#continuesPipeline(first === null) ? parameter : null;
    }
    this.#take(/./sy);
    this.#depth -= 1;
    return found;
  }

  /** Takes the separator after a command. A pipeline may continue on the next line. */
  #continuesPipeline(isEmpty: boolean): boolean {
    const separator = this.#take(SEPARATOR) ?? "";
    return /^\|&?$/.test(separator) || (separator === "\n" && isEmpty);
  }

  #command(piped: TaintingParameter): Summary {
    const words: Word[] = [];
    let input = piped;
    const outputs: string[] = [];
    for (;;) {
      this.#skipBlanks(words);
      this.#checkArithmetic();
      if (this.#match(REDIRECTION) !== null) this.#redirection(outputs);
      else if (this.#take(/[<>]?\(/y) !== null) input = this.#list(")") ?? input;
      else if (this.#isAtWordEnd) break;
      else this.#addWord(words, this.#word());
    }
    return this.#record(words, input, outputs);
  }

  #redirection(outputs: string[]): void {
    const operator = this.#take(REDIRECTION) ?? "";
    const { text } = this.#word();
    if (operator.includes(">")) outputs.push(text);
  }

  #record(words: readonly Word[], piped: TaintingParameter, outputs: readonly string[]): Summary {
    const first = words[0]?.text ?? null;
    const input = piped ?? (BLOCK_END.test(first ?? "") ? this.#seen : null);
    if (first === "for") this.#variables.set(words[1]?.text ?? "", parameterIn(words));
    if (words.length + outputs.length > 0) this.commands.push({ words, input, outputs });
    return { first, parameter: input ?? parameterIn(words) };
  }

  /** Inside `[[ … ]]` operators do not end the command. */
  #skipBlanks(words: readonly Word[]): void {
    const isTest = words[0]?.text === "[[" && words.at(-1)?.text !== "]]";
    if (isTest) this.#take(/(?:[ \t&|()<>\n]|\\\n)+/y);
    this.#take(BLANKS);
  }

  #rest(): string {
    return this.#take(/.*/sy) ?? "";
  }

  #addWord(words: Word[], word: Word): void {
    const [, assigned] = ASSIGNMENT.exec(word.text) ?? [];
    if (assigned !== undefined && word.parameter !== null) {
      this.#variables.set(assigned, word.parameter);
    }
    // What came before is the head of a function: `f() {` or `function f {`.
    if (word.text === "{" && (words.length === 1 || words[0]?.text === "function"))
      words.length = 0;
    if (words.length > 0 || (assigned === undefined && !KEYWORD.test(word.text))) words.push(word);
  }

  #word(): Word {
    const word: Word = { text: "", parameter: null };
    while (!this.#isAtWordEnd) {
      if (this.#next === "'") this.#singleQuoted(word);
      else if (this.#take(/"/y) !== null) this.#doubleQuoted(word);
      else this.#chunk(word, false);
    }
    return word;
  }

  /** Nothing expands in single quotes: they close before the variable and open again after it. */
  #singleQuoted(word: Word): void {
    const quoted = this.#match(/'[^']*'?/y) ?? "";
    this.#at += quoted.length;
    word.text += quoted.replaceAll("'", "");
    this.output += quoted.replace(PLACEHOLDER, (placeholder, name: string) => {
      if (!this.#placeholders.isParameter(name)) return placeholder;
      this.#note(word, name);
      return `'"${expansionOf(name)}"'`;
    });
  }

  #doubleQuoted(word: Word): void {
    while (this.#at < this.#script.length && this.#take(/"/y) === null) this.#chunk(word, true);
  }

  /** One placeholder, expansion or run of plain text, inside or outside of double quotes. */
  #chunk(word: Word, isQuoted: boolean): void {
    if (this.#placeholder(word, isQuoted)) return;
    if (this.#next === "$") this.#checkArithmetic();
    if (this.#take(/\$\(/y) !== null) word.parameter = this.#list(")") ?? word.parameter;
    else if (this.#next === "`" && !this.#isInBackticks) this.#backticks(word);
    else if (!isQuoted && this.#match(/\$'/y) !== null) {
      this.#hazard(this.#take(/\$'(?:\\.|[^'\\])*'?/sy) ?? "", "inside $'…'");
    } else this.#textOrVariable(word);
  }

  #textOrVariable(word: Word): void {
    const chunk = this.#take(/\\.|\$\$|\$\{?[A-Za-z_]\w*|[\w./=-]+|./sy) ?? "";
    const [, variable = ""] = /^\$\{?(\w+)/.exec(chunk) ?? [];
    word.parameter ??= this.#variables.get(variable) ?? null;
    word.text += chunk.replace(/^\\/, "");
  }

  #placeholder(word: Word, isQuoted: boolean): boolean {
    const found = this.#match(/\$?\$\{[A-Za-z]\w*\}/y);
    const name = found?.replace(/[${}]/g, "") ?? "";
    if (found === null || !this.#placeholders.isParameter(name)) return false;
    // Unescaped, the first of `$${price}` would join the second and give the process id.
    if (found.startsWith("$$")) this.output += "\\$";
    this.output += isQuoted ? expansionOf(name) : `"${expansionOf(name)}"`;
    this.#at += found.length;
    word.text += found;
    this.#note(word, name);
    return true;
  }

  /** The shell removes a level of backslashes here first, which changes what is quoted. */
  #backticks(word: Word): void {
    const body = this.#match(/`(?:\\.|[^`\\])*/sy) ?? "";
    if (/\\[\\"`$]/.test(body)) this.#hazard(body, "between backticks that contain escapes");
    this.#take(/`/y);
    this.#isInBackticks = true;
    word.parameter = this.#list("`") ?? word.parameter;
    this.#isInBackticks = false;
  }

  #checkArithmetic(): void {
    this.#hazard(this.#match(ARITHMETIC) ?? "", "in an arithmetic expression");
  }

  #hazard(text: string, where: string): void {
    if (!text.includes("${")) return;
    for (const [, parameter = ""] of text.matchAll(PLACEHOLDER)) {
      if (this.#placeholders.isParameter(parameter)) this.hazards.push({ parameter, where });
    }
  }

  #note(word: Word, name: string): void {
    if (!this.#placeholders.isFreeText(name)) return;
    word.parameter ??= name;
    this.#seen ??= name;
  }

  get #next(): string {
    return this.#script[this.#at] ?? "";
  }

  get #isAtWordEnd(): boolean {
    const next = this.#next;
    return next === "" || WORD_END.test(next) || (next === "`" && this.#isInBackticks);
  }

  #match(sticky: RegExp): string | null {
    sticky.lastIndex = this.#at;
    return sticky.exec(this.#script)?.[0] ?? null;
  }

  /** Copies a match to the output. */
  #take(sticky: RegExp): string | null {
    const found = this.#match(sticky);
    this.#at += found?.length ?? 0;
    this.output += found ?? "";
    return found;
  }
}

const expansionOf = (name: string): string => `\${${variableOf(name)}}`;

export const parameterIn = (words: readonly Word[]): TaintingParameter =>
  words.find(({ parameter }) => parameter !== null)?.parameter ?? null;
