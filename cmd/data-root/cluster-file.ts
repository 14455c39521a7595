import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { readJson } from "../../engine/documents/json-document.ts";
import { err, ok, type Result } from "../../engine/lib/result.ts";
import { decodeText } from "../../engine/lib/text/decode-text.ts";
import { type NlError, nlError } from "../../engine/model/error-code.ts";
import type { NodeAddresses } from "../../engine/node/node-addresses.ts";
import { replaceFile } from "../../engine/storage/small-files/replace-file.ts";
import { fsFailure } from "../cli/fs-failure.ts";

/** A cluster that `nl up` created on this machine: `cluster.json` in its directory. */
export type LocalCluster = {
  readonly format: 1;
  readonly name: string;
  readonly clusterId: string;
  readonly nodes: readonly LocalNode[];
  /** The `--driver` value at creation; absent = auto. */
  readonly driver?: string | undefined;
  /** The most recent `--allow` value; absent = nothing. */
  readonly allow?: readonly string[] | undefined;
  /** The variables with settings that `nl up` was given; absent = none. */
  readonly settings?: SavedSettings | undefined;
  /** The other variables that its nodes read. They may contain credentials. */
  readonly variables?: SavedSettings | undefined;
  /** Set while agents run with other options than these. */
  readonly restart?: Restart | undefined;
  /** The most recent `--listen` host; absent = loopback. */
  readonly host?: string;
  /** The log may still hold the old addresses, so each node is given the others' at startup. */
  readonly hasMoved?: true;
};

/** Node settings by environment variable name. */
export type SavedSettings = Readonly<Record<string, string>>;

/** Options that also apply to nodes that are started later. */
export type Choices = Pick<LocalCluster, "driver" | "allow" | "settings" | "variables">;

export type Restart = {
  readonly nodes: readonly string[];
  /** The node whose restart has begun. */
  readonly current?: string | undefined;
  /** The options that return if an agent fails. Absent once they have. */
  readonly previous?: Choices;
};

export type LocalNode = {
  readonly id: string;
  readonly rpcPort: number;
  readonly httpPort: number;
};

const FILE = "cluster.json";

export const clusterFile = (root: string): string => join(root, FILE);
export const nodeDirectory = (root: string, id: string): string => join(root, id);
export const agentFile = (root: string, id: string): string => join(root, id, "agent.json");
export const nodeLog = (root: string, id: string): string => join(root, id, "nl.log");
export const clientDirectory = (root: string): string => join(root, "client");

export const LOOPBACK_HOST = "127.0.0.1";

/** A node accepts connections here whichever address it advertises. */
export const localRpcAddress = (node: LocalNode): string => `${LOOPBACK_HOST}:${node.rpcPort}`;

/** Where the other members reach a node. */
export const advertisedAddresses = (
  { host = LOOPBACK_HOST }: Pick<LocalCluster, "host">,
  { rpcPort, httpPort }: LocalNode,
): NodeAddresses => ({ rpcAddress: `${host}:${rpcPort}`, httpAddress: `${host}:${httpPort}` });

/** Null when there is no cluster here. */
export function readClusterFile(root: string): Result<LocalCluster | null, NlError> {
  const path = clusterFile(root);
  try {
    if (statSync(path, { throwIfNoEntry: false }) === undefined) return ok(null);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === "ENOTDIR") return ok(null);
    return err(fsFailure(cause)?.error ?? unreadable(path, String(cause)));
  }
  if (isForeign(path)) return err(unreadable(path, "it belongs to another user"));
  // The file may be edited by hand: allow comments, trailing commas and a byte order mark.
  const read = readJson(decodeText(readFileSync(path)));
  if (read === null || !read.ok) return err(unreadable(path, "it is not valid JSON"));
  const parsed = Object(read.value.value) as Partial<LocalCluster>;
  if (parsed.format !== 1 || typeof parsed.clusterId !== "string" || !Array.isArray(parsed.nodes)) {
    return err(unreadable(path, "it was written by another version of nl"));
  }
  if (!parsed.nodes.every(isLocalNode)) {
    return err(unreadable(path, "each node must have an id and numeric ports"));
  }
  return ok(parsed as LocalCluster);
}

/** Empty if there is no cluster file, or it cannot be read. */
export function localNodes(root: string): readonly LocalNode[] {
  const cluster = readClusterFile(root);
  return cluster.ok ? (cluster.value?.nodes ?? []) : [];
}

const isLocalNode = (node: unknown): boolean => {
  const { id, rpcPort, httpPort } = Object(node) as Partial<LocalNode>;
  return typeof id === "string" && [rpcPort, httpPort].every(Number.isInteger);
};

/**
 * Without a home directory the cluster is in /tmp, where another user may have created one first.
 * Its jobs would run as this user.
 */
function isForeign(path: string): boolean {
  const self = process.getuid?.() ?? ROOT;
  return self !== ROOT && ![self, ROOT].includes(statSync(path).uid);
}

const ROOT = 0;

/** Saves the options, so that nodes started later get the most recent ones. */
export function rememberChoices(
  root: string,
  cluster: LocalCluster,
  choices: Partial<LocalCluster>,
): LocalCluster {
  const chosen = { ...cluster, ...choices };
  if (clusterText(chosen) === clusterText(cluster)) return cluster;
  replaceFile(clusterFile(root), clusterText(chosen));
  return chosen;
}

export const clusterText = (cluster: LocalCluster): string =>
  `${JSON.stringify(cluster, null, 2)}\n`;

const unreadable = (path: string, why: string): NlError =>
  nlError(
    "refused",
    `cannot use ${path}: ${why}`,
    "nothing was changed; the data is still in the node directories next to it",
  );
