import type { NodeLabels } from "../../model/jobs/constraints.ts";
import type { NodeConfig } from "../../model/node/node-config.ts";
import type { ClusterView, NodeRecord } from "../cluster-state.ts";

/** What a server has verified that it could do as the leader. */
export type StoreAbility = "none" | "copies" | "backups";

/** What a server publishes about its object storage settings. */
export type PublishedSettings = {
  readonly node: NodeRecord;
  /** A URL or `off`. Empty without the setting, and for a version that does not publish it. */
  readonly store: string;
  readonly backupKeep: number;
  readonly ability: string;
};

const STORE_LABEL = "nl.store";
const KEEP_LABEL = "nl.store/backup-keep";
const ABILITY_LABEL = "nl.store/ability";

export function storeLabels(
  settings: NodeConfig["objectStore"],
  ability: StoreAbility,
): NodeLabels {
  if (settings === null) return {};
  if (settings === "off") return { [STORE_LABEL]: settings };
  return {
    [STORE_LABEL]: settings.url,
    [KEEP_LABEL]: `${settings.backups.keep}`,
    ...(ability === "none" ? {} : { [ABILITY_LABEL]: ability }),
  };
}

/** Servers that are down count too, with what they last published. */
export const publishedSettings = (view: ClusterView): readonly PublishedSettings[] =>
  view.servers.map((node) => ({
    node,
    store: node.labels[STORE_LABEL] ?? "",
    backupKeep: publishedBackupKeep(node.labels) ?? 0,
    ability: node.labels[ABILITY_LABEL] ?? "none",
  }));

/** Apply calls this function, so a change needs a feature level. */
export const publishedBackupKeep = (labels: NodeLabels): number | null =>
  Number(labels[KEEP_LABEL]) || null;
