import type { Node } from "../../../engine/client/client.ts";
import { orNull } from "../../../engine/lib/result.ts";
import { cleanLine } from "../../../engine/lib/text/clean-text.ts";
import { orFail } from "../../cli/nl-failure.ts";
import { VERSION } from "../../cli/version.ts";
import type { LocalCluster } from "../../data-root/cluster-file.ts";
import type { Connection } from "./connected-cluster.ts";
import type { CheckedHost } from "./ports.ts";

/** Names a node that this binary would downgrade; null if there is none. */
export function describeDowngrade(nodes: readonly Pick<Node, "id" | "version">[]): string | null {
  const newer = nodes.find(
    ({ version }) => /^\d/.test(version) && orNull(() => Bun.semver.order(version, VERSION)) === 1,
  );
  if (newer === undefined) return null;
  return `this nl (${VERSION}) is older than the nl of ${newer.id} (${cleanLine(newer.version)})`;
}

/** Null if the level cannot rise. `supportedLevel` is null if the binary's level is unknown. */
export function describeRise(
  level: number,
  {
    supportedLevel,
    hasLocalNodes,
  }: { readonly supportedLevel: number | null; readonly hasLocalNodes: boolean },
): string | null {
  if (supportedLevel !== null && supportedLevel <= level) return null;
  const rise =
    supportedLevel === null ? `may rise from ${level}` : `rises from ${level} to ${supportedLevel}`;
  const hold = hasLocalNodes
    ? `NL_HOLD_LEVEL=${level} nl up --upgrade`
    : `nl cluster add --hold-level ${level} HOST`;
  return (
    `after the last node, the feature level ${rise} unless a node holds it, and there is no way back ` +
    `to the earlier release; to postpone that, interrupt this and first run: ${hold}`
  );
}

/** Whether the settings of `nl up` hold the cluster at `level`. */
export const savesHold = ({ settings }: LocalCluster, level: number): boolean =>
  Number(settings?.["NL_HOLD_LEVEL"]) <= level;

/** For the commands that can also roll back, and so must not reject an older binary. */
export async function warnOfDowngrade(
  hosts: readonly CheckedHost[],
  { client, progress }: Pick<Connection, "client" | "progress">,
): Promise<void> {
  const { nodes } = orFail(await client.listNodes());
  for (const { name, nodeId } of hosts) {
    const reason = describeDowngrade(nodes.filter(({ id }) => id === nodeId));
    if (reason !== null) progress.warn(name, `downgrading, because ${reason}`);
  }
}
