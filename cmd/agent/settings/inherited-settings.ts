import { join } from "node:path";
import { SHARED_SETTINGS } from "../../../engine/model/node/shared-settings.ts";
import type { FlagValue } from "../../cli/args.ts";

type Named = { readonly name: string; readonly value: FlagValue };

/** The settings that `nl cluster add` has copied from another server. Every other source wins. */
export const inheritedFile = (directory: string): string => join(directory, "inherited.yaml");

/** An inherited password must not be sent to another mail server than the one that it is for. */
export function applicableSettings<Setting extends Named>(
  inherited: readonly Setting[],
  own: readonly Setting[],
): readonly Setting[] {
  const serverIn = (settings: readonly Setting[]): FlagValue | undefined =>
    settings.find(({ name }) => name === "notify-smtp")?.value;
  const isSameServer = serverIn([...own, ...inherited]) === serverIn(inherited);
  return inherited.filter(({ name }) => isSameServer || !SHARED_SETTINGS[name]?.isLogin);
}
