import { type ParseArgsConfig, parseArgs } from "node:util";

/** What a script was told. One that was told nonsense must not do nothing and call it success. */

export function parseWords<const Config extends ParseArgsConfig>(config: Config) {
  try {
    return parseArgs(config);
  } catch (error) {
    return reject(error instanceof Error ? error.message : String(error));
  }
}

type Range = { readonly least: number; readonly most: number };

export function numberOf(name: string, text: string, { least, most }: Range): number {
  const value = Number(text);
  if (text.trim() !== "" && value >= least && value <= most) return value;
  return reject(`--${name} takes a number from ${least} to ${most}, not "${text}"`);
}

export function countOf(name: string, text: string, least = 1): number {
  const value = Number(text);
  if (text.trim() !== "" && Number.isSafeInteger(value) && value >= least) return value;
  return reject(`--${name} takes a whole number from ${least} on, not "${text}"`);
}

/** Ends the script: 2 is the exit code of wrong use, here as in nl. */
export function reject(sentence: string): never {
  console.error(`error: ${sentence}`);
  process.exit(2);
}
