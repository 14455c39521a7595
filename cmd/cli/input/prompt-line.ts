import type { World } from "../world.ts";

/** Prompts on the terminal. The end of the input is an empty answer. */
export async function promptLine(prompt: string, world: World): Promise<string> {
  world.err(`${prompt} `);
  for await (const line of world.inputLines()) return line.trim();
  return "";
}
