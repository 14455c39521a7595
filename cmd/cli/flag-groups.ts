import { HELP_GROUPS } from "../../engine/model/job-fields/field.ts";
import { SETTING_GROUPS } from "../../engine/model/node/setting-row.ts";
import { type Flag, type Flags, GLOBAL_ARGS } from "./args.ts";

type NamedFlag = readonly [name: string, flag: Flag];

/** A command with fewer flags in groups keeps one list. */
const GROUPED_FLAGS_MIN = 20;

/**
 * The flags of a command by title, in the order to show them, without the global ones. A flag that
 * is in no group is the command's own, and comes first.
 */
export function groupFlags(flags: Flags): ReadonlyMap<string, readonly NamedFlag[]> {
  const all = Object.entries(flags).filter(([name]) => !(name in GLOBAL_ARGS));
  const own = all.filter(([, { helpGroup }]) => helpGroup === undefined);
  if (all.length - own.length < GROUPED_FLAGS_MIN)
    return new Map(all.length === 0 ? [] : [["Flags", all]]);
  const position = ([, { helpOrder = all.length }]: NamedFlag): number => helpOrder;
  const sorted = all.toSorted((a, b) => position(a) - position(b));
  const groups = Object.entries({ ...HELP_GROUPS, ...SETTING_GROUPS }).map(([group, title]) => {
    const members = sorted.filter(([, { helpGroup }]) => helpGroup === group);
    return [title, group === "common" ? [...own, ...members] : members] as const;
  });
  return new Map(groups.filter(([, members]) => members.length > 0));
}
