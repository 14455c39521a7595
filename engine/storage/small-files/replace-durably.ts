import { dirname } from "node:path";
import { syncPath } from "../node-files.ts";
import { replaceFile } from "./replace-file.ts";

/** Like `replaceFile`, but the new text survives a power cut once this has returned. */
export function replaceDurably(path: string, text: string): void {
  replaceFile(path, text);
  syncPath(path);
  syncPath(dirname(path));
}
