import { join } from "node:path";
import { tryParseJson } from "../../../engine/lib/text/try-parse-json.ts";
import { replaceFile } from "../../../engine/storage/small-files/replace-file.ts";
import { tryReadFile } from "../../../engine/storage/small-files/try-read-file.ts";
import type { World } from "../../cli/world.ts";

/** What `nl up --at-boot` set up: `at-boot.json` in the cluster's directory. */
export type BootFile = {
  readonly method: "systemd" | "cron";
  /** The executable that the units or the crontab line start. */
  readonly program: string;
  /** The user's `PATH` and `TZ`, which the nodes would lack at boot. See `updateBootVariables`. */
  readonly env: Readonly<Record<string, string>>;
  /** Lingering was off before, so undoing the setup turns it off. */
  readonly hasEnabledLinger: boolean;
};

export const bootFilePath = (root: string): string => join(root, "at-boot.json");

/** Null if the cluster is not set up to start at boot. */
export function readBootFile(root: string): BootFile | null {
  // `nl up --at-boot` writes a damaged file again.
  const file = tryParseJson(tryReadFile(bootFilePath(root)) ?? "") as BootFile | null | undefined;
  return file?.method === "systemd" || file?.method === "cron" ? file : null;
}

export const writeBootFile = (root: string, file: BootFile): void =>
  replaceFile(bootFilePath(root), `${JSON.stringify(file, null, 2)}\n`);

export const bootVariables = (env: World["env"]): BootFile["env"] =>
  Object.fromEntries(
    Object.entries(env).flatMap(([name, value]) =>
      ["PATH", "TZ"].includes(name) && value !== undefined ? [[name, value]] : [],
    ),
  );
