import { readFileSync, statSync } from "node:fs";
import { orNull } from "../../../engine/lib/result.ts";

const SCRIPT_NAME = /\.(?:(?:ba|z)?sh|py|[cm]?[jt]s|pl|rb|php|R)$/;
const SCRIPT_BYTES_MAX = 1024 * 1024;

/** Empty for any other path, whose words are data. */
export function readScript(path: string): string {
  const found = orNull(() => statSync(path));
  if (!found?.isFile() || found.size > SCRIPT_BYTES_MAX) return "";
  const isProgram = SCRIPT_NAME.test(path) || (found.mode & 0o111) !== 0;
  const text = (isProgram && orNull(() => readFileSync(path, "latin1"))) || "";
  return text.includes("\0") ? "" : text;
}
