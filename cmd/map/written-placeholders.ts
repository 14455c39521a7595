import type { FailedCheck } from "../../engine/documents/checks.ts";
import { cleanLine, clip } from "../../engine/lib/text/clean-text.ts";
import type { Placeholder } from "../../engine/model/job-fields/item-placeholders.ts";
import { itemWidth } from "../../engine/model/job-fields/item-values.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { Columns } from "./item-table.ts";

/**
 * Placeholders as the user writes them, which includes `{sample}` and `{-1}`. The cluster knows
 * columns only by their number.
 */

/** Where text is: in a `--shell` script, in another program's code, in an argument, or elsewhere. */
type Context = "script" | "code" | "argument";

/** `isCode` reports whether a range of the script is in the code of another program, such as awk. */
type Script = { readonly isCode: (from: number, to: number) => boolean };

const BRACES = /\\\\|([\\$]?)\{([^{}]*)\}/g;
const KEY_AND_FORM = /^(.*?)(\.|\/|\/\/|\/\.|)$/s;
/** Includes those that only GNU parallel has: `{%}`, `{= … =}`, `{+.}`, `{..}` and `{##}`. */
const SYMBOLIC = /^(?:-?\d*[./+]{0,4}|##?|%|-?\d*=.*=)$/s;
const NAMED = /^[\p{L}_][\p{L}\p{N}_-]*(?: [\p{L}\p{N}_-]+)*(?:\.|\/|\/\/|\/\.|)$/u;
const SHELL_WORD_EDGE = /^[\s;&|()<>`"']?$/;
/** An empty object of JSON, or the count of a regular expression. */
const ORDINARY = /^\d*$/;
const CHECKS_MAX = 10;

/** Replaces the placeholders in texts, and collects what only looks like one. */
export class WrittenPlaceholders {
  /** How many have been replaced. */
  count = 0;
  readonly #columns: Columns;
  readonly #checks = new Map<string, FailedCheck>();

  constructor(columns: Columns) {
    this.#columns = columns;
  }

  /** Errors come first. Text that other programs use too is only a guess. */
  get checks(): readonly FailedCheck[] {
    const isGuess = ({ isLint }: FailedCheck): number => Number(isLint === true);
    return [...this.#checks.values()].sort((a, b) => isGuess(a) - isGuess(b)).slice(0, CHECKS_MAX);
  }

  replace(
    text: string,
    context: "code" | "argument" | Script,
    replacement: (placeholder: Placeholder, written: string) => string,
  ): string {
    const isScript = typeof context !== "string";
    return text.replace(BRACES, (all, prefix: string, body: string | undefined, at: number) => {
      if (body === undefined) return all;
      const [before, after] = [text.charAt(at + prefix.length - 1), text.charAt(at + all.length)];
      const isEdge = (one: string): boolean => (isScript ? SHELL_WORD_EDGE.test(one) : one === "");
      const found = this.#parse(body, isEdge(before) && isEdge(after));
      // Outside a script, `${}` is a dollar sign and the item.
      const isEscaped = isScript ? prefix !== "" : prefix === "$" && found?.column !== 0;
      if (found === null || isEscaped) {
        this.#check(body, {
          context: contextAt(context, at + prefix.length, at + all.length),
          before,
        });
        return all;
      }
      this.count += 1;
      return prefix + replacement(found, `{${body}}`);
    });
  }

  /** Only the command has placeholders. */
  checkField(name: string, text: string): void {
    for (const { 1: prefix, 2: body } of text.matchAll(BRACES)) {
      if (body === undefined || prefix === "$") continue;
      if (!SYMBOLIC.test(body) && this.#parse(body, true) === null) continue;
      const problem = `in ${name} stays text: only the command has placeholders`;
      this.#add(body, problem, ORDINARY.test(body));
    }
  }

  #parse(body: string, isWholeWord: boolean): Placeholder | null {
    const [, key = "", form = ""] = KEY_AND_FORM.exec(body) ?? [];
    if (body === "#" || key === "") return { column: 0, form: body };
    const found = this.#columns.names.flatMap((name, at) => {
      if (name === body) return { column: at + 1, form: "" };
      return name === key ? { column: at + 1, form } : [];
    });
    // No pattern has `{1.}`, so with a single value it is a placeholder wherever it is.
    const isPart = form !== "" && this.#columns.layout.batch === undefined;
    const column = this.#numbered(key, isWholeWord || isPart);
    if (column !== null && found[0]?.column !== column) found.push({ column, form });
    if (found.length <= 1) return found[0] ?? null;
    const columns = found.map((one) => one.column).join(" or ");
    throw new UsageError(`{${body}} could be column ${columns}`, "rename a column in the header");
  }

  #numbered(key: string, isWholeWord: boolean): number | null {
    const { layout } = this.#columns;
    if (!/^-?[1-9]\d*$/.test(key) || (layout.columns === undefined && !isWholeWord)) return null;
    const [number, width] = [Number(key), itemWidth(layout)];
    // The last batch can be shorter, so it has no fixed end to count from.
    const column = number < 0 && layout.batch === undefined ? width + 1 + number : number;
    return column >= 1 && column <= width ? column : null;
  }

  #check(body: string, { context, before }: { context: Context; before: string }): void {
    const names = this.#columns.names.filter((name) => name !== "");
    const isKnown = this.#parse(body, true) !== null;
    if (before === "$" || before === "\\") {
      const isShells = context !== "argument" && /^(?:\d+|#)$/.test(body);
      if (isKnown && !isShells) this.#add(body, `stays text, because it follows ${before}`, true);
    } else if (SYMBOLIC.test(body)) {
      const isGuess = context === "code" || ORDINARY.test(body);
      this.#add(body, `stays text: ${this.#symbolicCause(body)}`, isGuess);
    }
    // Not `awk '{print}'`, `curl -w %{url}` or `git show HEAD^{tree}`.
    else if (NAMED.test(body) && context !== "code" && !/['%@^]/.test(before)) {
      this.#add(body, `stays text: ${clip(namedCause(body, names), 200)}`, names.length === 0);
    }
  }

  #symbolicCause(body: string): string {
    const { layout } = this.#columns;
    if (!/^-?\d+(?:\.|\/|\/\/|\/\.|)$/.test(body)) return "nl map has no such placeholder";
    return layout.columns === undefined
      ? "a number inside a word needs columns or several lists; for the item, write {}"
      : `the last column is {${layout.columns}}`;
  }

  #add(body: string, problem: string, isGuess: boolean): void {
    if (this.#checks.has(body) && isGuess) return;
    const sentence = cleanLine(`{${clip(body, 60)}} ${problem}`);
    this.#checks.set(body, { name: "unexpanded-text", sentence, ...(isGuess && { isLint: true }) });
  }
}

function contextAt(context: Context | Script, from: number, to: number): Context {
  if (typeof context === "string") return context;
  return context.isCode(from, to) ? "code" : "script";
}

function namedCause(body: string, names: readonly string[]): string {
  const [, key = "", form = ""] = KEY_AND_FORM.exec(body) ?? [];
  const meant = names.find((name) => name.toLowerCase() === key.toLowerCase());
  if (meant) return `did you mean {${meant}${form}}?`;
  return names.length > 0 ? `the columns are ${names.join(", ")}` : "names need --header";
}
