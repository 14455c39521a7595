import { accessSync, constants, existsSync } from "node:fs";
import { succeeds } from "../../engine/lib/result.ts";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";

/** What decides whether a fix would work. */
export type Machine = {
  readonly isRoot: boolean;
  readonly env: Readonly<Record<string, string | undefined>>;
  which(program: string): string | null;
  exists(path: string): boolean;
  /** For reading and writing. */
  canOpen(path: string): boolean;
  /** Null if this kernel does not have the setting. */
  sysctl(key: string): string | null;
};

export const THIS_MACHINE: Machine = {
  isRoot: process.getuid?.() === 0,
  env: process.env,
  which: (program) => Bun.which(program, { PATH: `${process.env["PATH"]}:/usr/sbin:/sbin` }),
  exists: existsSync,
  canOpen: (path) => succeeds(() => accessSync(path, constants.R_OK | constants.W_OK)),
  sysctl: (key) => tryReadFile(`/proc/sys/${key.replaceAll(".", "/")}`, "latin1")?.trim() ?? null,
};

export const isContainer = ({ exists, env }: Machine): boolean =>
  exists("/.dockerenv") || exists("/run/.containerenv") || "KUBERNETES_SERVICE_HOST" in env;
