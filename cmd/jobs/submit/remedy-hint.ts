import { shellWord } from "../../../engine/model/script-file.ts";
import { envVariableName } from "../../agent/settings/settings.ts";
import type { Invocation } from "../../cli/invocation.ts";
import type { World } from "../../cli/world.ts";
import { addressesNamed } from "../../connection/connect.ts";
import { type LocalCluster, readClusterFile } from "../../data-root/cluster-file.ts";
import { dataRoot } from "../../data-root/data-root.ts";

/** The cluster of `nl up`, if the command targets it. */
export function targetedCluster(invocation: Invocation, world: World): LocalCluster | null {
  if (addressesNamed(invocation, world)) return null;
  const cluster = readClusterFile(dataRoot(invocation.text("data"), world.env));
  return cluster.ok ? cluster.value : null;
}

type Named = { readonly id: string };
type Flag = { readonly name: string; readonly value: string };

/** The end of a remedy that changes a node's settings. Without a name, any node will do. */
const COMMAND = /(?:restart (\S+) with )?nl agent (--.*)$/;
/** Earlier servers do not quote values. */
const FLAG = /--(\S+) (?:'((?:[^']|'\\'')*)'|(.*?))(?= --|$)/g;

type Local = Pick<LocalCluster, "allow" | "settings"> & { readonly nodes: readonly Named[] };

const WITHOUT_ROOT = "; that requires root, so otherwise replace --here with --upload .";

/** Adapts the server's remedy to the way in which its node was started. */
export const remedyHint = (remedy: string, local: Local | null): string =>
  restartHint(remedy, local) + (/ --account \S+=ACCOUNT/.test(remedy) ? WITHOUT_ROOT : "");

function restartHint(remedy: string, local: Local | null): string {
  const found = COMMAND.exec(remedy);
  if (found === null) return remedy;
  const [, node, flags = ""] = found;
  const before = remedy.slice(0, found.index);
  if (local !== null && (node === undefined || local.nodes.some(({ id }) => id === node))) {
    return `${before || "to grant it: "}${upCommand(parseFlags(flags), local)}`;
  }
  if (node === undefined) return `${before}start or restart a node with: nl agent ${flags}`;
  return `${remedy} (or nl cluster add HOST ${flags}), and keep its other values of these flags`;
}

const parseFlags = (text: string): readonly Flag[] =>
  [...text.matchAll(FLAG)].map(([, name = "", quoted, plain = ""]) => ({
    name,
    value: quoted?.replaceAll("'\\''", "'") ?? plain,
  }));

/** The flags and variables of `nl up` replace the saved values, so the command repeats those. */
function upCommand(
  flags: readonly Flag[],
  local: Pick<LocalCluster, "allow" | "settings">,
): string {
  const variables: string[] = [];
  const allowed: string[] = [];
  for (const [name, group] of Map.groupBy(flags, (flag) => flag.name)) {
    const values = group.map(({ value }) => value);
    if (name === "allow") {
      allowed.push(
        ...[...(local.allow ?? []), ...values].map((one) => `--allow ${shellWord(one)}`),
      );
      continue;
    }
    const variable = envVariableName(name);
    const saved = local.settings?.[variable]?.split(",") ?? [];
    const kept = saved.filter((one) => !values.map(settingKey).includes(settingKey(one)));
    variables.push(`${variable}=${shellWord([...kept, ...values].join(","))}`);
  }
  return [...variables, "nl up", ...allowed].join(" ");
}

/** The user, label, volume or directory, of which a node has only one value. */
const settingKey = (value: string): string =>
  value.replace(value.startsWith("/") ? /:ro$/ : /=.*/, "");
