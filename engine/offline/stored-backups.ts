import { ok, type Result } from "../lib/result.ts";
import { failWith, type NlError } from "../model/error-code.ts";
import { backupDirectory, isBackupName, objectName } from "../model/node/object-store-settings.ts";
import type { ObjectStorage } from "../platform/blob-store.ts";

/** The URLs of a cluster's backups, oldest first. Throws if the service fails. */
export async function storedBackups(storage: ObjectStorage, location: string): Promise<string[]> {
  const objects = await Array.fromAsync(storage.list(backupDirectory(location)));
  const urls = objects.map(({ url }) => url);
  return urls.filter((url) => isBackupName(objectName(url))).sort();
}

/**
 * The backup that `url` names, or the newest of the cluster whose location or store setting it is.
 * It never chooses between clusters: the newest backup may be that of a trial restore.
 */
export async function findBackup(
  storage: ObjectStorage,
  url: string,
): Promise<Result<string, NlError>> {
  if (url.endsWith(".age")) return ok(url);
  const own = (await storedBackups(storage, url)).at(-1);
  if (own !== undefined) return ok(own);
  const newest: string[] = [];
  for await (const { url: child } of storage.list(url)) {
    if (child.endsWith("/"))
      newest.push(...(await storedBackups(storage, child.slice(0, -1))).slice(-1));
  }
  const [only] = newest;
  if (only === undefined) {
    const hint = "specify the store setting of the cluster, and check the endpoint";
    return failWith("not_found", `there is no backup in ${url}`, hint);
  }
  if (newest.length === 1) return ok(only);
  const message = `${url} has the backups of ${newest.length} clusters`;
  return failWith("invalid_argument", message, `specify one of: ${newest.join(" ")}`);
}
