import { readFileSync } from "node:fs";
import { join } from "node:path";
import { selfCommand } from "../../../cmd/cli/process/self-command.ts";
import { nodeDirectory } from "../../../cmd/data-root/cluster-file.ts";
import { findFreePorts } from "../../../cmd/data-root/ports.ts";
import type { NodeId } from "../../../engine/model/ids.ts";
import { createCluster } from "../../../engine/node/create-cluster.ts";
import { CERTIFICATE_FILES } from "../../../engine/security/certificates/certificate-files.ts";
import { CLUSTER_SERVER_NAME } from "../../../engine/security/certificates/server-name.ts";
import { ClusterService, type ClusterStatus } from "../../../proto/gen/nl/v1/cluster.ts";
import { LAST_RELEASE } from "../../../tests/cluster/harness/old-build.ts";
import type { Lab, Started } from "./lab.ts";
import { call, openClient, type Target } from "./raw-client.ts";
import { need, pollUntil, type RunningCluster } from "./running-cluster.ts";

const NODES = ["n1", "n2", "n3"];
const FIRST_PORT = 23_170;
const PORT_STEP = 10;
const START_MILLIS_MAX = 20_000;
const CALL_MILLIS = 1_000;

export type NlOptions = {
  /** A built binary instead of the source tree. */
  readonly binary: string | null;
  /** Runs the nodes with Bun's CPU profiler and writes the profiles to this directory. */
  readonly profileDirectory: string | null;
  /** A module that every node loads first. */
  readonly preload?: string;
  /** A wrapper command that execs every node. */
  readonly under?: readonly string[];
  /** Further flags of `nl agent`. */
  readonly flags?: readonly string[];
};

/** Three fresh server-only nodes: submitted jobs stay pending, like etcd's puts. */
export async function startNl(lab: Lab, name: string, options: NlOptions): Promise<RunningCluster> {
  const root = join(lab.directory, name);
  const targets = await createDirectories(root);
  const processes = NODES.map((_, at) => startNode(lab, name, { at, ...options }));
  const leader = await pollUntil(lab, { processes, millis: START_MILLIS_MAX }, () =>
    findLeader(targets),
  );
  return {
    target: targets[leader] as Target,
    targets,
    processes,
    leader: processes[leader] as Started,
  };
}

/** Starts node number `at` of a cluster whose directories exist. */
export function startNode(
  lab: Lab,
  name: string,
  { at, ...options }: NlOptions & { readonly at: number },
): Started {
  const id = NODES[at] ?? "";
  const directory = nodeDirectory(join(lab.directory, name), id);
  return lab.start(`${name}-${id}`, [
    ...(options.under ?? []),
    ...agentCommand(directory, options),
  ]);
}

/** The cluster status from one node; null while it does not respond. */
export async function fetchStatus(target: Target): Promise<ClusterStatus | null> {
  const client = openClient(target);
  const { path, requestSerialize, responseDeserialize } = ClusterService.getStatus;
  try {
    const options = { request: requestSerialize({}), deadlineMillis: CALL_MILLIS };
    return responseDeserialize(await call(client, path, options));
  } catch {
    return null;
  } finally {
    client.close();
  }
}

/** The client's view of a cluster directory that `createCluster` made. */
export function nodeTarget(root: string, rpcPort: number): Target {
  const read = (file: string): string => readFileSync(join(root, "client", file), "utf8");
  return {
    address: `127.0.0.1:${rpcPort}`,
    serverName: CLUSTER_SERVER_NAME,
    caPem: read(CERTIFICATE_FILES.ca.certificate),
    certificatePem: read(CERTIFICATE_FILES.client.certificate),
    keyPem: read(CERTIFICATE_FILES.client.key),
  };
}

export async function createDirectories(
  root: string,
  count = NODES.length,
): Promise<readonly Target[]> {
  const first = await findFreePorts(FIRST_PORT, 2 * NODES.length, PORT_STEP);
  if (first === null) throw new Error("no free ports for nl");
  const nodes = NODES.slice(0, count).map((id, at) => ({
    id: id as NodeId,
    rpcPort: first + 2 * at,
    httpPort: first + 2 * at + 1,
  }));
  need(
    await createCluster({
      directory: root,
      name: "bench",
      user: "bench",
      // The last release must be able to open the directories.
      featureLevel: LAST_RELEASE.featureLevel,
      nodes: nodes.map(({ id, rpcPort, httpPort }) => ({
        id,
        rpcAddress: `127.0.0.1:${rpcPort}`,
        httpAddress: `127.0.0.1:${httpPort}`,
      })),
    }),
  );
  return nodes.map(({ rpcPort }) => nodeTarget(root, rpcPort));
}

function agentCommand(directory: string, options: NlOptions): readonly string[] {
  const words = ["agent", "--dir", directory, "--roles", "server", "--log-level", "warn"];
  words.push(...(options.flags ?? []));
  if (options.binary !== null) return [options.binary, ...words];
  const [bun = process.execPath, ...source] = selfCommand(...words);
  const preload = options.preload === undefined ? [] : ["--preload", options.preload];
  const rest = [...preload, ...source];
  if (options.profileDirectory === null) return [bun, ...rest];
  const directoryFlag = `--cpu-prof-dir=${options.profileDirectory}`;
  return [bun, "--cpu-prof", "--cpu-prof-interval=250", directoryFlag, ...rest];
}

async function findLeader(targets: readonly Target[]): Promise<number | null> {
  for (const [at, target] of targets.entries()) {
    const status = await fetchStatus(target);
    if (status?.ready === true && status.leaderId === NODES[at]) return at;
  }
  return null;
}
