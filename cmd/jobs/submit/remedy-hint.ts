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

/**
 * The nodes of `nl up` are not started with `nl agent`, so its flags become those of `nl up`. These
 * replace the saved values, which the command therefore repeats.
 */
export function remedyHint(
  remedy: string,
  local: Pick<LocalCluster, "allow" | "settings"> | null,
): string {
  if (!remedy.startsWith("nl agent --")) return remedy;
  if (local === null) return `start or restart a node with: ${remedy}`;
  const flags = remedy.split(" --").slice(1);
  const name = flags[0]?.split(" ")[0] ?? "";
  const values = flags.map((flag) => flag.slice(name.length + 1));
  if (name === "allow") {
    const all = [local.allow ?? [], values].flat().map((value) => `--allow ${quoted(value)}`);
    return `to grant it: nl down && nl up ${all.join(" ")}`;
  }
  const variable = envVariableName(name);
  const all = [local.settings?.[variable] ?? [], values].flat().join(",");
  return `to grant it: nl down && ${variable}=${quoted(all)} nl up`;
}

const quoted = (word: string): string =>
  /^[\w=,./:@+-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
