import { shellWord } from "../../../engine/lib/text/shell-word.ts";
import {
  type NodeChange,
  remedyText,
  type SettingValue,
  settingFlags,
} from "../../../engine/model/node/node-change.ts";
import { envVariableName } from "../../agent/settings/settings.ts";
import type { Args } from "../../cli/args.ts";
import type { World } from "../../cli/world.ts";
import { addressesNamed } from "../../connection/connect.ts";
import { type LocalCluster, readClusterFile } from "../../data-root/cluster-file.ts";
import { dataRoot } from "../../data-root/data-root.ts";

/** The cluster of `nl up`, if the command targets it. */
export function targetedCluster(args: Args, world: World): LocalCluster | null {
  if (addressesNamed(args, world)) return null;
  const cluster = readClusterFile(dataRoot(args.data, world.env));
  return cluster.ok ? cluster.value : null;
}

type Named = { readonly id: string };

type Local = Pick<LocalCluster, "allow" | "settings"> & { readonly nodes: readonly Named[] };

const WHICH_ACCOUNT =
  "; ACCOUNT is the node's own account for an administrator, or any on a node that runs as root";

/** The command for a change, which depends on the way in which its node was started. */
export function remedyHint(change: NodeChange, local: Local | null): string {
  const needsAccount = change.settings.some(({ name }) => name === "account");
  return `${restartCommand(change, local)}${needsAccount ? WHICH_ACCOUNT : ""}`;
}

function restartCommand(change: NodeChange, local: Local | null): string {
  const { nodeId, settings, preface } = change;
  if (local?.nodes.some(({ id }) => nodeId === "" || id === nodeId)) {
    return `${preface || "to grant it: "}${upCommand(settings, local)}`;
  }
  const flags = settingFlags(settings);
  // A colleague cannot see how the owner has started the cluster.
  const ofOwner =
    local === null
      ? `; if the cluster was started with nl up, its owner runs this, with any earlier values added: ${upCommand(settings, {})}`
      : "";
  if (nodeId === "") return `${preface}start or restart a node with: nl agent ${flags}${ofOwner}`;
  return `${remedyText(change)} (or nl cluster add HOST ${flags}), and keep its other values of these flags${ofOwner}`;
}

/** The flags and variables of `nl up` replace the saved values, so the command repeats those. */
function upCommand(
  flags: readonly SettingValue[],
  local: Pick<LocalCluster, "allow" | "settings">,
): string {
  const variables: string[] = [];
  const allowed: string[] = [];
  for (const [name, group] of Map.groupBy(flags, (flag) => flag.name)) {
    const values = [...new Set(group.map(({ value }) => value))];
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
