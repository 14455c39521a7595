import { inContext } from "../../connection/contexts.ts";
import { tree } from "../../tree.ts";
import { dispatch } from "../dispatch.ts";
import { report } from "../report-error.ts";
import type { World } from "../world.ts";

export type Ran = { readonly code: number; readonly out: string; readonly err: string };

/** Runs a command line without starting a process. `input` is its standard input. */
export async function runInProcess(
  words: readonly string[],
  input = "",
  overrides: Partial<World> = {},
): Promise<Ran> {
  const printed = { out: "", err: "" };
  const world = {
    out: (text: string) => {
      printed.out += text;
    },
    err: (text: string) => {
      printed.err += text;
    },
    env: {},
    now: () => Date.now(),
    readInput: () => Promise.resolve(input),
    interrupted: new AbortController().signal,
    ...overrides,
  } as unknown as World;
  const found = await dispatch(tree, words);
  if (found.kind !== "run") throw new Error(`not a command: ${words.join(" ")}`);
  const { command, args } = found;
  const selected = command.strict.ignoresContext ? args : inContext(args, world.env);
  const code = await Promise.resolve(command.start(selected, world)).catch((error: unknown) =>
    report(error, world, { exitsAsJob: false, format: null }),
  );
  return { code, ...printed };
}
