import { accessSync, constants, readdirSync, statSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { dirname } from "node:path";
import type { NodeId } from "../../engine/model/ids.ts";
import type { RestoreSource } from "../../engine/node/restore-cluster.ts";
import { certificateUser } from "../access/user-name.ts";
import { HTTP_OFFSET } from "../agent/settings/listen-addresses.ts";
import { integerValue } from "../cli/args.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import {
  advertisedAddresses,
  clusterText,
  type LocalCluster,
  type LocalNode,
} from "../data-root/cluster-file.ts";
import { nearestExisting } from "../data-root/data-root.ts";
import { PORT_STEP, reserveFreePorts, reservePorts } from "../data-root/ports.ts";
import type { Steps } from "../print/steps.ts";
import type { UpArgs } from "./up.ts";

export const DEFAULT_PORT = 7171;

type Creation = {
  readonly root: string;
  readonly count: number;
  readonly args: UpArgs;
  readonly steps: Steps;
  readonly world: World;
  /** The initial state and name. Without it the cluster is empty and named "dev". */
  readonly saved?: RestoreSource;
  /** The first port, if it is free and `--port-base` is not given. */
  readonly preferredPort?: number;
};

/** Chooses ports and atomically creates the directories of a new local cluster. */
export async function createLocalCluster(options: Creation): Promise<LocalCluster> {
  const { root, count, steps } = options;
  checkNewDirectory(root);
  const first = await choosePorts(options);
  const nodes = Array.from({ length: count }, (_, at) => ({
    id: `n${at + 1}`,
    rpcPort: first + at,
    httpPort: first + HTTP_OFFSET + at,
  }));
  return steps.step(
    "creating certificates and data directories",
    () => create(options, nodes),
    () => "created certificates and data directories, mutual TLS on",
  );
}

/** A new cluster needs a new or empty directory, so that no existing file is affected. */
export function checkNewDirectory(root: string): void {
  const found = statSync(root, { throwIfNoEntry: false });
  if (found === undefined) {
    // Report a permission problem before anything is created.
    accessSync(nearestExisting(dirname(root)), constants.W_OK | constants.X_OK);
    return;
  }
  const isDirectory = found.isDirectory();
  if (isDirectory && readdirSync(root).length === 0) return;
  const what = isDirectory ? "is not empty" : "is not a directory";
  throw nlFailure("refused", `${root} ${what}`, "use a new or empty directory");
}

async function create(options: Creation, nodes: readonly LocalNode[]): Promise<LocalCluster> {
  const { root, args, world, saved } = options;
  const driver = args.driver ?? null;
  const name = saved?.state.clusterName ?? "dev";
  const describe = (clusterId: string): LocalCluster => ({
    format: 1,
    name,
    clusterId,
    nodes,
    ...(driver === null ? {} : { driver }),
  });
  await mkdir(dirname(root), { recursive: true });
  // It loads the state machine, which starting an existing cluster does not need.
  const { createCluster } = await import("../../engine/node/create-cluster.ts");
  const clusterId = orFail(
    await createCluster({
      directory: root,
      name,
      nodes: nodes.map((node) => ({ id: node.id as NodeId, ...advertisedAddresses({}, node) })),
      user: certificateUser(world.env),
      ...(saved && { saved }),
      files: (id) => ({ "cluster.json": clusterText(describe(id)) }),
    }),
  );
  return describe(clusterId);
}

export function nodeCount(args: UpArgs): number {
  const text = args.nodes ?? "3";
  if (["1", "3", "5"].includes(text)) return Number(text);
  throw new UsageError(`--nodes takes 1, 3 or 5, not "${text}"`);
}

/** The value of `--port-base`, or null. */
export const portBase = (args: UpArgs): number | null =>
  integerValue("port-base", args["port-base"], { min: 1024, max: 32_700 }) ?? null;

async function choosePorts(options: Creation): Promise<number> {
  const { count, args, steps, preferredPort = DEFAULT_PORT } = options;
  const requestedBase = portBase(args);
  const first = requestedBase ?? preferredPort;
  const obstacle = await reservePorts(first, count);
  if (obstacle === null) return first;
  const { port, holder } = obstacle;
  const free = await reserveFreePorts(first + PORT_STEP, count);
  if (requestedBase !== null || free === null) {
    const hint =
      free === null ? "stop the process that uses the port" : `try: nl up --port-base ${free}`;
    throw nlFailure("refused", `port ${port} is used by ${holder}`, hint);
  }
  steps.warn(
    `${port} is used by ${holder}; using ${count === 1 ? free : `${free}-${free + count - 1}`}`,
  );
  return free;
}
