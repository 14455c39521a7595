import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { nlError } from "../../engine/model/error-code.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import { clientDirectory, clusterFile } from "../dev-cluster/cluster-file.ts";

/** A cluster of other machines that `nl login` has let this user into. */
export type RemoteCluster = {
  readonly format: 1;
  /** Where the user has logged in, as they typed it. */
  readonly at: string;
  readonly addresses: readonly string[];
  readonly expiresAt: number;
};

/** Beside the directory of a local cluster: `nl up` still finds that one free. */
export const loginDirectory = (root: string): string => `${root}.login`;

const fileOf = (root: string): string => join(loginDirectory(root), "login.json");

/** Where the certificate lies that commands use: a local cluster's comes before a login's. */
export function credentialDirectory(root: string): string {
  const isRemote = !existsSync(clusterFile(root)) && existsSync(fileOf(root));
  return isRemote ? loginDirectory(root) : clientDirectory(root);
}

export function rememberRemote(root: string, remote: RemoteCluster): void {
  const path = fileOf(root);
  writeFileSync(`${path}.new`, `${JSON.stringify(remote, null, 2)}\n`, { mode: 0o600 });
  renameSync(`${path}.new`, path);
}

/** Null: nobody has logged in here. Throws when that was too long ago. */
export function readRemote(root: string, now: number): readonly string[] | null {
  const remote = parse(fileOf(root));
  if (remote === null) return null;
  const { at, addresses, expiresAt } = remote;
  if (expiresAt > now) return addresses;
  const end = new Date(expiresAt).toISOString().slice(0, 16).replace("T", " ");
  throw new NlFailure(
    nlError("unauthenticated", `the login at ${at} ended at ${end} UTC`, `nl login ${at}`),
  );
}

function parse(path: string): RemoteCluster | null {
  try {
    const read = Object(JSON.parse(readFileSync(path, "utf8"))) as Partial<RemoteCluster>;
    return read.format === 1 && Array.isArray(read.addresses) ? (read as RemoteCluster) : null;
  } catch {
    return null; // None, or no file of nl's: the caller says that there is no cluster.
  }
}
