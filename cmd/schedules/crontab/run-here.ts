import type { Fields, Item } from "./read-crontab.ts";
import { suggestAlternative } from "./variables.ts";

/** The user who imports a crontab, and their machine. */
export type Importer = { readonly name: string; readonly home: string; readonly machine: string };

/** Cron stores each user's crontab under the user's name. */
const SPOOLED = /(?:^|\/)(?:crontabs|spool\/cron(?:\/tabs)?)\/([^/]+)$/;

/**
 * Makes the importer's own entries run as cron ran them. The entries of other users stay sandboxed,
 * because their commands would otherwise get the importer's account.
 */
export function runHere(
  items: readonly Item[],
  { path, importer }: { readonly path: string; readonly importer: Importer },
): readonly Item[] {
  const owner = SPOOLED.exec(path)?.[1] ?? importer.name;
  return items.flatMap((item): readonly Item[] => {
    if (item.kind === "warning" && item.message.endsWith(SANDBOX_ADVICE)) return [];
    if (item.kind !== "entry") return [item];
    const user = item.user || owner;
    if (user === importer.name) return [{ ...item, fields: asInCron(item, importer) }];
    const message = `stays in a sandbox, because it ran as ${user}`;
    return [{ kind: "warning", where: item.where, message }, item];
  });
}

const SANDBOX_ADVICE = suggestAlternative({ name: "HOME", value: "/" });

function asInCron(entry: Extract<Item, { kind: "entry" }>, { home, machine }: Importer): Fields {
  const { driver: _, ...fields } = entry.fields;
  const { PATH = "/usr/bin:/bin", HOME = home } = entry.variables;
  const env = { ...(fields["env"] as Fields | undefined), PATH, HOME };
  return { ...fields, env, here: HOME, machine };
}
