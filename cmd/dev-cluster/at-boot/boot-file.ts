import { join } from "node:path";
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
  try {
    const file = JSON.parse(tryReadFile(bootFilePath(root)) ?? "null") as BootFile | null;
    return file?.method === "systemd" || file?.method === "cron" ? file : null;
  } catch {
    return null; // `nl up --at-boot` writes it again.
  }
}

export const writeBootFile = (root: string, file: BootFile): void =>
  replaceFile(bootFilePath(root), `${JSON.stringify(file, null, 2)}\n`);

export const bootVariables = (env: World["env"]): BootFile["env"] =>
  Object.fromEntries(
    Object.entries(env).flatMap(([name, value]) =>
      ["PATH", "TZ"].includes(name) && value !== undefined ? [[name, value]] : [],
    ),
  );
