import { readFileSync, renameSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readJson } from "../../engine/documents/json-document.ts";
import { err, ok, type Result } from "../../engine/lib/result.ts";
import { type NlError, nlError } from "../../engine/model/error-code.ts";
import { fsFailure } from "../cli/fs-failure.ts";
import { textOf } from "../cli/input/decode-text.ts";
import type { SavedSettings } from "./saved-settings.ts";

/** A cluster that `nl up` made on this machine: `cluster.json` in its directory. */
export type LocalCluster = {
  readonly format: 1;
  readonly name: string;
  readonly clusterId: string;
  readonly nodes: readonly LocalNode[];
  /** What `--driver` said when it was made; absent = auto. */
  readonly driver?: string;
  /** What `--allow` said last; absent = nothing. */
  readonly allow?: readonly string[];
  /** The variables with settings that `nl up` was given; absent = none. */
  readonly settings?: SavedSettings;
  /** The log may still say where the nodes were before: they are told of one another. */
  readonly hasMoved?: true;
};

/** What nodes that are started later are to have like the others. */
export type Choices = Pick<LocalCluster, "driver" | "allow" | "settings">;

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
export const addressOf = (node: LocalNode): string => `127.0.0.1:${node.rpcPort}`;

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
  // People edit it: then it may have comments, last commas and a mark at its beginning.
  const read = readJson(textOf(readFileSync(path)));
  if (read === null || !read.ok) return err(unreadable(path, "it is not the JSON that nl wrote"));
  const parsed = Object(read.value.value) as Partial<LocalCluster>;
  if (parsed.format !== 1 || typeof parsed.clusterId !== "string" || !Array.isArray(parsed.nodes)) {
    return err(unreadable(path, "it was written by another version of nl"));
  }
  if (!parsed.nodes.every(isLocalNode)) {
    return err(unreadable(path, "a node in it lacks its id or one of its ports, as numbers"));
  }
  return ok(parsed as LocalCluster);
}

const isLocalNode = (node: unknown): boolean => {
  const { id, rpcPort, httpPort } = Object(node) as Partial<LocalNode>;
  return typeof id === "string" && [rpcPort, httpPort].every(Number.isInteger);
};

/**
 * Without a home a cluster is looked for in /tmp, where anybody may have put one first: its jobs
 * would run as this user.
 */
function isForeign(path: string): boolean {
  const self = process.getuid?.() ?? ROOT;
  return self !== ROOT && ![self, ROOT].includes(statSync(path).uid);
}

const ROOT = 0;

/** Nodes that are started later get what was asked for last. */
export function rememberChoices(
  root: string,
  cluster: LocalCluster,
  choices: Partial<LocalCluster>,
): LocalCluster {
  const chosen = { ...cluster, ...choices };
  if (clusterText(chosen) === clusterText(cluster)) return cluster;
  const path = clusterFile(root);
  writeFileSync(`${path}.new`, clusterText(chosen), { mode: 0o600 });
  renameSync(`${path}.new`, path);
  return chosen;
}

export const clusterText = (cluster: LocalCluster): string =>
  `${JSON.stringify(cluster, null, 2)}\n`;

const unreadable = (path: string, why: string): NlError =>
  nlError(
    "refused",
    `cannot use ${path}: ${why}`,
    "nothing was changed; the node directories beside it still hold the data",
  );
