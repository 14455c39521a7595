import type { World } from "../world.ts";
import { promptLine } from "./prompt-line.ts";

/** Prompts on the terminal. Any answer but yes, and the end of the input, mean no. */
export async function promptYesNo(question: string, world: World): Promise<boolean> {
  return /^y(es)?$/i.test(await promptLine(`${question} [y/N]`, world));
}
