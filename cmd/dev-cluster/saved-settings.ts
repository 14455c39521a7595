import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { SETTINGS, variableOf } from "../agent/settings/settings.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import type { LocalCluster } from "./cluster-file.ts";

/** Variables with settings of nodes, by their names. */
export type SavedSettings = Readonly<Record<string, string>>;

/** Of one node, of one start, or kept as what `nl up --driver --allow` says. */
const NOT_KEPT: readonly string[] = ["dir", "record", "record-bytes", "driver", "allow"];
const FILE = "NL_CONFIG";
const VARIABLES = [
  FILE,
  ...Object.keys(SETTINGS)
    .filter((name) => !NOT_KEPT.includes(name))
    .map(variableOf),
];

/**
 * What the shell of `nl up` says, over what one before it has said: a node that is started later, from
 * another shell, is set like the others. An empty variable forgets what was kept.
 */
export function savedSettings(env: World["env"], before: SavedSettings = {}): SavedSettings {
  const given = VARIABLES.flatMap((name) => {
    const value = env[name];
    if (value === undefined) return [];
    return [[name, name === FILE && value !== "" ? resolve(value) : value] as const];
  });
  const all = Object.entries({ ...before, ...Object.fromEntries(given) });
  return Object.fromEntries(all.filter(([, value]) => value !== ""));
}

/** All that `nl up` has kept for the nodes of a cluster, also what it was told by flags. */
export const savedChoices = ({ settings, driver, allow }: LocalCluster): SavedSettings => ({
  ...settings,
  ...(driver === undefined ? {} : { [variableOf("driver")]: driver }),
  // Who edits the file may have written one word without a list.
  ...(allow === undefined ? {} : { [variableOf("allow")]: String(allow) }),
});

const PLAIN_PORT = variableOf("compat-port");

/** The nodes of one machine cannot share a port: the first has the one that was named, and so on. */
export function settingsOfNode(settings: SavedSettings, at: number): SavedSettings {
  const first = settings[PLAIN_PORT];
  return first === undefined ? settings : { ...settings, [PLAIN_PORT]: `${Number(first) + at}` };
}

/** A file that was named to another shell, and may be gone since. */
export function requireFile({ [FILE]: file }: SavedSettings, env: World["env"]): void {
  if (file === undefined || env[FILE] !== undefined || existsSync(file)) return;
  throw new UsageError(
    `${file} is gone: the nodes here were started with ${FILE}=${file}`,
    `without it: ${FILE}= nl up`,
  );
}

/** The names of those that are not the same in both. */
export const changedSettings = (
  now: SavedSettings,
  before: SavedSettings = {},
): readonly string[] =>
  Object.keys({ ...before, ...now }).filter((name) => now[name] !== before[name]);
