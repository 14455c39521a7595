import { existsSync, readdirSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { Client } from "../../engine/client/client.ts";
import { orNull } from "../../engine/lib/result.ts";
import {
  hostRank,
  isHostDirectory,
  KEPT_WORK_DIRECTORY,
} from "../../engine/model/node/host-directories.ts";
import { USER_CACHE } from "../../engine/model/node/permissions.ts";
import { measureFileSystem } from "../../engine/storage/disk/free-space.ts";
import { readPermissions } from "../../engine/task-host/server/permissions-file.ts";
import { formatBytes } from "../../engine/ui/view/format.ts";
import { clusterFile } from "../data-root/cluster-file.ts";
import { type Finding, fine, warning } from "./finding.ts";
import { SpaceMeter } from "./space-meter.ts";

/** In the order of the report. */
const PARTS = [
  "job data",
  "tasks",
  "open deleted files",
  "caches",
  "volumes",
  "log and reserve",
  "other nodes",
  "other files in the data directory",
] as const;

type Part = (typeof PARTS)[number];

const JOB_DATA = /^(store|uploads|copies)$/;

const MEASURE_MILLIS_MAX = 20_000;
const NAMED_PATHS_MAX = 3;

/**
 * Where the space went on the disk of the nodes in the data directory `root`, in parts that add up
 * to its size. One finding for each disk; none without a node.
 */
export function findSpace(root: string, limitMillis = MEASURE_MILLIS_MAX): readonly Finding[] {
  const disks = Map.groupBy(nodesIn(root), (node) => statSync(node).dev);
  return [...disks].map(([device, nodes]) =>
    describeDisk(root, nodes, new SpaceMeter(device, limitMillis / disks.size)),
  );
}

/** Adds the limit on the job data of these nodes, which only their running agents know. */
export async function withStoreLimit(
  findings: readonly Finding[],
  client: Client,
  nodeIds: readonly string[],
): Promise<readonly Finding[]> {
  const [space, ...otherDisks] = findings.filter(({ check }) => check === "space");
  if (space === undefined || otherDisks.length > 0) return findings;
  const usage = await client.getLiveUsage();
  const nodes = usage.ok ? usage.value.nodes : [];
  const limits = nodeIds.flatMap(
    (id) => nodes.find(({ nodeId }) => nodeId === id)?.storeLimitBytes ?? [],
  );
  if (limits.length === 0 || limits.length < nodeIds.length) return findings;
  // The limits of nodes that share a disk count the same free space, so their sum means nothing.
  const limit = formatBytes(Math.min(...limits)) + (limits.length > 1 ? " per node" : "");
  const detail = space.detail.replace(" job data", `$& (limit ${limit})`);
  return findings.map((finding) => (finding === space ? { ...space, detail } : finding));
}

export const nodesIn = (root: string): readonly string[] =>
  [root, ...entriesOf(root)].filter((one) => existsSync(join(one, "node.json")));

/** The directories of a node's task hosts, oldest first. */
export const hostsOf = (node: string): readonly string[] =>
  entriesOf(node)
    .filter((path) => isHostDirectory(basename(path)))
    .sort((a, b) => hostRank(basename(a)) - hostRank(basename(b)));

function describeDisk(root: string, nodes: readonly string[], meter: SpaceMeter): Finding {
  const parts = measureParts(root, nodes, meter);
  const disk = measureFileSystem(nodes[0] ?? root);
  if (disk === null || disk.sizeBytes === Infinity)
    return warning("space", `the disk of ${root} cannot be measured`);
  const { sizeBytes, freeBytes, reservedBytes } = disk;
  const restBytes = sizeBytes - freeBytes - reservedBytes - sum([...parts.values()]);
  const optional: readonly (readonly [string, number])[] = [
    ...PARTS.slice(1).map((part) => [part, parts.get(part) ?? 0] as const),
    ["reserved by the file system", reservedBytes],
    ["other programs or unreadable", restBytes],
  ];
  const list = [
    `${formatBytes(parts.get("job data") ?? 0)} job data`,
    ...optional.flatMap(([name, bytes]) => (bytes > 0 ? `${formatBytes(bytes)} ${name}` : [])),
    // Files that share blocks, or are compressed, report more than they use.
    ...(restBytes < 0 ? [`minus ${formatBytes(-restBytes)} shared or compressed`] : []),
    `${formatBytes(freeBytes)} free`,
  ];
  const names = nodes.map((node) => basename(node)).join(", ");
  const gaps = [
    ...namePaths("cannot read", meter.unreadable),
    ...namePaths("too many files to measure in", meter.unfinished),
  ];
  const where = disk.isQuota ? "in the disk quota" : "on the disk";
  const report = `${formatBytes(sizeBytes)} ${where} of ${names}: ${list.join(", ")}`;
  return fine("space", [report, ...gaps].join("; "));
}

/** The specific paths come first, because each file counts for the first part that reaches it. */
function measureParts(
  root: string,
  nodes: readonly string[],
  meter: SpaceMeter,
): ReadonlyMap<Part, number> {
  const totals = new Map<Part, number>();
  const add = (part: Part, bytes: number) => totals.set(part, (totals.get(part) ?? 0) + bytes);
  const measure = (part: Part, paths: readonly string[]): void => {
    for (const path of paths) add(part, meter.measure(realPath(path)));
  };
  // A node of `nl up` shares the data directory with the others, and with `user-cache`.
  const whole = existsSync(clusterFile(dirname(root))) ? dirname(root) : root;
  const hosts = nodes.flatMap(hostsOf);
  const allHosts = nodesIn(whole).flatMap(hostsOf).map(realPath);
  for (const { path, bytes } of meter.deletedFiles()) {
    // The unpack cache is in deleted files of a task host's directory.
    add(allHosts.includes(dirname(path)) ? "caches" : "open deleted files", bytes);
  }
  const volumes = hosts.flatMap((host) => Object.entries(readPermissions(host).volumes));
  const caches = volumes.flatMap(([name, path]) => (name === USER_CACHE ? path : []));
  const offered = volumes.map(([, path]) => path);
  const inside = offered.filter((path) => path.startsWith(`${whole}/`));
  const jobData = nodes.flatMap(entriesOf).filter((path) => JOB_DATA.test(basename(path)));
  const keptWork = hosts.map((host) => join(host, KEPT_WORK_DIRECTORY));
  measure("job data", jobData);
  measure("caches", keptWork);
  measure("tasks", hosts);
  measure("caches", [join(whole, USER_CACHE), ...caches]);
  measure("log and reserve", nodes);
  measure("other nodes", nodesIn(whole));
  measure("volumes", inside);
  measure("other files in the data directory", [whole]);
  measure("volumes", offered);
  return totals;
}

function namePaths(what: string, paths: ReadonlySet<string>): readonly string[] {
  if (paths.size === 0) return [];
  const more = paths.size > NAMED_PATHS_MAX ? ` and ${paths.size - NAMED_PATHS_MAX} more` : "";
  return [`${what} ${[...paths].sort().slice(0, NAMED_PATHS_MAX).join(", ")}${more}`];
}

/** A volume or a node's directory may be given as a link. */
const realPath = (path: string): string => orNull(() => realpathSync(path)) ?? path;

const entriesOf = (directory: string): readonly string[] =>
  (orNull(() => readdirSync(directory).sort()) ?? []).map((name) => join(directory, name));

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);
