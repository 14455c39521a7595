import { planExitCode } from "./launcher-files.ts";
import { AT_FDCWD, ERRNO, O } from "./linux.ts";
import { LAUNCHER_FD, PLAN_FD, Plan } from "./plan.ts";

/** What a process may do at a real path and below it. `rights` are bits of `LANDLOCK_ACCESS_FS`. */
export type PathRule = { readonly path: string; readonly rights: number };

type Ruleset = { readonly version: number; readonly hasTerminal: boolean };

/** Version 1 forbids moving a file to another directory. */
export const LANDLOCK_VERSION_MIN = 2;
export const TRUNCATE_VERSION = 3;
const DEVICE_VERSION = 5;
/** It keeps signals inside the confined processes. Nothing of a later version is used. */
export const SCOPE_VERSION = 6;

const [EXECUTE, WRITE_FILE, READ_FILE, READ_DIR] = [1, 2, 4, 8];
const [MAKE_CHAR, MAKE_BLOCK, TRUNCATE, IOCTL_DEV] = [1 << 6, 1 << 11, 1 << 14, 1 << 15];
const ALL = (IOCTL_DEV << 1) - 1;

export const RIGHTS = {
  list: READ_DIR,
  readFile: EXECUTE | READ_FILE,
  readDirectory: EXECUTE | READ_FILE | READ_DIR,
  device: READ_FILE | WRITE_FILE | TRUNCATE | IOCTL_DEV,
  own: ALL & ~(MAKE_CHAR | MAKE_BLOCK),
} as const;

const ABSTRACT_SOCKETS_AND_SIGNALS = 3;
const CREATE_RULESET_VERSION = 1;
const RULE_PATH_BENEATH = 1;
const STDIN_FD = 0;

/** A rule contains its descriptor, so that must be known. These are the lowest free ones. */
export const [RULESET_FD, PATH_FD] = [PLAN_FD, LAUNCHER_FD];

let kernelVersion: number | null = null;

/** Below `LANDLOCK_VERSION_MIN` if there is none. The launcher asks, as a filter may kill the caller. */
export function landlockVersion(): number {
  if (kernelVersion === null) {
    const plan = new Plan();
    plan.call("exit", plan.call("landlock_create_ruleset", 0, 0, CREATE_RULESET_VERSION));
    kernelVersion = planExitCode(plan) ?? 0;
  }
  return kernelVersion;
}

/** The rights that this version can deny. */
const handledRights = (version: number): number =>
  ALL & ~(version < TRUNCATE_VERSION ? TRUNCATE : 0) & ~(version < DEVICE_VERSION ? IOCTL_DEV : 0);

const scopesOf = (version: number): number =>
  version < SCOPE_VERSION ? 0 : ABSTRACT_SOCKETS_AND_SIGNALS;

/**
 * Denies every path that has no rule. Call it after `closeLauncherFiles` and `setFilter`. With
 * `hasTerminal`, the process may open its standard input again.
 */
export function restrictPaths(plan: Plan, rules: readonly PathRule[], options: Ruleset): void {
  createRuleset(plan, rules, options);
  plan.call("landlock_restrict_self", RULESET_FD, 0);
  plan.close(RULESET_FD);
}

/** The rights of a process in its own directories. */
export const ownRights = (version: number): number => RIGHTS.own & handledRights(version);

/** Leaves the ruleset open as `RULESET_FD`, and restricts nothing yet. */
export function createRuleset(
  plan: Plan,
  rules: readonly PathRule[],
  { version, hasTerminal }: Ruleset,
): void {
  const handled = handledRights(version);
  const allow = (fd: number, rights: number): void =>
    void plan.call("landlock_add_rule", RULESET_FD, RULE_PATH_BENEATH, [rights & handled, fd], 0);
  plan.onFailure("cannot confine the process with Landlock");
  // An earlier kernel accepts fields that it does not know if they are 0.
  const attributes = [handled, 0, scopesOf(version)];
  plan.expect(RULESET_FD, "landlock_create_ruleset", attributes, 8 * attributes.length, 0);
  for (const { path, rights } of rules) {
    const open = ["openat", AT_FDCWD, path, O.PATH | O.NOFOLLOW] as const;
    plan.unless([ERRNO.ENOENT, ERRNO.EACCES], open, () => {
      allow(PATH_FD, rights);
      plan.close(PATH_FD);
    });
  }
  if (hasTerminal) allow(STDIN_FD, RIGHTS.device);
}
