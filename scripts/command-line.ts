import { type ParseArgsConfig, parseArgs } from "node:util";

/** Parses a script's arguments strictly, so that a typo cannot make it succeed without working. */

export function parseWords<const Config extends ParseArgsConfig>(config: Config) {
  try {
    return parseArgs(config);
  } catch (error) {
    return reject(error instanceof Error ? error.message : String(error));
  }
}

type Range = { readonly least: number; readonly most: number };

export function parseNumber(name: string, text: string, { least, most }: Range): number {
  const value = Number(text);
  if (text.trim() !== "" && value >= least && value <= most) return value;
  return reject(`--${name} must be a number from ${least} to ${most}, not "${text}"`);
}

export function parseCount(name: string, text: string, least = 1): number {
  const value = Number(text);
  if (text.trim() !== "" && Number.isSafeInteger(value) && value >= least) return value;
  return reject(`--${name} must be an integer of at least ${least}, not "${text}"`);
}

/** Exits with 2, the code for a usage error, as nl does. */
export function reject(sentence: string): never {
  console.error(`error: ${sentence}`);
  process.exit(2);
}
