import { ASSIGNMENT, assignedVariables } from "./assigned-variables.ts";
import { MODIFIED, PLACEHOLDER, variableOf } from "./placeholder.ts";
import { RepeatedCode } from "./repeated-code.ts";

export type Placeholders = {
  readonly isParameter: (name: string) => boolean;
  /** Its type allows arbitrary text, which a program could mistake for code. */
  readonly isFreeText: (name: string) => boolean;
  /** Whether `${name:-word}` or the like at this offset means a non-empty parameter. */
  readonly isModified?: (name: string, offset: number) => boolean;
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
const MODIFIED_HERE = new RegExp(MODIFIED.source, "y");
const ARITHMETIC =
  /\(\(.{0,999}?\)\)|\$\[[^\]]{0,999}|\$\{[#!]?\w+(?:\[[^\]]{0,999}|:(?![-=+?])[^"\n]{0,999}?\}(?![:}]))|\w+\[[^\]]{0,999}\]\+?=/sy;

/**
 * Splits a shell script into commands and words, and rewrites each placeholder to a quoted variable.
 * It knows quoting, substitutions and pipelines; it does not validate the script.
 */
export class ShellScanner {
  readonly commands: ShellCommand[] = [];
  readonly hazards: Hazard[] = [];
  /** The variables that the script sets, with the end offset of the first command that does. */
  readonly assignments = new Map<string, number>();
  /** The variables that the script expands, as `$name` or `${name`. */
  readonly references = new Set<string>();
  readonly repeated = new RepeatedCode();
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
  #hasFunction = false;

  constructor(script: string, placeholders: Placeholders) {
    this.#script = script;
    this.#placeholders = placeholders;
    this.#list(null);
  }

  /** Reads commands up to and including `end`, and returns a parameter in them. */
  #list(end: ")" | "`" | null): TaintingParameter {
    this.#descend();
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

  #descend(): void {
    if (++this.#depth <= DEPTH_MAX) return;
    this.#hazard(this.#match(/.*/sy) ?? "", "in substitutions that are nested too deeply");
    this.#take(/.*/sy);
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
    const leading: string[] = [];
    for (;;) {
      this.#skipBlanks(words);
      this.#checkArithmetic();
      if (this.#match(REDIRECTION) !== null) this.#redirection(outputs);
      else if (this.#take(/[<>]?\(/y) !== null) input = this.#parenthesized(words) ?? input;
      else if (this.#isAtWordEnd) break;
      else leading.push(...this.#addWord(words, this.#word()));
    }
    this.#recordAssignments(words, leading);
    return this.#record(words, input, outputs);
  }

  /** After a name, parentheses may be the body of a function. */
  #parenthesized(before: readonly Word[]): TaintingParameter {
    if (before.length === 0) return this.#list(")");
    this.repeated.add("(", this.#at);
    const found = this.#list(")");
    this.repeated.add(")", this.#at);
    return found;
  }

  /** An assignment before a command is visible only to that command, which may be a function. */
  #recordAssignments(words: readonly Word[], leading: readonly string[]): void {
    const names = assignedVariables(words.map(({ text }) => text));
    for (const name of words.length === 0 || this.#hasFunction ? [...names, ...leading] : names) {
      if (!this.assignments.has(name)) this.assignments.set(name, this.#at);
    }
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

  /** Returns the variable that the word assigns, if it precedes the name of the command. */
  #addWord(words: Word[], word: Word): readonly string[] {
    const [, assigned] = ASSIGNMENT.exec(word.text) ?? [];
    if (assigned !== undefined && word.parameter !== null) {
      this.#variables.set(assigned, word.parameter);
    }
    // What came before is the head of a function: `f() {` or `function f {`.
    if (word.text === "{" && (words.length === 1 || words[0]?.text === "function")) {
      words.length = 0;
      this.#hasFunction = true;
    }
    if (words.length === 0) this.repeated.add(word.text, this.#at);
    if (words.length > 0 || (assigned === undefined && !KEYWORD.test(word.text))) words.push(word);
    return words.length === 0 && assigned !== undefined ? [assigned] : [];
  }

  #word(): Word {
    const word: Word = { text: "", parameter: null };
    while (!this.#isAtWordEnd) this.#wordPart(word, false);
    return word;
  }

  #wordPart(word: Word, isQuoted: boolean): void {
    if (this.#next === "'" && !isQuoted) this.#singleQuoted(word);
    else if (this.#take(/"/y) !== null) this.#doubleQuoted(word);
    else this.#chunk(word, isQuoted);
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
    if (this.#next === "$") {
      this.#checkArithmetic();
      if (this.#modifiedPlaceholder(word, isQuoted)) return;
    }
    if (this.#take(/\$\(/y) !== null) word.parameter = this.#list(")") ?? word.parameter;
    else if (this.#next === "`" && !this.#isInBackticks) this.#backticks(word);
    else if (!isQuoted && this.#match(/\$'/y) !== null) {
      this.#hazard(this.#take(/\$'(?:\\.|[^'\\])*'?/sy) ?? "", "inside $'…'");
    } else this.#textOrVariable(word);
  }

  #textOrVariable(word: Word): void {
    const chunk = this.#take(/\\.|\$\$|\$\{?[A-Za-z_]\w*|[\w./=-]+|./sy) ?? "";
    const [, variable = ""] = /^\$\{?(\w+)/.exec(chunk) ?? [];
    if (variable !== "") this.references.add(chunk);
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

  /** `${name%.csv}` becomes `"${NL_PARAM_name%.csv}"`. */
  #modifiedPlaceholder(word: Word, isQuoted: boolean): boolean {
    MODIFIED_HERE.lastIndex = this.#at;
    const [start, prefix = "", name = "", operator = ""] = MODIFIED_HERE.exec(this.#script) ?? [];
    if (start === undefined || !this.#isModified(name)) return false;
    if (prefix === "!" || operator === "@") {
      this.hazards.push({ parameter: name, where: "with a modifier that evaluates its value" });
    }
    this.#at += start.length;
    word.text += start;
    // `${name:+word}` yields only its word, which the script quotes as it needs.
    const isAlternative = operator.endsWith("+");
    if (!isAlternative && prefix !== "#") this.#note(word, name);
    // Quotes around the whole expansion do not quote a pattern.
    const operand = this.#operand(word, operator === ":" || (isQuoted && /[-=?+]/.test(operator)));
    const expansion = modifiedExpansion({ prefix, name, operator, operand });
    if (operator.endsWith("=")) this.#variables.set(name, word.parameter);
    this.output += isQuoted || isAlternative ? expansion : `"${expansion}"`;
    return true;
  }

  /** Reads the word of a modifier and its closing brace, and returns them rewritten. */
  #operand(word: Word, isQuoted: boolean): string {
    const before = this.output;
    this.output = "";
    this.#descend();
    for (let open = 1; open > 0 && this.#next !== "";) {
      const isOpening = this.#match(/\$\{/y) !== null;
      if (this.#take(/\}/y) !== null) open -= 1;
      else this.#wordPart(word, isQuoted);
      // A placeholder is read whole, but the script's own `${…}` only up to its name.
      if (isOpening && this.#script[this.#at - 1] !== "}") open += 1;
    }
    this.#depth -= 1;
    const operand = this.output;
    this.output = before;
    return operand;
  }

  #isModified(name: string): boolean {
    return this.#placeholders.isModified?.(name, this.#at) ?? false;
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
    // In `${name:1:2}` only the offsets are evaluated.
    this.#hazard(this.#match(ARITHMETIC)?.slice(1) ?? "", "in an arithmetic expression");
  }

  #hazard(text: string, where: string): void {
    if (!text.includes("${")) return;
    for (const [, parameter = ""] of text.matchAll(PLACEHOLDER)) {
      if (this.#placeholders.isParameter(parameter)) this.hazards.push({ parameter, where });
    }
    for (const [, , parameter = ""] of text.matchAll(MODIFIED)) {
      if (this.#isModified(parameter)) this.hazards.push({ parameter, where });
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

type Modifier = Readonly<Record<"prefix" | "name" | "operator" | "operand", string>>;

/** The value is not empty, so a default word is never used. Quoting one could change its syntax. */
function modifiedExpansion({ prefix, name, operator, operand }: Modifier): string {
  // After `${name:=word}`, the script expects the result in `$name` too.
  if (operator.endsWith("=")) return `\${${name}:=${expansionOf(name)}}`;
  if (/[-?]/.test(operator)) return expansionOf(name);
  return `\${${prefix}${variableOf(name)}${operator}${operand}`;
}

const expansionOf = (name: string): string => `\${${variableOf(name)}}`;

export const parameterIn = (words: readonly Word[]): TaintingParameter =>
  words.find(({ parameter }) => parameter !== null)?.parameter ?? null;
