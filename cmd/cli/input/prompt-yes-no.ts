import type { World } from "../world.ts";

/** Prompts on the terminal. Any answer but yes, and the end of the input, mean no. */
export async function promptYesNo(question: string, world: World): Promise<boolean> {
  world.err(`${question} [y/N] `);
  for await (const line of world.inputLines()) return /^y(es)?$/i.test(line.trim());
  return false;
}
