import { tryReadFile } from "../../storage/small-files/try-read-file.ts";

/** Empty if the file is missing: its process or cgroup can disappear at any time. */
export function readKernelFile(path: string): string {
  return tryReadFile(path, "latin1") ?? "";
}

/** The content of a file that holds one number, or null. */
export const numberOf = (text: string): number | null =>
  /^\d+\s*$/.test(text) ? Number(text) : null;

/** The number in the line `NAME VALUE` or `NAME: VALUE kB`, or null. */
export function fieldOf(text: string, name: string): number | null {
  const value = new RegExp(`^${name}:?\\s+(\\d+)`, "m").exec(text)?.[1];
  return value === undefined ? null : Number(value);
}
