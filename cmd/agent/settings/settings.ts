import type { SettingFlag, SettingRow } from "../../../engine/model/node/setting-row.ts";
import { SETTING_ROWS, type SettingField } from "../../../engine/model/node/setting-rows.ts";
import {
  type FlagValue,
  inGroup,
  type ListFlag,
  listFlag,
  type SwitchFlag,
  switchFlag,
  type ValueFlag,
  type Values,
  valueFlag,
} from "../../cli/args.ts";
import type { World } from "../../cli/world.ts";

/** One flag, with what it inherits from its row. */
export type Setting = SettingFlag & Pick<SettingRow, "reloads"> & { readonly field: SettingField };

/** Each flag of a row, with its name. */
type Declared<Row> = Row extends { readonly flags: infer Members }
  ? { [Name in keyof Members & string]: [Name, Members[Name]] }[keyof Members & string]
  : Row extends { readonly flag: infer Name extends string }
    ? [Name, Row]
    : never;

type Kind<F> = F extends { readonly repeats: true }
  ? ListFlag
  : F extends { readonly valueHint: string }
    ? ValueFlag
    : SwitchFlag;

type SettingArgs = {
  readonly [Entry in Declared<(typeof SETTING_ROWS)[SettingField]> as Entry[0]]: Kind<Entry[1]>;
};

type SettingName = keyof SettingArgs;

/** The flags of `nl agent` that are no settings, but that settings depend on. */
type StartArgs = Record<"config" | "join" | "addr" | "listen" | "http", ValueFlag> & {
  readonly ephemeral: SwitchFlag;
};

/** The settings of a node as they are written, from flags, variables or a file. */
export type SettingValues = Values<SettingArgs & StartArgs>;

/** By the name of the flag, in the order of the manual. */
export const SETTINGS: Readonly<Record<string, Setting>> = Object.fromEntries(
  Object.entries<SettingRow>(SETTING_ROWS).flatMap(([field, row]) =>
    Object.entries("flags" in row ? row.flags : { [row.flag]: row }).map(([name, flag]) => [
      name,
      { ...row, ...flag, field: field as SettingField },
    ]),
  ),
);

export const SETTING_ARGS = Object.fromEntries(
  Object.entries(SETTINGS).map(
    ([name, { valueHint, description, repeats, helpGroup, helpOrder }]) => {
      const declare = repeats ? listFlag : valueFlag;
      const flag =
        valueHint === undefined ? switchFlag(description) : declare(valueHint, description);
      return [name, inGroup(helpGroup, flag, helpOrder)];
    },
  ),
) as SettingArgs;

export const CONFIG_ARG = inGroup(
  "common",
  valueFlag("FILE", "YAML configuration file (nl help config)"),
  2,
);

/** The declarations of some settings, in the order of the manual. */
export const settingArgs = <Name extends SettingName>(names: readonly Name[]) =>
  Object.fromEntries(
    Object.entries(SETTING_ARGS).filter(([name]) => names.some((one) => one === name)),
  ) as Pick<SettingArgs, Name>;

/** For code that walks the table of settings. */
export const settingValue = (given: SettingValues, name: string): FlagValue | undefined =>
  given[name as SettingName];

/** An environment without the variables that configure a node. */
export function withoutSettings(env: World["env"]): World["env"] {
  const names = new Set(["config", ...Object.keys(SETTINGS)].map(envVariableName));
  return Object.fromEntries(Object.entries(env).filter(([name]) => !names.has(name)));
}

/** `min-free` → `NL_MIN_FREE`. */
export const envVariableName = (name: string): string =>
  `NL_${name.toUpperCase().replaceAll("-", "_")}`;
