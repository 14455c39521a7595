import { ok } from "../../../engine/lib/result.ts";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import { failWith } from "../../../engine/model/error-code.ts";
import type { NodeConfig } from "../../../engine/model/node/node-config.ts";
import { SHARED_SETTINGS } from "../../../engine/model/node/shared-settings.ts";
import type { NodeParts } from "../../../engine/node/server.ts";
import { NlFailure } from "../../cli/nl-failure.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { World } from "../../cli/world.ts";
import { type NodeSettings, nodeSettings } from "./node-settings.ts";
import { SETTINGS, type SettingValues, settingValue } from "./settings.ts";

export type ReloadSettings = NodeParts["reload"];

/** The settings of a running node, and a reload function that applies all changes or none. */
export function runningSettings(
  typed: SettingValues,
  world: World,
  started: NodeSettings,
): { readonly config: NodeConfig; readonly reload: ReloadSettings } {
  const flagNames = Object.keys(SETTINGS).filter((name) => settingValue(typed, name) !== undefined);
  const config = { ...started.config, given: givenOf(started), flagNames };
  let known = started;
  const reload: ReloadSettings = async () => {
    const messages: string[] = [];
    const listening = {
      ...world,
      err: (text: string | Uint8Array) => void messages.push(`${text}`),
    };
    try {
      const next = await nodeSettings(typed, listening);
      const names = Object.keys(SETTINGS).filter(
        (name) => givenAs(known, name) !== givenAs(next, name),
      );
      const changed = names.filter((name) => SETTINGS[name]?.reloads);
      for (const [name, { field }] of Object.entries(SETTINGS)) {
        if (changed.includes(name)) Object.assign(config, { [field]: next.config[field] });
      }
      Object.assign(config, { given: givenOf(next) });
      // Changes that need a restart are reported at every reload until then.
      const waiting = names.filter((name) => !changed.includes(name));
      known = { ...next, givenSettings: withOld(next, known, waiting) };
      return ok({ changed, waiting });
    } catch (error) {
      if (!(error instanceof UsageError || error instanceof NlFailure)) throw error;
      const sentences = [error.message, ...messages.map((line) => cleanLine(line.trim()))];
      return failWith(
        "invalid_argument",
        sentences.join("; "),
        "the node keeps its current settings",
      );
    }
  };
  return { config, reload };
}

/** Without the data directory, which a restore replaces, and the paths of files that travel as content. */
const givenOf = ({ givenSettings }: NodeSettings): NodeConfig["given"] =>
  Object.fromEntries(
    [...givenSettings.values()]
      .filter(({ name }) => name !== "dir" && !SHARED_SETTINGS[name]?.content)
      .map(({ name, value }) => [name, value]),
  );

const givenAs = ({ givenSettings, config }: NodeSettings, name: string): string =>
  SHARED_SETTINGS[name]?.content?.read(config.notifications) ??
  JSON.stringify(givenSettings.get(name)?.value ?? null);

function withOld(next: NodeSettings, old: NodeSettings, names: readonly string[]) {
  const givenSettings = new Map(next.givenSettings);
  for (const name of names) {
    const before = old.givenSettings.get(name);
    if (before === undefined) givenSettings.delete(name);
    else givenSettings.set(name, before);
  }
  return givenSettings;
}
