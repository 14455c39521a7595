import { existsSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { envVariableName, SETTINGS } from "../agent/settings/settings.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { agentFile, type LocalCluster, type SavedSettings } from "../data-root/cluster-file.ts";

/** Settings that apply to one node or one start, or are saved as flags of `nl up`. */
const NOT_KEPT: readonly string[] = ["dir", "record", "record-bytes", "driver", "allow"];
const FILE = "NL_CONFIG";
const VARIABLES = [
  FILE,
  ...Object.keys(SETTINGS)
    .filter((name) => !NOT_KEPT.includes(name))
    .map(envVariableName),
];

/** A later start may be in another directory. */
const PATH_VARIABLES = [
  FILE,
  ...Object.entries(SETTINGS).flatMap(([name, { valueHint }]) =>
    valueHint === "FILE" ? [envVariableName(name)] : [],
  ),
];

/** By flag of `nl agent`: how `nl up` takes that setting. */
export const SETTING_HINTS: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries(SETTINGS)
    .filter(([name]) => !NOT_KEPT.includes(name))
    .map(([name, { valueHint = "true" }]) => [
      `--${name}`,
      `set it as a variable: ${envVariableName(name)}=${valueHint} nl up`,
    ]),
);

export const isSetting = (variable: string): boolean =>
  variable === FILE || Object.keys(SETTINGS).map(envVariableName).includes(variable);

/**
 * Merges the environment of `nl up` over the saved settings, so that a node started later from
 * another shell gets the same ones. An empty variable removes a saved setting.
 */
export function savedSettings(env: World["env"], before: SavedSettings = {}): SavedSettings {
  const given = VARIABLES.flatMap((name) => {
    const value = env[name];
    if (value === undefined) return [];
    return [
      [name, PATH_VARIABLES.includes(name) && value !== "" ? resolve(value) : value] as const,
    ];
  });
  const all = Object.entries({ ...before, ...Object.fromEntries(given) });
  return Object.fromEntries(all.filter(([, value]) => value !== ""));
}

/** All settings that `nl up` saved for a cluster, including those from flags. */
export const savedChoices = ({ settings, driver, allow }: LocalCluster): SavedSettings => ({
  ...settings,
  ...(driver === undefined ? {} : { [envVariableName("driver")]: driver }),
  // A hand-edited file may have a single string instead of a list.
  ...(allow === undefined ? {} : { [envVariableName("allow")]: String(allow) }),
});

const PLAIN_PORT = envVariableName("compat-port");

/** Nodes on one machine cannot share a port, so they get consecutive ones. */
export function settingsOfNode(settings: SavedSettings, at: number): SavedSettings {
  const first = settings[PLAIN_PORT];
  return first === undefined ? settings : { ...settings, [PLAIN_PORT]: `${Number(first) + at}` };
}

/** Checks that a config file saved by an earlier `nl up` still exists. */
export function requireFile({ [FILE]: file }: SavedSettings, env: World["env"]): void {
  if (file === undefined || env[FILE] !== undefined || existsSync(file)) return;
  throw new UsageError(
    `${file} no longer exists, but the nodes were started with ${FILE}=${file}`,
    `to start without it: ${FILE}= nl up`,
  );
}

/** The config file, if it was edited after an agent started. */
export function editedFile(root: string, { settings, nodes }: LocalCluster): readonly string[] {
  const file = settings?.[FILE];
  if (file === undefined) return [];
  const writtenAt = (path: string): number =>
    statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Number.NaN;
  return nodes.some(({ id }) => writtenAt(agentFile(root, id)) < writtenAt(file)) ? [file] : [];
}

/** The names of the settings that differ. */
export const changedSettings = (
  now: SavedSettings,
  before: SavedSettings = {},
): readonly string[] =>
  Object.keys({ ...before, ...now }).filter((name) => now[name] !== before[name]);
