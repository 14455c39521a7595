import { resolve } from "node:path";
import { readEnvironment } from "../../engine/task-host/executable.ts";
import type { World } from "../cli/world.ts";
import {
  type LocalCluster,
  rememberChoices,
  type SavedSettings,
} from "../data-root/cluster-file.ts";
import { agentPid } from "../data-root/node-process.ts";
import { bootVariables, readBootFile, writeBootFile } from "./at-boot/boot-file.ts";
import { changedSettings } from "./saved-settings.ts";

/** The variables that a node reads, apart from its settings, `PATH` and `TZ`. */
const NODE_VARIABLES =
  /^(?:(?:AWS|DOCKER|OTEL|SSL_CERT)_\w+|NODE_EXTRA_CA_CERTS|TZDIR|(?:HTTPS?|NO)_PROXY)$/i;
/** These name one file or directory. A later start may be in another directory. */
const PATH_VARIABLES =
  /^(?:NODE_EXTRA_CA_CERTS|SSL_CERT_FILE|DOCKER_(?:CERT_PATH|CONFIG)|AWS_\w+_FILE)$/;

export const isNodeVariable = (name: string): boolean => NODE_VARIABLES.test(name);

const isAws = (name: string): boolean => /^AWS_/i.test(name);

/**
 * Merges a shell's variables over the saved ones. An empty variable removes a saved one. An AWS key
 * removes the saved session token, which belongs to the earlier key.
 */
export function mergeVariables(env: World["env"], before: SavedSettings): SavedSettings {
  const given = Object.entries(env).flatMap(([name, value]) => {
    if (value === undefined || !isNodeVariable(name)) return [];
    return [[name, value !== "" && PATH_VARIABLES.test(name) ? resolve(value) : value] as const];
  });
  const hasKey = Boolean(env["AWS_ACCESS_KEY_ID"]);
  const kept = Object.entries(before).filter(([name]) => !(hasKey && name === "AWS_SESSION_TOKEN"));
  const all = Object.entries(Object.fromEntries([...kept, ...given]));
  return Object.fromEntries(all.filter(([, value]) => value !== ""));
}

/** A cluster without object storage has no use for the credentials of its owner's shell. */
export const neededVariables = (variables: SavedSettings, hasStore: boolean): SavedSettings =>
  Object.fromEntries(Object.entries(variables).filter(([name]) => hasStore || !isAws(name)));

/** Up to 1.2.0, only `nl up --at-boot` saved them, in its own file. */
export const savedVariables = (root: string, cluster: LocalCluster): SavedSettings =>
  cluster.variables ?? mergeVariables(readBootFile(root)?.env ?? {}, {});

/** Moves them to the cluster file. A copy in the boot file would bring back a removed variable. */
export function adoptBootVariables(root: string, cluster: LocalCluster): LocalCluster {
  const file = readBootFile(root);
  if (file === null || !Object.keys(file.env).some(isNodeVariable)) return cluster;
  const adopted = rememberChoices(root, cluster, { variables: savedVariables(root, cluster) });
  writeBootFile(root, { ...file, env: bootVariables(file.env) });
  return adopted;
}

/** The saved variables that a running agent lacks, and those that it has in excess. */
export function unappliedVariables(
  root: string,
  cluster: LocalCluster,
  hasStore: boolean,
): readonly string[] {
  const names = cluster.nodes.flatMap(({ id }) => {
    const pid = agentPid(root, id);
    const env = pid === null ? null : readEnvironment(pid);
    if (env === null) return [];
    const inForce = neededVariables(mergeVariables(env, {}), hasStore);
    return changedSettings(savedVariables(root, cluster), inForce);
  });
  return [...new Set(names)].sort();
}
