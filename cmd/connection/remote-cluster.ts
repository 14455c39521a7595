import { existsSync } from "node:fs";
import { join } from "node:path";
import { tryParseJson } from "../../engine/lib/text/try-parse-json.ts";
import { replaceFile } from "../../engine/storage/small-files/replace-file.ts";
import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { clientDirectory, clusterFile } from "../data-root/cluster-file.ts";
import { shortTime } from "../print/short-time.ts";

/** A remote cluster that the user logged in to with `nl login`. */
export type RemoteCluster = {
  readonly format: 1;
  /** The login address, as the user typed it. */
  readonly at: string;
  readonly addresses: readonly string[];
  readonly expiresAt: number;
};

/** Next to the local cluster's directory, which must stay free for `nl up`. */
export const loginDirectory = (root: string): string => `${root}.login`;

const loginPath = (root: string): string => join(loginDirectory(root), "login.json");

/** The directory of the client certificate. A local cluster takes precedence over a login. */
export function credentialDirectory(root: string): string {
  const isRemote = !existsSync(clusterFile(root)) && existsSync(loginPath(root));
  return isRemote ? loginDirectory(root) : clientDirectory(root);
}

export function rememberRemote(root: string, remote: RemoteCluster): void {
  replaceFile(loginPath(root), `${JSON.stringify(remote, null, 2)}\n`);
}

/** Returns null if there is no login, and throws if it has expired. */
export function readRemote(root: string, now: number): readonly string[] | null {
  const remote = parse(loginPath(root));
  if (remote === null) return null;
  const { at, addresses, expiresAt } = remote;
  if (expiresAt > now) return addresses;
  const end = shortTime(expiresAt);
  throw nlFailure("unauthenticated", `the login to ${at} expired at ${end} UTC`, `nl login ${at}`);
}

function parse(path: string): RemoteCluster | null {
  const read = Object(tryParseJson(tryReadFile(path) ?? "")) as Partial<RemoteCluster>;
  return read.format === 1 && Array.isArray(read.addresses) ? (read as RemoteCluster) : null;
}
