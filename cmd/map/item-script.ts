import { specError } from "../../engine/documents/jobs/spec-error.ts";
import { variableOf } from "../../engine/documents/templates/placeholder.ts";
import { withVariables } from "../../engine/documents/templates/script-placeholders.ts";
import {
  type Element,
  itemVariable,
  itemVariables,
  type Placeholder,
} from "../../engine/model/job-fields/item-placeholders.ts";
import { VALUES_ANALYSED_MAX } from "../../engine/model/job-fields/item-rules.ts";
import { COLUMNS_MAX, quoteWord } from "../../engine/model/job-fields/item-values.ts";
import { readInterpreter } from "../../engine/model/jobs/script-file.ts";
import { rejection } from "../jobs/submit/spec-values.ts";
import type { WrittenPlaceholders } from "./written-placeholders.ts";

type Options = {
  readonly placeholders: WrittenPlaceholders;
  /** The most values that an item has. */
  readonly width: number;
  readonly isUnsafe: boolean;
};

/** A placeholder of the script, which passes through the rules of templates as a parameter. */
type Parameter = { readonly written: string; readonly variables: readonly string[] };

const PREFIX = "nl_placeholder_";
const PARAMETER = new RegExp(`\\$\\{(${PREFIX}\\d+)\\}`, "g");
const VARIABLE = `\\$\\{${variableOf(`(${PREFIX}\\d+)`)}\\}`;
/** Includes the quotes, unless the placeholder is a part of a longer text in double quotes. */
const EXPANSION = new RegExp(`(?<!\\\\)"${VARIABLE}"|${VARIABLE}`, "g");
const READS_VARIABLE = /\bNL_(?:ARRAY_)?ITEM/;

/** The script of `--shell`, in which each placeholder becomes a quoted variable. */
export class ItemScript {
  readonly #parameters = new Map<string, Parameter>();
  readonly #source: string;
  readonly #quoted: string;
  readonly text: string;
  /** The program and its options, which come before `-ec` and the text. */
  readonly shell: readonly string[];

  /** Throws if a value would be evaluated in spite of the quotes. */
  constructor(source: string, options: Options) {
    this.#source = source;
    this.shell = shellOf(source, options);
    const script = this.#withParameters(source, options);
    const usesItem = this.#parameters.size > 0 || READS_VARIABLE.test(source);
    if (!usesItem && /(?:^|[^\\])[;&|(]\s*$|^\s*$/.test(source)) {
      throw invalid("has no placeholder, and the item would start a command", "add {} to it");
    }
    const whole = usesItem ? script : `${script.trimEnd()} ${this.#withParameters("{}", options)}`;
    // Those in comments have not been rewritten.
    this.#quoted = this.#quote(whole, options).replace(
      PARAMETER,
      (all, name: string) => this.#parameters.get(name)?.written ?? all,
    );
    this.#checkSeveralValues(whole, options);
    this.text = this.#render(expandVariables);
  }

  /** A line for a shell that does what the element does. */
  preview(element: Element): string {
    const values = itemVariables([this.text], element);
    if (this.#needsVariables || this.shell.join() !== "sh") {
      const all = Object.entries({ NL_ARRAY_ITEM: element.item, ...values });
      const assignments = all.map(([name, value]) => `${name}=${quoteWord(value)}`);
      return [...assignments, ...[...this.shell, "-ec", this.text].map(quoteWord)].join(" ");
    }
    return this.#render((variables, isBare, next) => {
      const texts = variables.flatMap((name) => values[name] ?? []);
      if (!isBare) return texts.join(" ").replace(/["$\\`]/g, "\\$&");
      const line = texts.map(quoteWord).join(" ") || "''";
      // `2>` would be a redirection.
      return /[<>]/.test(next) && /\d$/.test(line) ? `${line}''` : line;
    });
  }

