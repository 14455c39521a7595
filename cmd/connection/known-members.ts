import { statSync, utimesSync } from "node:fs";
import { join } from "node:path";
import type { Client } from "../../engine/client/client.ts";
import { replaceFile } from "../../engine/storage/small-files/replace-file.ts";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import { clientDirectory } from "../data-root/cluster-file.ts";

/** Membership rarely changes, so the cached list is refreshed only when it is older than this. */
const REFRESH_MILLIS = 10 * 60_000;
/** The longest delay that a refresh may add to a finished command. */
const REQUEST_TIMEOUT_MILLIS = 500;

const membersPath = (root: string): string => join(clientDirectory(root), "members");

/** Makes the next `noteMembers` refresh the list, because the members have changed. */
export function expireMembers(root: string): void {
  try {
    utimesSync(membersPath(root), 0, 0);
  } catch {
    // There is no list yet, or it is not writable.
  }
}

/** Best effort: caches all member addresses, in case none of the `nl up` nodes remains. */
export async function noteMembers(root: string, client: Client, now: number): Promise<void> {
  const path = membersPath(root);
  try {
    const noted = statSync(path, { throwIfNoEntry: false });
    if (noted !== undefined && now - noted.mtimeMs < REFRESH_MILLIS) return;
    const late = new Promise<null>((resolve) =>
      setTimeout(() => resolve(null), REQUEST_TIMEOUT_MILLIS).unref(),
    );
    const status = await Promise.race([client.getStatus(), late]);
    if (status?.ok !== true) return;
    const addresses = status.value.peers.map(({ address }) => address).filter(Boolean);
    replaceFile(path, addresses.join("\n"), `${process.pid}`);
  } catch {
    // The disk is full or not writable: only the nodes of `nl up` will be known.
  }
}

/** Addresses of the members that joined the cluster and are not in `own`. */
export function joinedMembers(root: string, own: readonly string[]): readonly string[] {
  const noted = (tryReadFile(membersPath(root)) ?? "").split("\n").filter(Boolean);
  return noted.filter((address) => !own.includes(address));
}
