import type { NodeConfig, Profile } from "./node-config.ts";

/** The titles under which help lists the flags of a node, in that order. */
export const SETTING_GROUPS = {
  common: "Common flags",
  jobs: "Jobs",
  temporary: "Temporary workers",
  network: "Network",
  data: "Job data",
  backups: "Backups",
  receivers: "Notifications",
  signOn: "Single sign-on",
  compat: "Compatibility APIs",
  raft: "Raft and diagnostics",
} as const;

/** What defaults may depend on. */
export type Machine = { readonly cores: number; readonly profile: Profile };

/** A flag of `nl agent`, which is also a field of its file and an environment variable. */
export type SettingFlag = {
  /** Absent for a boolean flag. */
  readonly valueHint?: string;
  readonly description: string;
  /** For a flag that is not in the group of its row. */
  readonly helpGroup?: keyof typeof SETTING_GROUPS;
  /** The position in the group. Flags without one follow, in the order of the table. */
  readonly helpOrder?: number;
  readonly repeats?: true;
  /** Placeholder values of the flags that this one requires, so it can be validated alone. */
  readonly companions?: Readonly<Record<string, string | readonly string[]>>;
  /** The default for `nl config show`, if it does not follow from the row's type. */
  readonly format?: (config: NodeConfig) => string;
};

export type SettingType =
  | { readonly kind: "text" | "size" | "duration" }
  | { readonly kind: "integer"; readonly min: number; readonly max: number }
  | {
      readonly kind: "choice";
      readonly values: readonly string[];
      readonly noun?: string;
      readonly hint?: string;
    };

/** One flag, or several that share a field. Without a `type`, the CLI has a custom reader. */
export type SettingRow<T = unknown> = {
  readonly default: T | ((machine: Machine) => T);
  /** A running node applies a change, so code that uses the field must read it each time. */
  readonly reloads?: true;
  readonly helpGroup: keyof typeof SETTING_GROUPS;
} & (
  | (SettingFlag & { readonly flag: string; readonly type?: SettingType })
  | (Pick<SettingFlag, "companions"> & { readonly flags: Readonly<Record<string, SettingFlag>> })
);
