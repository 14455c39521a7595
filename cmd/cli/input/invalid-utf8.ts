import { isUtf8 } from "node:buffer";
import { tryReadFile } from "../../../engine/storage/small-files/try-read-file.ts";
import { UsageError } from "../usage-error.ts";
import type { World } from "../world.ts";

/**
 * The runtime replaces bytes that are not UTF-8 in arguments and variables with U+FFFD, so a job
 * would silently get another value. The original bytes tell that case from a real U+FFFD.
 */

const HINT = "convert it with iconv, or send the bytes as a file with --copy or --stdin";

export function requireUtf8Arguments(words: readonly string[]): void {
  if (!words.some(isSuspect)) return;
  const raw = rawEntries("cmdline").slice(-words.length);
  const at = words.findIndex((word, index) => isSuspect(word) && !isIntact(raw[index]));
  if (at >= 0) throw new UsageError(`argument ${at + 1} is not valid UTF-8: ${words[at]}`, HINT);
}

/** The value of one of the caller's variables, for a job. */
export function inheritedValue(name: string, env: World["env"]): string | undefined {
  const value = Object.hasOwn(env, name) ? env[name] : undefined;
  if (value === undefined || !isSuspect(value)) return value;
  const raw = rawEntries("environ").find((entry) => entry.toString().startsWith(`${name}=`));
  if (isIntact(raw)) return value;
  throw new UsageError(`the variable ${name} is not valid UTF-8`, HINT);
}

/** `NAME=VALUE` as this process received it. */
export function variableBytes(name: string, value: string): Buffer {
  const text = `${name}=${value}`;
  const isOriginal = (entry: Buffer): boolean => fold(entry.toString()) === fold(text);
  return (isSuspect(text) && rawEntries("environ").find(isOriginal)) || Buffer.from(text);
}

/** Decoders differ in how many bytes one U+FFFD replaces. */
const fold = (text: string): string => text.replaceAll(/\uFFFD+/g, "\uFFFD");

const isSuspect = (text: string): boolean => text.includes("\uFFFD");

const isIntact = (raw: Buffer | undefined): boolean => raw !== undefined && isUtf8(raw);

function rawEntries(file: "cmdline" | "environ"): readonly Buffer[] {
  // Without /proc the two cases cannot be told apart, and both are rejected.
  const entries = (tryReadFile(`/proc/self/${file}`, "latin1") ?? "").split("\0").slice(0, -1);
  return entries.map((entry) => Buffer.from(entry, "latin1"));
}
