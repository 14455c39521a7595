import type { ObjectStoreStatus } from "../../../proto/gen/nl/v1/cluster.ts";
import { isObjectStoreWritable, objectStoreOf } from "../../state/blobs/object-store.ts";
import type { ClusterView } from "../../state/cluster-state.ts";

export function objectStoreMessage(view: ClusterView): ObjectStoreStatus | undefined {
  const store = objectStoreOf(view);
  if (store === undefined) return undefined;
  const { location, backupAt } = store;
  return { location, available: isObjectStoreWritable(view), backupAt };
}

export function objectStoreWarnings(view: ClusterView): readonly string[] {
  const { error = "", backupError = "", formerLocations = [] } = objectStoreOf(view) ?? {};
  return [
    error && `object storage is unavailable, so copies go to servers: ${error}`,
    backupError && `backups: ${backupError}`,
    ...formerLocations.map((location) => `job data is still being copied from ${location}`),
  ].filter((warning) => warning !== "");
}
