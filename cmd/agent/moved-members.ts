import { join } from "node:path";
import { replaceFile } from "../../engine/storage/small-files/replace-file.ts";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";

/** The `--addr` of `nl node move`, for an agent whose command line belongs to a service. */

const pathIn = (directory: string): string => join(directory, "moved-members");

export const saveMovedMembers = (directory: string, addresses: readonly string[]): void =>
  replaceFile(pathIn(directory), addresses.join("\n"));

export const readMovedMembers = (directory: string): readonly string[] =>
  (tryReadFile(pathIn(directory)) ?? "").split("\n").filter(Boolean);
