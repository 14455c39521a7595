import { dispatch } from "../../cmd/cli/dispatch.ts";
import { outputFormat } from "../../cmd/print/print.ts";
import { tree } from "../../cmd/tree.ts";

/** One shell word, or an operator that ends a command. */
const TOKEN = /(?:'[^']*'|"[^"]*"|[^\s'"|<>()])+|[<>] ?\S+|[|()]/g;

/** The arguments of each call of nl in a line of shell, including those in `$(…)`. */
export function callsIn(example: string): readonly (readonly string[])[] {
  const inner = /"?\$\((nl [^)]*)\)"?/.exec(example);
  if (inner !== null) return [inner[1] ?? "", example.replace(inner[0], "x")].flatMap(callsIn);
  const calls: string[][] = [[]];
  for (const token of example.match(TOKEN) ?? []) {
    if (token === "|") calls.push([]);
    else if (!/^[<>]/.test(token))
      calls.at(-1)?.push(token.replace(/'([^']*)'|"([^"]*)"/g, "$1$2"));
  }
  return calls.filter(([program]) => program === "nl").map((words) => words.slice(1));
}

/** Empty if the command-line parser accepts the arguments. */
export async function errorIn(words: readonly string[]): Promise<string> {
  try {
    const found = await dispatch(tree, words);
    if (found.kind !== "run") return "it is not a command";
    outputFormat(found.args);
    return "";
  } catch (error) {
    return String(error);
  }
}
