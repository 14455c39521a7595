import { userInfo } from "node:os";
import { orNull } from "../../engine/lib/result.ts";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import type { World } from "../cli/world.ts";

/** The login name, reduced to the characters that a certificate allows. */
export const certificateUser = (env: World["env"]): string =>
  safeName(loginNames(env)[0] ?? `uid-${process.getuid?.() ?? 0}`);

/** Lower case letters, digits, dot, dash, underscore; at most 60; "user" when nothing is left. */
export function safeName(name: string): string {
  const safe = name
    .toLowerCase()
    .replace(/[^a-z0-9._-]/g, "-")
    .slice(0, LENGTH_MAX)
    .replace(/^[^a-z0-9]+|[^a-z0-9]+$/g, "");
  return safe === "" ? "user" : safe;
}

const LENGTH_MAX = 60;

/** With an empty environment the runtime returns "unknown". */
const isName = (name: string): boolean => name !== "" && name !== "unknown";

/** The names that the Unix user may have, the most reliable first. */
export function loginNames(env: World["env"]): readonly string[] {
  return [fromSystem(), env["USER"] ?? "", env["LOGNAME"] ?? "", fromPasswordFile()].filter(isName);
}

function fromSystem(): string {
  // A uid may have no entry in the password file.
  return orNull(() => userInfo().username) ?? "";
}

function fromPasswordFile(): string {
  const uid = String(process.getuid?.() ?? "");
  const lines = (tryReadFile("/etc/passwd") ?? "").split("\n");
  return lines.find((line) => line.split(":")[2] === uid)?.split(":")[0] ?? "";
}
