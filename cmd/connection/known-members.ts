import { createHash } from "node:crypto";
import { mkdirSync, rmSync, statSync, utimesSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Client, ClusterStatus } from "../../engine/client/client.ts";
import { orNull, succeeds } from "../../engine/lib/result.ts";
import { isLoopback } from "../../engine/model/node/is-loopback.ts";
import { replaceFile } from "../../engine/storage/small-files/replace-file.ts";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import type { World } from "../cli/world.ts";
import { requireContextsPath } from "./contexts.ts";
import { credentialDirectory } from "./remote-cluster.ts";

/**
 * A client remembers the servers that the cluster has reported, so that it outlives those that it
 * was given. Learned addresses are tried last, and never extend `--addr` or NL_ADDR. They grant
 * nothing, because a server must still present a certificate of the client's CA. Only a server
 * that knows a leader can shorten the list.
 *
 * For example, a context has the address of desk. Then a and b are added, and `nl status` saves all
 * three. When desk is lost, the next command tries desk, and then a. After the next refresh, desk
 * comes last until it returns.
 */
export type MemberCache = {
  readonly path: string;
  /** The addresses of a context; null for a data directory. */
  readonly given: readonly string[] | null;
};

/** Membership rarely changes, so the cached list is refreshed only when it is older than this. */
const REFRESH_MILLIS = 10 * 60_000;
/** The longest delay that a refresh may add to a finished command. */
const REQUEST_TIMEOUT_MILLIS = 500;
/** Starts the line of a server that is down or was removed. Trying it first would delay each command. */
const ABSENT = "absent ";

/** For the cluster of `nl up` or `nl login ADDRESS`. */
export const directoryCache = (root: string): MemberCache => ({
  path: join(credentialDirectory(root), "members"),
  given: null,
});

/** Named after the addresses, so that a team's context knows what the personal one has learned. */
export function contextCache(given: readonly string[], env: World["env"]): MemberCache {
  const name = createHash("sha256").update(given.join()).digest("hex").slice(0, 16);
  return { path: join(dirname(requireContextsPath(env)), "members", name), given };
}

/** Makes the next `noteMembers` refresh the list, because the members have changed. */
export function expireMembers(cache: MemberCache | null): void {
  if (cache !== null) succeeds(() => utimesSync(cache.path, 0, 0));
}

export function forgetMembers({ path }: MemberCache): void {
  succeeds(() => rmSync(path));
}

/** Best effort: refreshes a list that is missing or old. */
export async function noteMembers(
  cache: MemberCache | null,
  client: Client,
  world: Pick<World, "now">,
): Promise<void> {
  if (cache === null || isFresh(cache, world.now())) return;
  const late = new Promise<null>((resolve) =>
    setTimeout(() => resolve(null), REQUEST_TIMEOUT_MILLIS).unref(),
  );
  const status = await Promise.race([client.getStatus(), late]);
  if (status?.ok) saveMembers(cache, status.value);
}

/** Best effort: on a full or read-only disk, the earlier list stays. */
export function saveMembers(cache: MemberCache | null, { peers, leaderId }: ClusterStatus): void {
  if (cache === null) return;
  const reported = peers.map(({ address }) => address).filter(Boolean);
  // Through a tunnel, the cluster's loopback is not that of this machine.
  const isDirect =
    cache.given === null ||
    [...cache.given, ...learnedMembers(cache, [])].some((one) => reported.includes(one));
  const usable = reported.filter((address) => isDirect || !isLoopback(address));
  const kept = leaderId === "" ? learnedMembers(cache, usable) : [];
  const absent = findAbsent(cache, peers).map((address) => ABSENT + address);
  succeeds(() => {
    if (cache.given !== null) mkdirSync(dirname(cache.path), { recursive: true, mode: 0o700 });
    replaceFile(cache.path, [...usable, ...kept, ...absent].join("\n"), `${process.pid}`);
  });
}

/** The cached addresses that are not in `own`. */
export function learnedMembers({ path }: MemberCache, own: readonly string[]): readonly string[] {
  const noted = (tryReadFile(path) ?? "").split("\n");
  return noted.filter((address) => /^\S+:\d+$/.test(address) && !own.includes(address));
}

/** The addresses of a context and those that it has learned, in the order to try. */
export function withLearned(cache: MemberCache, given: readonly string[]): readonly string[] {
  const absent = absentMembers(cache);
  const rank = (address: string): number => Number(absent.includes(address));
  return [...given, ...learnedMembers(cache, given)].sort((a, b) => rank(a) - rank(b));
}

/** An address that no server has ever had may be a proxy's, so it is not absent. */
function findAbsent(cache: MemberCache, peers: ClusterStatus["peers"]): readonly string[] {
  // Only the addresses of a context are ordered by this.
  if (cache.given === null) return [];
  const earlier = [...learnedMembers(cache, []), ...absentMembers(cache)];
  const isRemoved = (one: string): boolean =>
    earlier.includes(one) && !peers.some(({ address }) => address === one);
  const down = peers.filter(({ role }) => role === "down").map(({ address }) => address);
  return [...down, ...cache.given.filter(isRemoved)];
}

const absentMembers = ({ path }: MemberCache): readonly string[] =>
  (tryReadFile(path) ?? "")
    .split("\n")
    .flatMap((line) => (line.startsWith(ABSENT) ? line.slice(ABSENT.length) : []));

function isFresh({ path }: MemberCache, now: number): boolean {
  return orNull(() => Math.abs(now - statSync(path).mtimeMs) < REFRESH_MILLIS) === true;
}