  /** Whether a value that is written into the script would mean something else there. */
  get #needsVariables(): boolean {
    const hasSeveral = this.#parameters.values().some(({ variables }) => variables.length > 1);
    const isInExpansion = /`|\$(?:\w+|\{[^}]*)\{/.test(this.#source);
    const isInOneWord = hasSeveral && /=\S*\{|[<>]\s*\S*\{/.test(this.#source);
    return READS_VARIABLE.test(this.#source) || isInExpansion || isInOneWord;
  }

  #withParameters(source: string, { placeholders, width }: Options): string {
    const isCode = (from: number, to: number): boolean => {
      const probe = `${source.slice(0, from)}\${${PREFIX}}${source.slice(to)}`;
      const isProbe = (name: string): boolean => name === PREFIX;
      return !withVariables(probe, { isParameter: isProbe, isFreeText: isProbe }).ok;
    };
    return placeholders.replace(source, { isCode }, (placeholder, written) => {
      const name = `${PREFIX}${this.#parameters.size}`;
      this.#parameters.set(name, { written, variables: variablesFor(placeholder, width) });
      return `\${${name}}`;
    });
  }

  #quote(script: string, { isUnsafe }: Options): string {
    const quoted = withVariables(script, {
      isParameter: (name) => this.#parameters.has(name),
      isFreeText: (name) => !isUnsafe && this.#parameters.get(name)?.written !== "{#}",
    });
    if (quoted.ok) return quoted.value;
    const { written, variables = [] } = this.#parameters.get(quoted.error.parameter) ?? {};
    const hint = `let the program read the variable ${variables[0]}: nl help map`;
    throw invalid(`has ${written} ${quoted.error.where}`, hint);
  }

  /** Several values move the arguments after them, possibly into code. */
  #checkSeveralValues(script: string, options: Options): void {
    const count = (name: string): number => this.#parameters.get(name)?.variables.length ?? 1;
    if ([...this.#parameters.keys()].every((name) => count(name) === 1)) return;
    if (/\bIFS=(?!\S*[ \t]+read\b)/.test(script)) {
      throw invalid("sets IFS, so {} cannot become several words", "use {1}, {2} and so on");
    }
    for (let most = 2; most <= Math.min(options.width, VALUES_ANALYSED_MAX); most++) {
      const repeat = (text: string, name: string): string =>
        count(name) === 1 ? text : `${text} `.repeat(most).trimEnd();
      this.#quote(script.replace(PARAMETER, repeat), options);
    }
  }

  #render(expand: (variables: readonly string[], isBare: boolean, next: string) => string): string {
    const replace = (all: string, bare: string | undefined, inner: string, at: number): string => {
      const variables = this.#parameters.get(bare ?? inner)?.variables ?? [];
      const [before, next] = [this.#quoted.charAt(at - 1), this.#quoted.charAt(at + all.length)];
      if (bare === undefined) return expand(variables, false, next);
      const isInSingleQuotes = before === "'" && next === "'";
      return isInSingleQuotes
        ? `"${expand(variables, false, next)}"`
        : expand(variables, true, next);
    };
    return this.#quoted.replace(EXPANSION, replace);
  }
}

function shellOf(source: string, { width }: Options): readonly string[] {
  const { words = ["sh"], shellIndex } = readInterpreter(source) ?? {};
  const names = (pattern: RegExp): boolean => words.some((word) => pattern.test(word));
  // zsh splits fields only on request.
  if (names(/(?:^|\/)zsh$/)) return width > 1 ? [...words, "-o", "shwordsplit"] : words;
  if (shellIndex !== null || names(/(?:^|\/)(?:m?k)?sh$/)) return words;
  const hint = "save the script as a file, and run that without --shell";
  throw invalid(`starts with #!${words.join(" ")}, which is not a POSIX shell`, hint);
}

function variablesFor({ column, form }: Placeholder, width: number): readonly string[] {
  if (column > 0 || form === "#") return [itemVariable({ column, form })];
  if (width > COLUMNS_MAX) {
    throw invalid(`can take at most ${COLUMNS_MAX} values with --shell`, "use a smaller -n");
  }
  return Array.from({ length: width }, (_, at) => itemVariable({ column: at + 1, form }));
}

/**
 * Further values become words by field splitting, which skips those that a short batch lacks, and
 * does not happen in an assignment, where the second word would be run.
 */
function expandVariables([first, ...others]: readonly string[], isBare: boolean): string {
  const quote = isBare ? '"' : "";
  const rest = others.map((name) => `\${${name}+ ${quote}$${name}${quote}}`);
  return `${quote}\${${first}}${quote}${rest.join("")}`;
}

const invalid = (problem: string, hint: string): Error =>
  rejection(specError("command", problem, hint));
