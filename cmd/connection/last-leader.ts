import { join } from "node:path";
import { succeeds } from "../../engine/lib/result.ts";
import { replaceFile } from "../../engine/storage/small-files/replace-file.ts";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import { clientDirectory } from "../data-root/cluster-file.ts";

const leaderPath = (root: string): string => join(clientDirectory(root), "leader");

/** Best effort: the next command tries the leader first, saving a hop and a second connection. */
export function rememberLeader(root: string, address: string): void {
  // If the disk is full or not writable, the next command starts with any node.
  succeeds(() => replaceFile(leaderPath(root), address, `${process.pid}`));
}

/** The addresses, with the last known leader first. */
export function leaderFirst(root: string, addresses: readonly string[]): readonly string[] {
  const leader = tryReadFile(leaderPath(root)) ?? "";
  if (!addresses.includes(leader)) return addresses;
  return [leader, ...addresses.filter((address) => address !== leader)];
}
