import { existsSync, realpathSync } from "node:fs";
import { isAbsolute } from "node:path";
import { orNull } from "../../../lib/result.ts";

const STANDARD_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/** NixOS and Guix have only `sh` and `env` there. Elsewhere nl's own PATH does not affect jobs. */
const isStandard = Bun.which("cat", { PATH: STANDARD_PATH }) !== null;

/** Real paths, because a sandbox has the store, but not the profiles that link to it. */
const ADDED_PATH: readonly string[] = (isStandard ? "" : (process.env["PATH"] ?? ""))
  .split(":")
  .filter(isAbsolute)
  .flatMap((directory) => orNull(() => realpathSync(directory)) ?? []);

/** What such a system has instead of /usr. */
export const PACKAGE_STORES: readonly string[] = isStandard
  ? []
  : ["/nix/store", "/gnu/store"].filter(existsSync);

/** Where the machine's programs are: the default PATH of a job. */
export const SYSTEM_PATH = [STANDARD_PATH, ...new Set(ADDED_PATH)].join(":");

export const findProgram = (name: string): string | null => Bun.which(name, { PATH: SYSTEM_PATH });

export const isInstalled = (name: string): boolean => findProgram(name) !== null;
