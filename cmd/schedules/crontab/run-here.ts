import { isCredential } from "../../jobs/submit/is-credential.ts";
import { isZoneOfCron, type MachineCron } from "./machine-cron.ts";
import type { Fields, Item } from "./read-crontab.ts";
import { suggestAlternative } from "./variables.ts";

/** The user who imports a crontab, and their machine. */
export type Importer = {
  readonly name: string;
  readonly home: string;
  readonly machine: string;
  readonly cron: MachineCron;
};

type Entry = Extract<Item, { kind: "entry" }>;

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
  const first = items.find(
    (item) => item.kind === "entry" && (item.user || owner) === importer.name,
  );
  return items.flatMap((item): readonly Item[] => {
    if (item.kind === "warning" && item.message.endsWith(SANDBOX_ADVICE)) return [];
    if (item.kind !== "entry") return [item];
    const user = item.user || owner;
    if (user === importer.name)
      return [
        ...(item === first ? credentialWarnings(item, importer) : []),
        ...zoneWarnings(item, importer),
        { ...item, fields: asInCron(item, importer) },
      ];
    const message = `stays in a sandbox, because it ran as ${user}`;
    return [{ kind: "warning", where: item.where, message }, item];
  });
}

const SANDBOX_ADVICE = suggestAlternative({ name: "HOME", value: "/" });

/** A job that names its machine gets nothing from the shell that applies it. */
function asInCron(entry: Entry, { name, home, machine, cron }: Importer): Fields {
  const { driver: _, ...fields } = entry.fields;
  const written = Object.entries(entry.variables).map(
    ([one, value]) => [one, cron.isDebian ? value.trimEnd() : value] as const,
  );
  const own = {
    SHELL: "/bin/sh",
    PATH: cron.path,
    HOME: home,
    ...Object.fromEntries(written),
  };
  const env: Fields = { ...Object.fromEntries(machineVariables(cron)), ...own };
  // Cron does not let a file change LOGNAME. A job has it by default.
  const logName = "LOGNAME" in env ? { LOGNAME: name } : {};
  return { ...fields, env: { ...env, ...logName }, here: own.HOME, machine };
}

/** Those that start with `NL_` are for the nl command, and a job may not set them. */
const machineVariables = ({ variables }: MachineCron) =>
  Object.entries(variables).filter(([name]) => !name.startsWith("NL_"));

function zoneWarnings({ where, variables }: Entry, { cron }: Importer): readonly Item[] {
  const zone = variables["CRON_TZ"];
  if (zone === undefined || !cron.isDebian || isZoneOfCron(cron, zone)) return [];
  const message = `now starts in ${zone}, but this machine's cron ignored CRON_TZ; to keep its times, remove that line`;
  return [{ kind: "warning", where, message }];
}

/** The user has not written these, and the imported file may go into a repository. */
function credentialWarnings({ where }: Entry, { cron }: Importer): readonly Item[] {
  const names = machineVariables(cron)
    .filter(([name, value]) => isCredential(name, value))
    .map(([name]) => name);
  const message = `each job gets this machine's ${names.join(", ")} with its credential; move that to a secret (nl help secrets)`;
  return names.length === 0 ? [] : [{ kind: "warning", where, message }];
}
