import { expect, test } from "bun:test";
import { isLeaf } from "../../cmd/cli/command.ts";
import { dispatch } from "../../cmd/cli/dispatch.ts";
import { outputFormat } from "../../cmd/print/print.ts";
import { tree } from "../../cmd/tree.ts";
import { listCommands } from "./command-tree.ts";

/** One shell word, or an operator that ends a command. */
const TOKEN = /(?:'[^']*'|"[^"]*"|[^\s'"|<>()])+|[<>] ?\S+|[|()]/g;

/** The arguments of each call of nl in a line of shell, including those in `$(…)`. */
function callsIn(example: string): readonly (readonly string[])[] {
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

async function errorIn(words: readonly string[]): Promise<string> {
  try {
    const found = await dispatch(tree, words);
    if (found.kind !== "run") return "it is not a command";
    outputFormat(found.args);
    return "";
  } catch (error) {
    return String(error);
  }
}

test("the command-line parser accepts every example of --help", async () => {
  const examples = (await listCommands()).flatMap(({ definition }) =>
    isLeaf(definition) ? definition.strict.examples : [],
  );

  const errors = await Promise.all(
    examples.map(async (example) => {
      const found = await Promise.all(callsIn(example).map(errorIn));
      return found.length === 0
        ? `${example}: it does not call nl`
        : found.join("") && `${example}: ${found}`;
    }),
  );

  expect(examples.length).toBeGreaterThan(250);
  expect(errors.filter(Boolean)).toEqual([]);
});
