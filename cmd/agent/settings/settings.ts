import type { ArgDef, ArgsDef } from "citty";
import {
  SETTING_ROWS,
  type SettingField,
  type SettingFlag,
  type SettingRow,
} from "../../../engine/model/node/setting-rows.ts";
import { switchFlag, valueFlag } from "../../cli/command.ts";
import type { World } from "../../cli/world.ts";

/** One flag, with what it inherits from its row. */
export type Setting = SettingFlag & Pick<SettingRow, "reloads"> & { readonly field: SettingField };

/** By the name of the flag, in the order of the manual. */
export const SETTINGS: Readonly<Record<string, Setting>> = Object.fromEntries(
  Object.entries<SettingRow>(SETTING_ROWS).flatMap(([field, row]) =>
    Object.entries("flags" in row ? row.flags : { [row.flag]: row }).map(([name, flag]) => [
      name,
      { ...row, ...flag, field: field as SettingField },
    ]),
  ),
);

export const SETTING_ARGS: ArgsDef = settingArgs(Object.keys(SETTINGS));
export const SETTINGS_REPEAT: readonly string[] = Object.keys(SETTINGS).filter(
  (name) => SETTINGS[name]?.repeats,
);

/** These settings as flag definitions. */
export function settingArgs(names: readonly string[]): ArgsDef {
  const args = Object.entries(SETTINGS)
    .filter(([name]) => names.includes(name))
    .map(([name, { valueHint, description }]): [string, ArgDef] => [
      name,
      valueHint === undefined ? switchFlag(description) : valueFlag(valueHint, description),
    ]);
  return Object.fromEntries(args);
}

/** An environment without the variables that configure a node. */
export function withoutSettings(env: World["env"]): World["env"] {
  const names = new Set(["config", ...Object.keys(SETTINGS)].map(envVariableName));
  return Object.fromEntries(Object.entries(env).filter(([name]) => !names.has(name)));
}

/** `min-free` → `NL_MIN_FREE`. */
export const envVariableName = (name: string): string =>
  `NL_${name.toUpperCase().replaceAll("-", "_")}`;
