import { join } from "node:path";
import { tryParseJson } from "../../../engine/lib/try-parse-json.ts";
import { replaceFile } from "../../../engine/storage/small-files/replace-file.ts";
import { tryReadFile } from "../../../engine/storage/small-files/try-read-file.ts";
import type { NodeFlags, Replies } from "./messages.ts";

/** What `nl cluster add` and `nl worker up` save in the directory of a node that they manage. */
export type Installation = Pick<Replies["started"], "how" | "warning"> & {
  /** Hosts may share their home directories, but never a node. */
  readonly machine: string;
  readonly flags: NodeFlags;
};

export const INSTALLATION_FILE = "added.json";

export function readInstallation(directory: string): Installation | null {
  const text = tryReadFile(join(directory, INSTALLATION_FILE));
  const read: Partial<Installation> = Object(tryParseJson(text ?? ""));
  return read.flags === undefined ? null : (read as Installation);
}

export const saveInstallation = (directory: string, installation: Installation): void =>
  replaceFile(join(directory, INSTALLATION_FILE), `${JSON.stringify(installation, null, 2)}\n`);
